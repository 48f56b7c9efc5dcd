"""The blocking interface."""

from __future__ import annotations

import concurrent.futures
import contextlib
import os
import queue
import sys
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, TypeVar

from ._base import BaseClient
from ._baselease import BaseBorrowedSeat, BaseLease
from ._crash import is_crash
from ._errors import ClientClosedError, LicenseError
from ._held import log
from ._proof import Trust
from ._tokens import LEEWAY, Claims, Token
from ._wire import FurtherProduct, Ticket, whole_seconds, with_member
from ._worker import CLOSE_LIMIT, on_worker

if TYPE_CHECKING:
    from typing_extensions import Self

T = TypeVar("T")


def _wait(future: Future[Any], timeout: float | None = None) -> bool:
    if on_worker():
        return future.done()  # it would wait for itself, and all heartbeats would stop
    deadline = time.monotonic() + (float("inf") if timeout is None else timeout)
    while not future.done() and (left := deadline - time.monotonic()) > 0:
        # In slices, since Ctrl-C does not interrupt a wait for a lock on Windows.
        with contextlib.suppress(concurrent.futures.TimeoutError):
            future.exception(min(left, 0.5))
    return future.done()


def _result(future: Future[T]) -> T:
    if not _wait(future):
        raise RuntimeError("a finalizer or a log handler cannot wait for the license server")
    return future.result()


def _returned(future: Future[None]) -> None:
    """Waits for a return. On a worker, it goes on in the background instead."""
    if _wait(future):
        future.result()


def _next(tickets: queue.SimpleQueue[Ticket | None]) -> Ticket | None:
    while not on_worker():  # as in _wait
        with contextlib.suppress(queue.Empty):
            return tickets.get(timeout=0.5)
    return None


class _Notifier:
    """Runs callbacks on a thread of their own, where they may block or call the client."""

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self._queue: queue.SimpleQueue[Callable[[], object]] = queue.SimpleQueue()
        self._unstarted = threading.Lock()

    def call(self, callback: Callable[[], object]) -> None:
        self._queue.put(callback)
        self.start()

    def start(self) -> None:
        if self._unstarted.acquire(blocking=False):
            try:
                threading.Thread(target=self._run, name="cloudlicenses-lost", daemon=True).start()
            except RuntimeError:  # at exit, or out of threads
                self._unstarted.release()

    def _run(self) -> None:
        while True:
            try:
                self._queue.get()()
            except BaseException:  # sys.exit() too, which would end only this thread
                log.exception("on_lost failed")


_notifier = _Notifier()
if sys.platform != "win32":
    os.register_at_fork(after_in_child=_notifier.reset)


class Lease(BaseLease):
    """Seats that are kept by heartbeats until they are returned or lost.

    The end of a ``with`` block returns them, as crashed if an error leaves it. It waits 3 s at
    most, and raises nothing.
    """

    def __enter__(self) -> Self:
        self._check()
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        with contextlib.suppress(ClientClosedError):
            _returned(self._leave(error))

    def return_license(self) -> None:
        """Stops the heartbeats and returns the seats. Once that is done, it does nothing.

        Raises:
            RefusalError: The lease had ended already, or the key may not return it.
            UnfinishedError: The server did not answer. The lease expires by itself.
        """
        _returned(self._give_back())

    def wait_lost(self, timeout: float | None = None) -> LicenseError | None:
        """Returns why the lease is lost; None if it is returned or the time is up before that."""
        _wait(self._held.ended, timeout)
        return self.error


class BorrowedSeat(BaseBorrowedSeat):
    """Seats for use without a network. They outlast the program, and need no heartbeats."""

    def extend(self, duration: float) -> None:
        """Has the server keep them for so many seconds from now."""
        self._proof = _result(self._extend(duration))

    def return_license(self) -> None:
        """See LicenseClient.return_borrowed. Once that is done, it does nothing."""
        _returned(self._give_back())


