"""Borrows seats, extends and returns them. All of it runs on the worker.

Nobody can release a borrowed seat, so the file knows of it from before it is asked for until the
server has taken it back. Whatever a crash or an outage cuts short, the next call finishes.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import time
import uuid
from collections.abc import AsyncIterator

from . import _leasefile, _wire
from ._borrowfile import BorrowFile, Proof, Record, Trust, missing, product_of
from ._calls import Caller
from ._codes import LeaseExpiredError, LeaseReleasedError
from ._errors import ConfigError, LicenseError, RefusalError, UnfinishedError
from ._keeper import GONE, Keeper
from ._settings import Settings
from ._tokens import KeyCache, Token, need_cryptography
from ._wire import Json, Loan

_LOCK_PAUSE = 0.05
# A lease that the server does not know may be that of another API key.
_ENDED = (LeaseExpiredError, LeaseReleasedError)


class Borrower:
    def __init__(self, settings: Settings, caller: Caller, keeper: Keeper, keys: KeyCache) -> None:
        self._settings = settings
        self._caller = caller
        self._keeper = keeper
        self._keys = keys

    async def borrow(self, request: Json, seconds: int, trust: Trust) -> Proof:
        need_cryptography()
        body = _wire.encode({**request, "borrow_seconds": seconds}).decode()
        async with self._locked(request["product_id"]) as file:
            await self._keeper.recover()
            record = file.read()
            try:
                if record and record.token and record.fingerprint == self._settings.fingerprint:
                    return await self._extend(file, record, seconds, trust)
                if record:
                    await self._return(file, record)
            except GONE:
                if file.proves(trust):
                    raise
            return await self._borrow_anew(file, body, trust)

    async def extend(self, product_id: str, lease_id: str, seconds: int, trust: Trust) -> Proof:
        async with self._locked(product_id) as file:
            record = file.read()
            if record is None or record.lease_id != lease_id or not record.token:
                raise missing(product_id, f"{lease_id} has been given up")
            return await self._extend(file, record, seconds, trust)

    async def give_back(self, product_id: str, lease_id: str | None = None) -> None:
        """With a ``lease_id``, a seat that was borrowed after that one stays."""
        async with self._locked(product_id) as file:
            record = file.read()
            if record is None and lease_id is None:
                raise missing(product_id)
            if record is not None and lease_id in (None, record.lease_id):
                await self._return(file, record)

    async def return_by_id(self, lease_id: str) -> None:
        """Returns any lease. The token of a borrowed one must not stay behind."""
        product_id = None if lease_id in self._keeper.held else product_of(self._settings, lease_id)
        if product_id is None:
            await self._keeper.return_by_id(lease_id)
        else:
            await self.give_back(product_id, lease_id)

    @contextlib.asynccontextmanager
    async def _locked(self, product_id: str) -> AsyncIterator[BorrowFile]:
        """Keeps other calls and processes away from a product's file."""
        file = BorrowFile(self._settings, product_id)
        deadline = time.monotonic() + self._settings.timeout
        try:
            os.makedirs(file.folder, 0o700, exist_ok=True)
            while True:
                with _leasefile.try_lock(file.path + ".lock") as locked:
                    if locked:
                        yield file
                        return
                if time.monotonic() > deadline:
                    raise UnfinishedError(f"another call is busy with the seat of {product_id}")
                await asyncio.sleep(_LOCK_PAUSE)
        except OSError as error:
            raise ConfigError(f"lease_dir cannot keep a borrowed seat: {error}") from error

    async def _borrow_anew(self, file: BorrowFile, body: str, trust: Trust) -> Proof:
        asking = Record(file.product_id, body, str(uuid.uuid4()))
        file.write(asking)
        call = _wire.borrow_call(body.encode(), asking.idempotency_key)
        try:
            loan = (await self._caller.perform(call, self._settings.timeout)).value
        except LicenseError as error:
            if not (isinstance(error, UnfinishedError) and error.unknown):
                file.remove()
            raise
        try:
            return await self._save(file, loan, trust)
        except (LicenseError, OSError):
            # A seat that cannot be proved is of no use here.
            with contextlib.suppress(OSError):
                file.write(Record(file.product_id, lease_id=loan.lease_id))
            with contextlib.suppress(LicenseError, OSError):
                await self._send_return(file, loan.lease_id)
            raise

    async def _extend(self, file: BorrowFile, record: Record, seconds: int, trust: Trust) -> Proof:
        call = _wire.extend_call(record.lease_id, seconds)
        try:
            loan = (await self._caller.perform(call, self._settings.timeout)).value
        except _ENDED:
            file.remove()
            raise
        return await self._save(file, loan, trust)

    async def _save(self, file: BorrowFile, loan: Loan, trust: Trust) -> Proof:
        token = Token(loan.token)
        if trust.keys is None:
            key = await self._keys.find(token.key_id)
        else:
            key = token.pinned_key(trust.keys)
        record = Record(
            file.product_id,
            lease_id=loan.lease_id,
            fingerprint=self._settings.fingerprint,
            token=loan.token,
            public_key=(key or b"").hex(),
        )
        proof = file.check(record, trust)
        file.write(record)
        return proof

    async def _return(self, file: BorrowFile, record: Record) -> None:
        lease_id = record.lease_id or await self._lease_of(record)
        if lease_id is None:
            file.remove()
            return
        # First, since the server may take the seat back without this process hearing of it.
        file.write(Record(file.product_id, lease_id=lease_id))
        await self._send_return(file, lease_id)

    async def _send_return(self, file: BorrowFile, lease_id: str) -> None:
        with contextlib.suppress(*_ENDED):
            await self._caller.perform(_wire.return_call(lease_id), self._settings.timeout)
        file.remove()

    async def _lease_of(self, record: Record) -> str | None:
        """Repeats a checkout that was never answered, to learn which seat it has got."""
        call = _wire.borrow_call(record.request.encode(), record.idempotency_key)
        try:
            return (await self._caller.perform(call, self._settings.timeout)).value.lease_id
        except RefusalError as error:
            # A refusal of the key or the machine says nothing of the seat.
            barred = error.status in (401, 403) and error.code != "seat_not_allowed"
            if barred or error.retryable or not error.code:
                raise
            return None
