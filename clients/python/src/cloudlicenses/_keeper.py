"""The life of leases: their checkout, heartbeats and return. All of it runs on the worker."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import time
import uuid
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from dataclasses import dataclass
from typing import Any, TypeVar

from . import _wire
from ._calls import Caller
from ._clock import Alarm, Moment, between, ring
from ._codes import LeaseExpiredError, LeaseNotFoundError, LeaseReleasedError
from ._errors import (
    ClientClosedError,
    LeaseLapsedError,
    LicenseError,
    RefusalError,
    UnfinishedError,
)
from ._leasefile import LeaseFile, Leftover
from ._queue import Wait
from ._settings import Settings
from ._wire import Answer, Call, Grant, Ticket

T = TypeVar("T")

log = logging.getLogger("cloudlicenses")

# How long the end of a scope, of a client or of the program waits for the server.
FAREWELL = 3.0

GONE = (LeaseExpiredError, LeaseReleasedError, LeaseNotFoundError)
_LEFTOVER_LIMIT = 2.0
_LONGEST_BEAT_PAUSE = 15.0
_LAST_CHANCE_PAUSE = 0.5
# Heartbeats are sent at so many moments of their interval, so that those of many leases gather.
_BEAT_MOMENTS = 64


class Held:
    """A lease as the worker knows it. Other threads only read it, and set ``idle``."""

    def __init__(self, checkout: Checkout, grant: Grant, extended: Moment) -> None:
        self.pid = os.getpid()
        self.request = checkout.call.body
        self.waited = checkout.wait_seconds > 0
        self.grant = grant  # replaced as a whole
        self.ids = [grant.id]  # all that it has had
        self.extended = extended  # no later than when the server last extended it
        self.holders = 0
        self.idle = False
        self.bell = asyncio.get_running_loop().create_future()  # rung for a heartbeat at once
        self.error: LicenseError | None = None
        self.returned = False
        self.active = True
        self.ended: Future[LicenseError | None] = Future()
        self.beating: asyncio.Task[None] | None = None
        self.returning: asyncio.Task[None] | None = None
        self.renewal: Call[Grant] | None = None  # a new checkout without a definite answer yet
        self.renewal_asked = extended

    def end(self) -> None:
        self.active = False
        if not self.ended.done():
            self.ended.set_result(self.error)


@dataclass(eq=False)
class Checkout:
    call: Call[Grant]
    own_key: bool  # the application chose it, and may ask again with it
    wait_seconds: float = 0
    tell: Callable[[Ticket], object] = lambda _: None
    wait: Wait | None = None
    held: Held | None = None

    def stop(self) -> None:
        self.call.abandoned = True
        if self.wait is not None:
            self.wait.stop()


class Keeper:
    def __init__(self, settings: Settings, caller: Caller) -> None:
        self.held: dict[str, Held] = {}
        self.jobs: set[asyncio.Task[Any]] = set()
        self._settings = settings
        self._caller = caller
        self._file = LeaseFile(settings.lease_dir, settings.lease_prefix)
        self._alarm = Alarm()
        self._born = time.monotonic()
        self._leftovers: asyncio.Task[None] | None = None
        self._pending: set[Checkout] = set()
        self._closing = False

    def spawn(self, job: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        """Starts a task that closing waits for."""
        task = asyncio.ensure_future(job)
        self.jobs.add(task)
        task.add_done_callback(self.jobs.discard)
        return task

    async def close(self) -> None:
        self._closing = True
        for checkout in self._pending:
            checkout.stop()
        for held in dict.fromkeys(self.held.values()):
            self._start_return(held)
        deadline = time.monotonic() + FAREWELL
        while self.jobs and (left := deadline - time.monotonic()) > 0:
            await asyncio.wait(self.jobs, timeout=left)
        self._file.close()

    async def recover(self) -> None:
        """Returns the seats that crashed processes have left, once."""
        self._leftovers = self._leftovers or self.spawn(self._end_leftovers())
        await asyncio.shield(self._leftovers)

    async def checkout(self, checkout: Checkout) -> tuple[Held, bool]:
        """Returns the lease, and whether its grant was replayed."""
        self._pending.add(checkout)
        try:
            await self.recover()
            answer, asked = await self._ask(checkout)
        finally:
            self._pending.discard(checkout)
        held = checkout.held = self._hold(checkout, answer, asked)
        held.holders += 1
        if self._closing:
            self._start_return(held)
            raise ClientClosedError
        if checkout.call.abandoned:
            await self.abandon(checkout)
        return held, answer.replayed

    async def abandon(self, checkout: Checkout) -> None:
        """Undoes a checkout whose caller has left, now or when its attempt is answered."""
        checkout.stop()
        held, checkout.held = checkout.held, None
        if held is None or not held.active:
            return
        held.holders -= 1
        if held.holders > 0:
            return
        if not checkout.own_key:
            self._start_return(held)
        elif held.beating is not None:
            # A return could overtake the application's next try with that key.
            held.beating.cancel()
            held.end()
            self._forget_later(held)

    async def return_by_id(self, lease_id: str) -> None:
        if lease_id in self.held:
            await self.give_back(self.held[lease_id])
        else:
            await self._caller.perform(_wire.return_call(lease_id), self._settings.timeout)

    async def give_back(self, held: Held) -> None:
        await asyncio.shield(self._start_return(held))

    async def leave(self, held: Held) -> None:
        """Ends a lease's scope. If the server is slow, the return goes on in the background."""
        if not isinstance(held.error, GONE):
            await asyncio.wait([self._start_return(held)], timeout=FAREWELL)

    async def report_idle(self, held: Held) -> None:
        ring(held.bell)

    async def _ask(self, checkout: Checkout) -> tuple[Answer[Grant], Moment]:
        """Returns the grant, and a moment before the request that got it."""
        call, settings, asked = checkout.call, self._settings, Moment.now()
        if not checkout.wait_seconds or call.abandoned:
            return await self._caller.perform(call, settings.timeout), asked
        wait = checkout.wait = Wait(
            call, checkout.wait_seconds, checkout.tell, self._caller, settings.attempt_timeout
        )
        return await wait.run(), wait.asked

    def _hold(self, checkout: Checkout, answer: Answer[Grant], asked: Moment) -> Held:
        grant = answer.value
        known = self.held.get(grant.id)
        if known is not None and known.active and known.returning is None and not grant.ended:
            return known
        held = Held(checkout, grant, asked if answer.replayed else answer.sent)
        if grant.ended is not None:
            self._lose(held, grant.ended)
            return held
        self.held[grant.id] = held
        self._file.add(grant.id)
        # The age of a replayed grant is unknown.
        pause = 0 if answer.replayed else self._until_beat(held)
        held.beating = asyncio.ensure_future(self._beat(held, pause))
        return held

    def _until_beat(self, held: Held) -> float:
        interval = held.grant.interval
        pause = between(0.8 * interval, interval) - held.extended.age()
        return max(0, pause - (time.monotonic() - self._born + pause) % (interval / _BEAT_MOMENTS))

    def _left(self, held: Held) -> float:
        return held.grant.ttl + self._settings.grace_period - held.extended.age()

    async def _beat(self, held: Held, pause: float) -> None:
        """Keeps a lease alive until it is lost, or this task is canceled."""
        failure: Exception | None = None
        chance = 0.0  # until when the server may answer, though the lease has run out
        with self._alarm:
            wakings = self._alarm.wakings()
            while held.active:
                await self._alarm.rest(pause, wakings, held.bell)
                held.bell = asyncio.get_running_loop().create_future()
                before, wakings = wakings, self._alarm.wakings()
                left = self._left(held)
                if wakings != before or (left <= 0 and failure is None):
                    # Time has passed without a try, and only the server knows what is left.
                    chance = time.monotonic() + min(self._settings.attempt_timeout, held.grant.ttl)
                limit = max(left, chance - time.monotonic())
                try:
                    if limit > 0:
                        pause = await self._extend(held, min(limit, self._settings.timeout))
                        failure = None
                        continue
                except Exception as error:  # whatever it is, the lease must not go unwatched
                    log.info("no heartbeat for %s: %s", held.grant.id, error)
                    if failure is None or self._left(held) > 0:
                        failure = error
                    # After a sleep, even names may be unknown until the network is back.
                    pause = _LAST_CHANCE_PAUSE
                    if isinstance(error, UnfinishedError) and time.monotonic() + pause < chance:
                        continue
                if left <= 0:
                    lapse = LeaseLapsedError(f"no heartbeat came through in time: {failure}")
                    lapse.__cause__ = failure
                    self._lose(held, lapse)
                most = min(held.grant.interval / 2, _LONGEST_BEAT_PAUSE)
                left = self._left(held)
                pause = min(between(most / 2, most), left / 2 if left > 0.2 else left)

    async def _extend(self, held: Held, limit: float) -> float:
        """Takes one step to keep a lease, and returns the pause before the next."""
        if held.renewal is not None:
            return await self._renew(held, held.renewal, limit)
        grant = held.grant
        call = _wire.heartbeat_call(grant.id, token=grant.token is not None, idle=held.idle)
        try:
            answer = await self._caller.perform(call, limit)
        except GONE as error:
            self._gone(held, error)
            return 0
        beat = answer.value
        held.grant = grant._replace(expires_at=beat.expires_at, token=beat.token or grant.token)
        held.extended = answer.sent
        return self._until_beat(held)

    def _gone(self, held: Held, error: RefusalError) -> None:
        if self._settings.grace_period == 0 or isinstance(error, LeaseReleasedError):
            self._lose(held, error)
            return
        body = _wire.renewal_body(held.request, held.grant.product_id, waited=held.waited)
        held.renewal = _wire.checkout_call(body, str(uuid.uuid4()))
        held.renewal_asked = Moment.now()

    async def _renew(self, held: Held, call: Call[Grant], limit: float) -> float:
        try:
            answer = await self._caller.perform(call, limit)
        except RefusalError as error:
            if error.retryable or not error.code:
                raise
            self._lose(held, error)
            return 0
        if answer.value.ended is not None:
            self._gone(held, answer.value.ended)
            return 0
        self._adopt(held, answer)
        return 0 if answer.replayed or held.idle else self._until_beat(held)

    def _adopt(self, held: Held, answer: Answer[Grant]) -> None:
        old, new = held.grant.id, answer.value.id
        log.info("%s had expired, and goes on as %s", old, new)
        held.grant, held.renewal = answer.value, None
        held.extended = held.renewal_asked if answer.replayed else answer.sent
        held.ids.append(new)
        self.held[new] = held
        self._file.add(new)
        if old != new:
            self._file.remove(old)

    def _start_return(self, held: Held) -> asyncio.Task[None]:
        def over(task: asyncio.Task[None]) -> None:
            held.end()
            if not task.cancelled() and task.exception() is not None:
                log.warning("%s was not returned: %s", held.grant.id, task.exception())
                self._forget_later(held)

        if held.returning is None or held.returning.done():
            held.active = False
            if held.beating is not None:
                held.beating.cancel()
            held.returning = self.spawn(self._return(held))
            held.returning.add_done_callback(over)
        return held.returning

    async def _return(self, held: Held) -> None:
        if held.returned:
            return
        if held.renewal is not None and held.beating is not None:
            await asyncio.wait([held.beating])  # as it ends, it notes whether the checkout was sent
        if held.renewal is None or await self._settle_renewal(held, held.renewal):
            try:
                await self._caller.perform(_wire.return_call(held.grant.id), self._settings.timeout)
            except GONE as error:
                self._lose(held, error)
                raise
        held.returned = True
        self._forget(held)

    async def _settle_renewal(self, held: Held, call: Call[Grant]) -> bool:
        """Returns whether a new checkout that was cut short has got a seat."""
        if not call.unknown:
            return False
        try:
            answer = await self._caller.perform(call, self._settings.timeout)
        except RefusalError as error:
            if error.retryable or not error.code:
                raise
            return False
        if answer.value.ended is None:
            self._adopt(held, answer)
        return answer.value.ended is None

    def _lose(self, held: Held, error: LicenseError) -> None:
        if held.error is None:
            log.warning("%s is lost: %s", held.grant.id, error)
            held.error = error
        self._forget(held)
        held.end()

    def _forget(self, held: Held) -> None:
        held.renewal = None
        for lease_id in held.ids:
            if self.held.get(lease_id) is held:
                del self.held[lease_id]
                self._file.remove(lease_id)

    def _forget_later(self, held: Held) -> None:
        """Keeps a lease without heartbeats in mind, for closing, until it has surely expired."""
        asyncio.get_running_loop().call_later(held.grant.ttl + 60, self._forget, held)

    async def _end_leftovers(self) -> None:
        deadline = time.monotonic() + _LEFTOVER_LIMIT
        for leftover in self._file.leftovers():
            with contextlib.closing(leftover), contextlib.suppress(LicenseError, OSError):
                if await self._end_leftover(leftover, deadline):
                    leftover.discard()

    async def _end_leftover(self, leftover: Leftover, deadline: float) -> bool:
        """Returns the leases of a crashed process, and says whether they need no other try."""
        calls = [_wire.return_call(lease_id, crashed=True) for lease_id in leftover.leases()]
        for start in range(0, len(calls), _wire.MAX_BATCH):
            batch = _wire.batch_call(calls[start : start + _wire.MAX_BATCH])
            try:
                answer = await self._caller.perform(batch, deadline - time.monotonic())
            except RefusalError as error:
                return bool(error.code) and not error.retryable
            if any(result.get("retryable") for result in answer.value):
                return False
        return True