class LicenseClient(BaseClient):
    """The client of one tenant's server. Make one for the process: all threads may use it."""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self._session.crashed |= is_crash(error)
        self.close()

    def checkout(
        self,
        user: str,
        *,
        product_id: str | None = None,
        vendor_id: str | None = None,
        count: int = 1,
        version: str | None = None,
        ttl: float | None = None,
        allow_overage: bool | None = None,
        no_borrowed: bool = False,
        token: bool = False,
        metadata: Mapping[str, Any] | None = None,
        fallbacks: Sequence[str] = (),
        with_products: Sequence[FurtherProduct] = (),
        project: str | None = None,
        wait: float = 0,
        on_wait: Callable[[Ticket], object] | None = None,
        idempotency_key: str | None = None,
        on_lost: Callable[[Lease], object] | None = None,
    ) -> Lease:
        """Checks seats out, and keeps them alive in the background.

        A seat that this machine has borrowed for the user comes first, and needs no network.

        Args:
            user: Who uses the product.
            product_id: Default: the client's.
            vendor_id: Default: the client's.
            count: How many seats; all or none are granted.
            version: The application's version, which the license must cover. Default: the client's.
            ttl: Seconds that the lease lives without a heartbeat, 60 to 86,400. Default: 300.
            allow_overage: Whether to take seats that cost extra. Default: unless it waits.
            no_borrowed: Asks the server even if this machine has borrowed a seat.
            token: Whether to get a signed token of the lease.
            metadata: Stored with the lease; up to 4 KiB as JSON.
            fallbacks: Products or licenses that may serve it instead, in this order.
            with_products: Makes it a job, which gets all its products or none, and never a
                borrowed seat. The lease's heartbeats, return and loss are the whole job's.
            project: What the seats are used for; the tenant's rules may name it.
            wait: Seconds to wait in the queue if no seat is free; may be ``math.inf``.
            on_wait: Told the place every few seconds, on this thread. An exception ends the wait.
            idempotency_key: That of an UnfinishedError, to ask again for the same seats. If their
                lease has ended since, it comes back lost; with a root key, its error is raised.
            on_lost: Called once if the lease is lost, on a thread of this package.

        Raises:
            RefusalError: The server said no, or the wait is over (LicenseUnavailableError).
            UnfinishedError: There was no definite answer in time.
            TokenError: The grant does not count under the root key.
        """
        request = {
            "product_id": product_id,
            "user": user,
            "vendor_id": vendor_id,
            "count": count,
            "version": version,
            "ttl_seconds": whole_seconds(ttl),
            "allow_overage": allow_overage,
            "token": token,
            "metadata": metadata,
            "fallbacks": fallbacks,
            "with": with_member(with_products),
            "project": project,
        }
        checkout = self._prepare(request, idempotency_key, wait, no_borrowed)
        tickets: queue.SimpleQueue[Ticket | None] = queue.SimpleQueue()
        with self._checking_out(checkout, tickets.put if on_wait else None) as granted:
            while on_wait and (ticket := _next(tickets)):
                on_wait(ticket)
            lease = Lease(self._session, *_result(granted))
            if on_lost is not None:
                lease._when_lost(lambda: _notifier.call(lambda: on_lost(lease)))
                if not self._session.settings.return_at_exit:
                    _notifier.start()  # Python 3.12 starts no threads at exit
            return lease

    def return_license(self, lease_id: str) -> None:
        """Returns a lease of this API key by its ID, as Lease.return_license does.

        A borrowed seat that has served this client's checkouts stays borrowed: see return_borrowed.
        """
        _returned(self._return_by_id(lease_id))

    def borrow(
        self,
        user: str,
        duration: float,
        *,
        product_id: str | None = None,
        vendor_id: str | None = None,
        count: int = 1,
        version: str | None = None,
        project: str | None = None,
        metadata: Mapping[str, Any] | None = None,
        issuer: str | None = None,
        keys: Mapping[str, str | bytes] | None = None,
    ) -> BorrowedSeat:
        """Borrows committed seats, and saves their proof. Needs ``cryptography``.

        If the product is borrowed already, that seat is extended, with its user and count.

        Args:
            duration: Seconds from now: 60 up to what the license allows, 30 days at most.
            issuer, keys: As for ``verify``. The others are as for ``checkout``.

        Raises:
            RefusalError: The server said no, such as by BorrowNotAllowedError.
            NotBorrowedError: The seat that was extended does not cover the version.
            UnfinishedError: There was no definite answer. Borrow again, or call return_borrowed.
        """
        request = {
            "product_id": product_id,
            "user": user,
            "vendor_id": vendor_id,
            "count": count,
            "version": version,
            "project": project,
            "metadata": metadata,
        }
        trust = Trust(issuer, keys)
        return BorrowedSeat(self._session, _result(self._borrow(request, duration, trust)), trust)

    def borrowed(
        self,
        product_id: str | None = None,
        *,
        issuer: str | None = None,
        keys: Mapping[str, str | bytes] | None = None,
    ) -> BorrowedSeat:
        """Proves a borrowed seat without a network. A root key wins over ``keys``.

        Raises:
            NotBorrowedError: There is none, it has expired, it is another machine's, its
                file was changed, the clock was set back by more than an hour, or it does not
                cover the client's version.
        """
        trust = Trust(issuer, keys)
        return BorrowedSeat(self._session, self._prove(product_id, trust), trust)

    def return_borrowed(self, product_id: str | None = None) -> None:
        """Returns a borrowed seat early, also one that ``borrowed`` does not accept.

        Raises:
            NotBorrowedError: There is none.
            UnfinishedError: The server did not answer. The proof is gone; call this again.
        """
        _returned(self._return_borrowed(product_id))

    def verify(
        self,
        token: str,
        *,
        issuer: str | None = None,
        keys: Mapping[str, str | bytes] | None = None,
        leeway: float = LEEWAY,
    ) -> Claims:
        """Like verify_token, but by default for this tenant and with the keys that it publishes.

        They are fetched once an hour. Without any, the error of that call is raised. With a
        root key none are fetched: the token must be certified by it, and name the vendor.
        """
        parsed = Token(token)
        key = _result(self._key(parsed, keys))
        return parsed.verify(key, issuer or self._session.settings.homes[0], leeway)

    def close(self) -> None:
        """Returns all seats, waiting 3 s at most for the server. The program's end does it too."""
        _wait(self._session.close(), CLOSE_LIMIT)
