"""The asyncio interface. The work is done on the client's thread, as for the blocking one."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Coroutine, Generator, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from ._base import BaseClient
from ._baselease import BaseBorrowedSeat, BaseLease
from ._crash import is_crash
from ._errors import ClientClosedError, LicenseError
from ._held import Checkout
from ._proof import Trust
from ._tokens import LEEWAY, Claims, Token
from ._wire import FurtherProduct, Ticket, whole_seconds, with_member
from ._worker import CLOSE_LIMIT, bridge, post

if TYPE_CHECKING:
    from typing_extensions import Self

# A loop keeps only weak references to its tasks.
_callbacks: set[asyncio.Task[Any]] = set()


class AsyncLease(BaseLease):
    """Like Lease. A return goes on even if the task that waits for it is canceled."""

    _ended: asyncio.Future[LicenseError | None] | None = None

    async def __aenter__(self) -> Self:
        self._check()
        return self

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        with contextlib.suppress(ClientClosedError):
            await bridge(self._leave(error))

    async def return_license(self) -> None:
        """See Lease.return_license."""
        await bridge(self._give_back())

    async def wait_lost(self, timeout: float | None = None) -> LicenseError | None:
        """Returns why the lease is lost; None if it is returned or the time is up before that."""
        if self.lost:  # in a forked child, what was bridged before never ends
            return self.error
        if self._ended is None or self._ended.get_loop() is not asyncio.get_running_loop():
            self._ended = bridge(self._held.ended)
        await asyncio.wait([self._ended], timeout=timeout)
        return self.error


class AsyncBorrowedSeat(BaseBorrowedSeat):
    """Like BorrowedSeat. A call goes on even if the task that waits for it is canceled."""

    async def extend(self, duration: float) -> None:
        """See BorrowedSeat.extend."""
        self._proof = await bridge(self._extend(duration))

    async def return_license(self) -> None:
        """See BorrowedSeat.return_license."""
        await bridge(self._give_back())


class AsyncCheckout(Coroutine[Any, Any, AsyncLease]):
    """A checkout that has not begun: await it, make a task of it, or use it in ``async with``."""

    def __init__(self, coroutine: Coroutine[Any, Any, AsyncLease]) -> None:
        self._coroutine = coroutine

    def __await__(self) -> Generator[Any, None, AsyncLease]:
        return self._coroutine.__await__()

    def send(self, value: Any) -> Any:
        return self._coroutine.send(value)

    def throw(self, *args: Any) -> Any:
        return self._coroutine.throw(*args)

    def close(self) -> None:
        self._coroutine.close()

    async def __aenter__(self) -> AsyncLease:
        self._lease = await self._coroutine
        return await self._lease.__aenter__()

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        await self._lease.__aexit__(kind, error, traceback)


class AsyncLicenseClient(BaseClient):
    """Like LicenseClient. Heartbeats go on while the application's event loop is blocked."""

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self._session.crashed |= is_crash(error)
        await self.aclose()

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
        on_lost: Callable[[AsyncLease], object] | None = None,
    ) -> AsyncCheckout:
        """See LicenseClient.checkout. Canceling it leaves no seat kept alive, and no ticket.

        ``on_wait`` and ``on_lost``, which may be coroutine functions, run on the caller's loop.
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
        return AsyncCheckout(self._checkout(checkout, on_wait, on_lost))

    async def _checkout(
        self,
        checkout: Checkout,
        on_wait: Callable[[Ticket], object] | None,
        on_lost: Callable[[AsyncLease], object] | None,
    ) -> AsyncLease:
        loop = asyncio.get_running_loop()
        tickets: asyncio.Queue[Ticket | None] = asyncio.Queue()

        def tell(ticket: Ticket | None) -> None:
            post(loop, lambda: tickets.put_nowait(ticket))

        with self._checking_out(checkout, tell if on_wait else None) as granted:
            while on_wait and (ticket := await tickets.get()):
                if asyncio.iscoroutine(result := on_wait(ticket)):
                    await result
            lease = AsyncLease(self._session, *await bridge(granted))
            if on_lost is not None:
                lease._when_lost(lambda: post(loop, lambda: _start(on_lost(lease))))
            return lease

    async def return_license(self, lease_id: str) -> None:
        """See LicenseClient.return_license."""
        await bridge(self._return_by_id(lease_id))

    async def borrow(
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
    ) -> AsyncBorrowedSeat:
        """See LicenseClient.borrow. It goes on even if the task that waits for it is canceled."""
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
        proof = await bridge(self._borrow(request, duration, trust))
        return AsyncBorrowedSeat(self._session, proof, trust)

    def borrowed(
        self,
        product_id: str | None = None,
        *,
        issuer: str | None = None,
        keys: Mapping[str, str | bytes] | None = None,
    ) -> AsyncBorrowedSeat:
        """See LicenseClient.borrowed. It reads one small file, and is not awaited."""
        trust = Trust(issuer, keys)
        return AsyncBorrowedSeat(self._session, self._prove(product_id, trust), trust)

    async def return_borrowed(self, product_id: str | None = None) -> None:
        """See LicenseClient.return_borrowed."""
        await bridge(self._return_borrowed(product_id))

    async def verify(
        self,
        token: str,
        *,
        issuer: str | None = None,
        keys: Mapping[str, str | bytes] | None = None,
        leeway: float = LEEWAY,
    ) -> Claims:
        """See LicenseClient.verify."""
        parsed = Token(token)
        key = await bridge(self._key(parsed, keys))
        return parsed.verify(key, issuer or self._session.settings.homes[0], leeway)

    async def aclose(self) -> None:
        """See LicenseClient.close."""
        await asyncio.wait([bridge(self._session.close())], timeout=CLOSE_LIMIT)


def _start(result: object) -> None:
    if asyncio.iscoroutine(result):
        task = asyncio.ensure_future(result)
        _callbacks.add(task)
        task.add_done_callback(_callbacks.discard)
