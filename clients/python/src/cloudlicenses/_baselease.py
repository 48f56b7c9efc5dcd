"""What the leases and the borrowed seats of the blocking and the asyncio client share."""

from __future__ import annotations

import contextlib
import math
import os
from collections.abc import Callable, Mapping
from concurrent.futures import Future
from datetime import datetime

from ._crash import is_crash
from ._errors import ClientClosedError, LicenseError
from ._held import Held
from ._proof import Proof, Trust
from ._settings import seconds
from ._wire import FurtherLease, LeaseType
from ._worker import Session, finished


class BaseLease:
    """A lease's properties. Those of its grant change if it is checked out again after expiring."""

    def __init__(self, session: Session, held: Held, replayed: bool) -> None:
        self._session = session
        self._held = held
        self._replayed = replayed

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.id} of {self.product_id} for {self.user!r}>"

    @property
    def id(self) -> str:
        return self._held.grant.id

    @property
    def license_id(self) -> str:
        return self._held.grant.license_id

    @property
    def product_id(self) -> str:
        return self._held.grant.product_id

    @property
    def user(self) -> str:
        return self._held.grant.user

    @property
    def type(self) -> LeaseType:
        return self._held.grant.type

    @property
    def count(self) -> int:
        """All seats, overage included."""
        return self._held.grant.seats

    @property
    def overage_count(self) -> int:
        return self._held.grant.overage_count

    @property
    def shared_count(self) -> int:
        """How many of its seats another lease held at the checkout. Those cost nothing."""
        return self._held.grant.shared_count

    @property
    def units(self) -> int:
        """The seats of a pool that it takes by a weight; 0 without one."""
        return self._held.grant.units

    @property
    def pool_product_id(self) -> str:
        """The product of that pool; empty without a weight."""
        return self._held.grant.pool_product_id

    @property
    def attributes(self) -> Mapping[str, str]:
        """The vendor's own data in the license, as of the latest heartbeat."""
        return self._held.grant.attributes

    @property
    def with_leases(self) -> tuple[FurtherLease, ...]:
        """The leases of the checkout's ``with_products``, in their order."""
        return self._held.grant.with_leases

    @property
    def issued_at(self) -> datetime:
        """By the server's clock."""
        return self._held.grant.issued_at

    @property
    def expires_at(self) -> datetime:
        """When it ends without another heartbeat, by the server's clock."""
        return self._held.grant.expires_at

    @property
    def license_ends_at(self) -> datetime | None:
        """When its license ends, if that is within 14 days or has passed. Warn the user."""
        return self._held.grant.end.license_ends_at

    @property
    def grace_ends_at(self) -> datetime | None:
        """When the server stops extending the leases of that license."""
        return self._held.grant.end.grace_ends_at

    @property
    def token(self) -> str | None:
        """The latest signed token, if the checkout asked for one, or is verified."""
        return self._held.grant.token

    @property
    def replayed(self) -> bool:
        """Whether an earlier checkout with the same idempotency key got this lease."""
        return self._replayed

    @property
    def borrowed(self) -> bool:
        """Whether this machine's borrowed seat serves it. Its return leaves that seat borrowed."""
        return self._held.borrowed

    @property
    def borrowed_skipped(self) -> str:
        """Why the checkout did not use this machine's borrowed seat of the product; else empty."""
        return self._held.skipped

    @property
    def refusal(self) -> LicenseError | None:
        """The first refusal since its last successful heartbeat. It stays after a loss.

        A RefusalError ends the grace period. A TokenError does not, nor does the
        UnfinishedError for a login that a proxy has refused.
        """
        return self._held.refusal

    @property
    def active(self) -> bool:
        """Whether it is neither returned nor lost."""
        return self._held.active

    @property
    def lost(self) -> bool:
        """Whether it has ended without being returned. Stop using the product then."""
        return self._held.error is not None

    @property
    def error(self) -> LicenseError | None:
        """Why it is lost: a LeaseLapsedError, NotBorrowedError or TokenError, or a refusal."""
        return self._held.error

    @property
    def idle(self) -> bool:
        return self._held.idle

    def set_idle(self, idle: bool = True) -> None:
        """Says whether nobody uses the application. An idle lease may be lost to one who waits.

        A change is sent at once, in the background.
        """
        held = self._held
        changed, held.idle = held.idle != bool(idle), bool(idle)
        if changed and held.active:
            with contextlib.suppress(ClientClosedError):
                self._session.submit(lambda worker: worker.keeper.report_idle(held))

    def _when_lost(self, callback: Callable[[], None]) -> None:
        self._held.ended.add_done_callback(lambda ended: callback() if ended.result() else None)

    def _check(self) -> None:
        if self._held.error is not None:
            raise self._held.error

    def _give_back(self) -> Future[None]:
        held = self._held
        if held.returned or held.pid != os.getpid():
            return finished()
        return self._session.submit(lambda worker: worker.keeper.give_back(held))

    def _leave(self, error: BaseException | None) -> Future[None]:
        held = self._held
        if held.returned or held.pid != os.getpid():
            return finished()
        crashed = is_crash(error)
        return self._session.submit(lambda worker: worker.keeper.leave(held, crashed=crashed))


class BaseBorrowedSeat:
    """What the verified token of a borrowed seat says."""

    def __init__(self, session: Session, proof: Proof, trust: Trust) -> None:
        self._session = session
        self._proof = proof
        self._trust = trust
        self._given_up = False

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.id} of {self.product_id} until {self.expires_at}>"

    @property
    def id(self) -> str:
        return self._proof.claims.lease_id

    @property
    def license_id(self) -> str:
        return self._proof.claims.license_id

    @property
    def product_id(self) -> str:
        return self._proof.claims.product_id

    @property
    def user(self) -> str:
        return self._proof.claims.user

    @property
    def count(self) -> int:
        return self._proof.claims.count

    @property
    def attributes(self) -> Mapping[str, str]:
        """The vendor's own data in the license."""
        return self._proof.claims.attributes

    @property
    def expires_at(self) -> datetime:
        """By the server's clock."""
        return self._proof.claims.expires_at

    @property
    def token(self) -> str:
        return self._proof.token

    @property
    def remaining(self) -> float:
        """Seconds until it expires; 0 after that, and once anybody has begun its return."""
        file = self._session.settings.borrowed.file(self.product_id)
        return self._proof.remaining() if not self._given_up and file.keeps(self.id) else 0

    def _extend(self, duration: float) -> Future[Proof]:
        whole = math.ceil(seconds("duration", duration))
        return self._session.submit(
            lambda worker: worker.borrower.extend(self.product_id, self.id, whole, self._trust)
        )

    def _give_back(self) -> Future[None]:
        self._given_up = True
        return self._session.submit(
            lambda worker: worker.borrower.give_back(self.product_id, self.id)
        )
