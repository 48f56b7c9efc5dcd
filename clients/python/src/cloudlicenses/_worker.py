"""The thread on which a client works, and what becomes of it at exit and at a fork.

It runs an event loop of its own, so that all state has one owner, a lease costs a timer and not a
thread, and heartbeats go on whatever the application's threads or its event loop are doing.
"""

from __future__ import annotations

import asyncio
import atexit
import concurrent.futures
import contextlib
import contextvars
import os
import selectors
import socket
import sys
import threading
import weakref
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from typing import Any, TypeVar

import anyio

from ._borrower import Borrower
from ._calls import Caller
from ._connections import Connections
from ._errors import ClientClosedError
from ._held import log
from ._keeper import FAREWELL, Keeper
from ._settings import Settings
from ._tokens import KeyCache
from ._transport import Transport

T = TypeVar("T")
Job = Callable[["Worker"], Coroutine[Any, Any, T]]

CLOSE_LIMIT = FAREWELL + 2

_workers: set[Worker] = set()
_sessions: weakref.WeakSet[Session] = weakref.WeakSet()
# In a forked child: the parent's workers, whose destructors must not run.
_inherited: list[Worker] = []
_forking = threading.local()


class _Thread(threading.Thread):
    """That of a worker."""


def on_worker() -> bool:
    """Whether this is a worker's thread, where finalizers and log handlers may run too."""
    return isinstance(threading.current_thread(), _Thread)


def finished() -> Future[None]:
    future: Future[None] = Future()
    future.set_result(None)
    return future


def bridge(source: Future[T]) -> asyncio.Future[T]:
    """Like asyncio.wrap_future, but neither a cancellation nor a closed loop affects the source."""
    loop = asyncio.get_running_loop()
    target: asyncio.Future[T] = loop.create_future()

    def settle() -> None:
        if target.done():
            return
        if (error := source.exception()) is not None:
            target.set_exception(error)
        else:
            target.set_result(source.result())

    source.add_done_callback(lambda _: post(loop, settle))
    return target


def post(loop: asyncio.AbstractEventLoop, callback: Callable[[], object]) -> None:
    """Has a loop call something, unless it is closed."""
    with contextlib.suppress(RuntimeError):
        loop.call_soon_threadsafe(callback, context=contextvars.Context())


# Not epoll or kqueue, whose state a forked child would share.
if sys.platform == "win32":
    _Stateless = selectors.SelectSelector
else:
    _Stateless = selectors.PollSelector


class _Selector(_Stateless):
    """Lets go of a lock for as long as its loop has nothing to do."""

    def __init__(self, busy: threading.RLock) -> None:
        super().__init__()
        self._busy = busy

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        self._busy.release()
        try:
            return super().select(timeout)
        finally:
            self._busy.acquire()


class _Loop(asyncio.SelectorEventLoop):
    def __init__(self, busy: threading.RLock, addresses: Connections) -> None:
        super().__init__(_Selector(busy))
        self._addresses = addresses
        self.set_exception_handler(lambda _, context: log.error("in the worker: %s", context))
        self.connections: list[asyncio.Transport] = []

    async def create_connection(self, *args: Any, **kwargs: Any) -> Any:
        with self._addresses.dialing(args[1:3]):  # anyio passes a protocol, a host and a port
            made = await super().create_connection(*args, **kwargs)
        # anyio drops a connection without closing it if its caller is cancelled just then.
        self.connections = [one for one in self.connections if not one.is_closing()] + [made[0]]
        return made

    async def getaddrinfo(self, *args: Any, **kwargs: Any) -> Any:
        # asyncio's executor would hold up the end of the program, and takes no work after it,
        # which is when seats are returned.
        found: Future[Any] = Future()

        def look_up() -> None:
            try:
                found.set_result(socket.getaddrinfo(*args, **kwargs))
            except Exception as error:
                found.set_exception(error)

        try:
            threading.Thread(target=look_up, name="cloudlicenses-resolver", daemon=True).start()
        except RuntimeError:  # Python 3.12 starts no threads at exit
            look_up()
        return self._addresses.ordered(await bridge(found))


