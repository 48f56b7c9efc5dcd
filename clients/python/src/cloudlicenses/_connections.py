"""The connections and addresses that an attempt may use, given what has failed before."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import socket
import time
from collections.abc import Coroutine, Iterator
from typing import Any, TypeVar

import httpx

from ._settings import Settings

T = TypeVar("T")
Address = tuple[str, int]

# Outlasts the usual pause between heartbeats, 80 to 100 s. Less than the 120 s of the oldest
# servers, so that no connection is reused while one closes it.
_IDLE_TIMEOUT = 110.0
_MOST_FAILED = 64

# The addresses that have accepted a connection of the running exchange.
_reached: contextvars.ContextVar[list[Address]] = contextvars.ContextVar("reached")


class Connections:
    """The worker's loop calls ``ordered`` and ``dialing``, since httpx has no hook for either."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self.pool = self._new_pool()
        self._trusted_at = 0.0  # of the last reply, or when the pool was replaced
        self._tasks: set[asyncio.Task[Any]] = set()
        self._failed: list[Address] = []  # the latest last

    def start(self, exchange: Coroutine[Any, Any, T], reached: list[Address]) -> asyncio.Task[T]:
        """Runs an exchange, and notes in ``reached`` where it has made a new connection."""

        def over(task: asyncio.Task[T]) -> None:
            if not task.cancelled() and task.exception() is None:
                self._trusted_at = time.monotonic()

        _reached.set(reached)
        task = self._spawn(exchange)
        task.add_done_callback(over)
        return task

    def unanswered(self, reached: list[Address], sent_at: float | None) -> None:
        """Notes an exchange that has failed. httpcore closes its own connection."""
        for address in reached:
            self._put_last(address)
        if sent_at is not None and self._trusted_at <= sent_at:
            # A NAT drops idle connections together, and httpx closes only a whole pool.
            old, self.pool, self._trusted_at = self.pool, self._new_pool(), time.monotonic()
            self._spawn(_close_after(old, self._tasks.copy()))

    def ordered(self, found: list[Any]) -> list[Any]:
        """Returns the results of getaddrinfo with those last that have failed."""
        if len(found) < 2:
            return found
        by_address = {one[4][:2]: one for one in found}
        failed = [by_address.pop(address) for address in self._failed if address in by_address]
        # Without its family, or anyio would move an IPv6 address to the front again.
        return [*by_address.values(), *((socket.AF_UNSPEC, *one[1:]) for one in failed)]

    @contextlib.contextmanager
    def dialing(self, address: Address) -> Iterator[None]:
        try:
            yield
        except BaseException:  # one that drops packets is canceled
            self._put_last(address)
            raise
        _reached.get().append(address)

    def _put_last(self, address: Address) -> None:
        others = [one for one in self._failed if one != address]
        self._failed = [*others[-_MOST_FAILED:], address]

    def _spawn(self, job: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        task = asyncio.ensure_future(job)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    def _new_pool(self) -> httpx.AsyncHTTPTransport:
        # Below httpx's client, so there are no redirects, cookies or credentials from .netrc.
        return httpx.AsyncHTTPTransport(
            verify=self._settings.tls.context,
            proxy=self._settings.proxy,
            limits=httpx.Limits(max_keepalive_connections=16, keepalive_expiry=_IDLE_TIMEOUT),
        )


async def _close_after(pool: httpx.AsyncHTTPTransport, users: set[asyncio.Task[Any]]) -> None:
    if users:
        await asyncio.wait(users)
    await pool.aclose()
