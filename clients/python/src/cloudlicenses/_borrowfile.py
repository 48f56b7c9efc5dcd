"""The file of a borrowed seat, and the proof of that seat without a network.

    001772442000\\n    the latest time that this machine's clock has shown, in 12 digits
    {"product_id":…}  a Record

A change replaces the whole file, under a lock. Only the time is written in place and without one:
if the file was replaced meanwhile, that goes to the old one, and brings no returned seat back.
"""

from __future__ import annotations

import contextlib
import glob
import hashlib
import os
import sys
from collections.abc import Mapping
from typing import NamedTuple

from . import _clock, _wire
from ._clock import Moment
from ._errors import ConfigError, NotBorrowedError, TokenError, TokenExpiredError, TokenNotYetError
from ._settings import Settings
from ._tokens import Claims, Token

# Clocks are corrected, and some are set to the wrong side of summer time.
_SETBACK = 3600
# Clients in other languages lock in other ways, so each has files of its own.
_SUFFIX = ".python"


class Trust(NamedTuple):
    """What the application pins, as for ``verify``."""

    issuer: str | None
    keys: Mapping[str, str | bytes] | None


class Record(NamedTuple):
    """A seat is being asked for (``request``), borrowed (``token``), or to be returned."""

    product_id: str
    request: str = ""
    idempotency_key: str = ""
    lease_id: str = ""
    fingerprint: str = ""
    token: str = ""
    public_key: str = ""  # in hexadecimal


class Proof(NamedTuple):
    token: str
    claims: Claims
    latest: float  # the latest time that was known
    checked: Moment

    def remaining(self) -> float:
        now = max(_clock.wall(), self.latest + self.checked.age())
        return max(0, self.claims.expires_at.timestamp() - now)


def prefix_for(host: str, machine: str) -> str:
    """Not by key or fingerprint, which change while a seat is away. Machines may share a home."""
    return f"borrowed-{_digest(f'{host} {machine}')}-"


def missing(product_id: str, why: object = "") -> NotBorrowedError:
    return NotBorrowedError(f"no seat of {product_id} is borrowed{f': {why}' if why else ''}")


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:16]


def _parse(data: bytes) -> tuple[int, Record]:
    time, _, rest = data.partition(b"\n")
    if len(time) != 12:
        raise ValueError("it does not begin with a time")
    fields = _wire.decode(rest)
    return int(time), Record(*(_wire.member(fields, name, str) for name in Record._fields))


def _read(path: str) -> Record | None:
    try:
        with open(path, "rb") as file:
            return _parse(file.read())[1]
    except (FileNotFoundError, ValueError):
        return None


def product_of(settings: Settings, lease_id: str) -> str | None:
    """Returns the product for which this lease is borrowed, if it is."""
    if settings.lease_dir is not None:
        start = glob.escape(os.path.join(settings.lease_dir, settings.borrow_prefix))
        for path in glob.glob(f"{start}*{_SUFFIX}"):
            with contextlib.suppress(OSError):
                if (record := _read(path)) and record.lease_id and record.lease_id == lease_id:
                    return record.product_id
    return None


class BorrowFile:
    def __init__(self, settings: Settings, product_id: str) -> None:
        if settings.lease_dir is None:
            raise ConfigError("a borrowed seat needs a lease_dir to be kept in")
        self._settings = settings
        self.product_id = product_id
        self.folder = settings.lease_dir
        name = settings.borrow_prefix + _digest(product_id) + _SUFFIX
        self.path = os.path.join(self.folder, name)

    def read(self) -> Record | None:
        """Returns None if there is no file, or none that says anything."""
        return _read(self.path)

    def write(self, record: Record) -> None:
        """Replaces the file, so that a loss of power leaves the old or the new one."""
        new = self.path + ".new"
        with open(new, "wb", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
            file.write(b"%012d\n%s" % (int(_clock.wall()), _wire.encode(record._asdict())))
            file.flush()
            os.fsync(file.fileno())
        os.replace(new, self.path)
        if sys.platform != "win32":
            folder = os.open(self.folder, os.O_RDONLY)
            with contextlib.suppress(OSError):  # some file systems cannot
                os.fsync(folder)
            os.close(folder)

    def remove(self) -> None:
        with contextlib.suppress(FileNotFoundError):
            os.remove(self.path)

    def keeps(self, lease_id: str) -> bool:
        """Whether it still has a token of this lease: any call or process may have returned it."""
        try:
            record = self.read()
        except OSError:
            return False
        return record is not None and record.lease_id == lease_id and bool(record.token)

    def proves(self, trust: Trust) -> bool:
        try:
            self.prove(trust)
        except NotBorrowedError:
            return False
        return True

    def prove(self, trust: Trust) -> Proof:
        """Notes the time in the file, and raises NotBorrowedError unless it proves a seat."""
        try:
            with open(self.path, "r+b" if os.access(self.path, os.W_OK) else "rb", 0) as file:
                noted, record = _parse(file.read())
                if (now := int(_clock.wall())) > noted:
                    with contextlib.suppress(OSError):  # a full disk must not cost the seat
                        file.seek(0)
                        file.write(b"%012d" % now)
            if not record.token:
                raise missing(self.product_id, "its borrowing or its return is not finished")
            return self.check(record, trust, noted)
        except FileNotFoundError:
            raise missing(self.product_id) from None
        except ConfigError:
            raise
        except TokenError as error:
            raise missing(self.product_id, error) from error
        except (OSError, ValueError) as error:
            raise missing(self.product_id, f"{self.path} is unusable: {error}") from error

    def check(self, record: Record, trust: Trust, noted: float = 0) -> Proof:
        """Raises a TokenError unless the record's token proves this seat, here and now."""
        token = Token(record.token)
        if trust.keys is None:
            key = bytes.fromhex(record.public_key) or None
        else:
            key = token.pinned_key(trust.keys)
        claims = token.claims(key, trust.issuer or self._settings.homes[0])
        if not claims.borrowed or claims.lease_id != record.lease_id:
            raise TokenError("the lease token is not that of the borrowed seat")
        if claims.product_id != self.product_id:
            raise TokenError(f"the lease token is for another product: {claims.product_id!r}")
        if not claims.fingerprint or claims.fingerprint != self._settings.fingerprint:
            raise TokenError("the lease token has another installation's fingerprint")
        now = Moment.now()
        latest = max(now.wall, noted, claims.issued_at.timestamp())
        if latest - now.wall > _SETBACK:
            raise TokenNotYetError(f"this machine's clock is {latest - now.wall:.0f} s behind")
        # Without leeway: from then on the server gives the seat to others.
        if latest >= claims.expires_at.timestamp():
            raise TokenExpiredError(f"the lease token expired at {claims.expires_at}")
        return Proof(record.token, claims, latest, now)