class Worker:
    def __init__(self, settings: Settings) -> None:
        self.return_at_exit = settings.return_at_exit
        self._transport = Transport(settings)
        caller = Caller(self._transport, settings.key, separate=settings.separate)
        self.keeper = Keeper(settings, caller)
        self.keys = KeyCache(caller, settings.timeout)
        self.borrower = Borrower(settings, caller, self.keeper, self.keys)
        self.busy = threading.RLock()
        self._loop = _Loop(self.busy, self._transport.connections)
        self._stop: asyncio.Future[bool] = self._loop.create_future()  # whether by a crash
        self._lock = threading.RLock()  # the application's signal handler may close the client
        self._closing = False
        self._closed: Future[None] = Future()
        self._serving = contextvars.Context().run(self._loop.create_task, self._serve())
        _Thread(target=self._run, name="cloudlicenses", daemon=True).start()
        _workers.add(self)
        _close_with_process()

    def submit(self, job: Job[T]) -> Future[T]:
        future: Future[T] = Future()

        def settle(task: asyncio.Task[T]) -> None:
            if task.cancelled():
                future.set_exception(ClientClosedError())
            elif (error := task.exception()) is not None:
                future.set_exception(error)
            else:
                future.set_result(task.result())

        with self._lock:
            if self._closing:
                raise ClientClosedError
            post(self._loop, lambda: self.keeper.spawn(job(self)).add_done_callback(settle))
        return future

    def close(self, *, crashed: bool = False) -> Future[None]:
        with self._lock:
            self._closing = True
            post(self._loop, lambda: None if self._stop.done() else self._stop.set_result(crashed))
        return self._closed

    def retire(self) -> None:
        """Closes once no lease is left, for a client that was dropped without being closed."""

        def look() -> None:
            if self.keeper.in_use():
                self._loop.call_later(1, look)
            else:
                self.close()

        post(self._loop, look)

    def _run(self) -> None:
        try:
            with self.busy:
                self._loop.run_until_complete(self._serving)
        finally:
            self._loop.close()
            _workers.discard(self)
            self._closed.set_result(None)

    async def _serve(self) -> None:
        # This makes anyio import its backend, which would else use up the first request's time.
        anyio.current_time()
        await self.keeper.close(crashed=await self._stop)
        for _ in range(5):  # a task may start another as it ends
            if tasks := asyncio.all_tasks() - {asyncio.current_task()}:
                for task in tasks:
                    task.cancel()
                await asyncio.wait(tasks, timeout=0.2)
        await self._transport.close()
        for connection in self._loop.connections:
            if not connection.is_closing():
                connection.abort()
        await self._loop.shutdown_asyncgens()
        await asyncio.sleep(0)  # sockets are closed in the loop's next round


class Session:
    """What a client and its leases share: a worker, started when this process first needs it."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.crashed = False  # an error has left the client's block
        self.parents_leases: set[str] = set()
        self.parents_seats: set[str] = set()  # borrowed ones, which may serve this process too
        self._lock = threading.RLock()
        self._worker: Worker | None = None
        self._closed = False
        _sessions.add(self)

    def submit(self, job: Job[T]) -> Future[T]:
        with self._lock:
            # After the exit handlers, the worker's thread runs no more.
            if self._closed or sys.is_finalizing():
                raise ClientClosedError
            if self._worker is None:
                self._worker = Worker(self.settings)
                weakref.finalize(self, self._worker.retire).atexit = False
            return self._worker.submit(job)

    def close(self) -> Future[None]:
        with self._lock:
            self._closed = True
            if self._worker is None or sys.is_finalizing():
                return finished()
            return self._worker.close(crashed=self.crashed)

    def forked(self) -> None:
        self._lock = threading.RLock()
        if self._worker is not None:
            keeper = self._worker.keeper
            for held in (*keeper.held.values(), *keeper.seats.held):
                held.forked()
            self.parents_leases.update(keeper.held)
            self.parents_seats.update(keeper.seats.served)
            self._worker = None


def _close_all() -> None:
    closed = [worker.close() for worker in _workers.copy() if worker.return_at_exit]
    concurrent.futures.wait(closed, CLOSE_LIMIT)


def _close_with_process() -> None:
    """A child of multiprocessing may end by os._exit, after its own finalizers but no others."""
    module = sys.modules.get("multiprocessing")
    if module is not None and module.parent_process() is not None:
        from multiprocessing.util import Finalize

        Finalize(None, _close_all, exitpriority=-100)


def _before_fork() -> None:
    """Waits until the workers are idle. A lock that one holds would stay locked in the child.

    That is not rare: httpcore tries an import in each request.
    """
    _forking.paused = [worker for worker in _workers.copy() if worker.busy.acquire(timeout=2)]


def _after_fork_in_parent() -> None:
    while _forking.paused:
        _forking.paused.pop().busy.release()


def _after_fork_in_child() -> None:
    _inherited.extend(_workers)
    _workers.clear()
    for session in _sessions:
        session.forked()


# At import, so that the application's own handlers, which are registered later, run before it.
atexit.register(_close_all)
if sys.platform != "win32":
    os.register_at_fork(
        before=_before_fork,
        after_in_parent=_after_fork_in_parent,
        after_in_child=_after_fork_in_child,
    )
