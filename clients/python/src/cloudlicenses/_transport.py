"""One attempt at one node."""

from __future__ import annotations

import asyncio
import contextlib
import socket
import ssl
import time
from collections.abc import Iterator
from typing import Any, TypeVar

import httpx

from . import _proxy, _wire
from ._clock import Moment
from ._connections import Address, Connections
from ._errors import RefusalError
from ._proxy import ProxyError
from ._route import Router, Target, is_loopback_name
from ._settings import Settings
from ._wire import Answer, Call, Failure

T = TypeVar("T")

# A healthy leader answers within milliseconds, and the server's URL can take over.
PATIENCE = 1.0

# For TCP alone, or an address that drops packets would use up the whole attempt.
_CONNECT_TIMEOUT = 3.0
# The largest reply, to 1,000 checkouts with tokens, has about 1 MiB.
_MAX_REPLY = 16 << 20
_NOT_TLS = ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE", "UNKNOWN_PROTOCOL")


class _Progress:
    """Knows how far a request has come."""

    def __init__(self) -> None:
        self.connecting = False  # until TCP has succeeded
        self.stream: Any = None  # of a new connection
        self.reached: list[Address] = []  # where that leads
        self.sent_at: float | None = None  # from then on, it may have left this machine
        self.over = False

    async def trace(self, event: str, info: dict[str, Any]) -> None:
        if event.endswith("connect_tcp.started"):
            self.connecting = True
        elif event.endswith("connect_tcp.complete"):
            self.connecting, self.stream = False, info["return_value"]
        elif event.endswith("request_headers.started") and info["request"].method != b"CONNECT":
            if self.over:
                raise TimeoutError  # it has been reported as not sent
            self.sent_at = time.monotonic()

    async def wait(self, exchange: asyncio.Future[Any], limit: float, hold: float) -> None:
        """Raises TimeoutError unless the exchange ends in time."""

        async def done_by(deadline: float) -> bool:
            if not exchange.done() and (left := deadline - time.monotonic()) > 0:
                await asyncio.wait([exchange], timeout=left)
            return exchange.done()

        began, first = time.monotonic(), min(limit, _CONNECT_TIMEOUT)
        if not await done_by(began + first) and self.connecting:
            raise TimeoutError(f"no connection within {first:.2g} s")
        if await done_by(began + limit):
            return
        # A slow handshake does not shorten the time for which the server may hold the request.
        if not (hold and self.sent_at and await done_by(self.sent_at + hold + PATIENCE)):
            raise TimeoutError(f"no answer within {limit:.2g} s")


class Transport:
    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._router = Router(settings.homes, follow=settings.proxy is None)
        self.connections = Connections(settings)

    async def close(self) -> None:
        await self.connections.pool.aclose()

    async def attempt(self, call: Call[T], limit: float) -> Answer[T] | Failure:
        """Sends a call once, and waits for at most ``limit`` seconds."""
        target = self._router.pick(write=call.method != "GET")
        patience = call.hold + PATIENCE
        longest = max(self._settings.attempt_timeout, patience if call.hold else 0)
        limit = min(limit, longest, patience if target.hinted else limit)
        progress, sent = _Progress(), Moment.now()
        # httpx's timeouts are for each read, so a reply that trickles would never meet them.
        exchange = self.connections.start(
            self._exchange(call, target, progress, limit), progress.reached
        )
        response = None
        try:
            await progress.wait(exchange, limit, call.hold)
            response, body = exchange.result()
            value = self._read(call, response, body)
        except Exception as error:  # httpx lets some of ssl's and anyio's through
            if response is None:
                self.connections.unanswered(progress.reached, progress.sent_at)
            changing = progress.sent_at is not None and call.body is not None
            return self._judge(target, error, progress, sent=changing)
        finally:
            progress.over = True
            exchange.cancel()
        replayed = response.headers.get("Idempotency-Replayed") == "true"
        return Answer(value, sent, replayed, response.headers.get("X-Request-Id", ""))

    async def _exchange(
        self, call: Call[Any], target: Target, progress: _Progress, limit: float
    ) -> tuple[httpx.Response, bytes]:
        settings = self._settings
        settings.tls.refresh()
        headers = {**settings.headers, b"Authorization": b"Bearer " + settings.key.text.encode()}
        if call.body is not None:
            headers[b"Content-Type"] = b"application/json"
        if call.key:
            headers[b"Idempotency-Key"] = call.key.encode()
        extensions: dict[str, Any] = {
            "trace": progress.trace,
            "timeout": httpx.Timeout(limit + 1).as_dict(),
        }
        if settings.proxy is None:
            # Whichever node this is, it has to prove the tenant's name.
            extensions["sni_hostname"] = settings.homes[0].url.raw_host.decode()

        async def send(host: str) -> httpx.Response:
            url = target.base.url.copy_with(host=host, path=call.path)
            request = httpx.Request(
                call.method, url, headers=headers, content=call.body, extensions=extensions
            )
            try:
                return await self.connections.pool.handle_async_request(request)
            except asyncio.CancelledError:
                if progress.stream is not None and progress.sent_at is None:
                    await progress.stream.aclose()  # httpcore leaves it open in a handshake
                raise

        if not is_loopback_name(target.base.url.host):
            return await _drain(await send(target.base.url.host))
        try:
            response = await send("127.0.0.1")
        except httpx.ConnectError as error:
            try:
                response = await send("::1")
            except httpx.ConnectError:
                raise error from error.__cause__
        return await _drain(response)

    def _read(self, call: Call[T], response: httpx.Response, body: bytes) -> T:
        if not response.is_success:
            after = _wire.parse_retry_after(response.headers.get("Retry-After", ""))
            refusal = _wire.parse_refusal(response.status_code, body, after)
            if refusal.code:
                self._router.learn(response.headers.get("X-Leader"))
            elif (proxy := self._settings.proxy) and self._settings.homes[0].url.scheme == "http":
                raise ProxyError.of(proxy, refusal.status, after) from refusal  # without a tunnel
            raise refusal
        try:
            value = call.parse({} if response.status_code == 204 else _wire.decode(body))
        except ValueError as error:
            raise _wire.foreign(error) from None
        self._router.learn(response.headers.get("X-Leader"))
        return value

    def _judge(
        self, target: Target, error: Exception, progress: _Progress, *, sent: bool
    ) -> Failure:
        if isinstance(error, RefusalError) and error.code:
            if not (target.hinted and error.code in ("misdirected_request", "tenant_not_found")):
                if error.retryable:
                    self._router.unsettled(target)
                return Failure.refused(error)
            sent = False  # the leader's address belongs to somebody else, who did nothing
        self._router.failed(target)
        if isinstance(error, httpx.ProxyError) and self._settings.proxy is not None:
            status = str(error)[:3]  # that of the answer to CONNECT is nowhere else
            error = ProxyError.of(self._settings.proxy, int(status) if status.isdigit() else 502)
        after = 0.0
        if isinstance(error, RefusalError):
            final, after = not error.retryable, error.retry_after
        elif isinstance(error, ProxyError):
            final, after = _proxy.refuses(error) or error.status < 400, error.retry_after
            sent = sent and not _proxy.refuses_login(error)
        else:
            final = len(self._settings.homes) == 1 and any(map(_hopeless, _chain(error)))
            error = self._explain(target, error, progress)
        return Failure(error, sent, final and not target.hinted, target.hinted, after)

    def _explain(self, target: Target, error: Exception, progress: _Progress) -> Exception:
        """Adds who did not answer, and words to those of httpx's errors that have none."""
        who = target.base.text
        if self._settings.proxy is not None:
            proxy = f"the proxy {_proxy.host_and_port(self._settings.proxy.url)}"
            who = f"{proxy} cannot be reached" if progress.connecting else f"{who} through {proxy}"
        words = next((str(one) for one in _chain(error) if str(one)), type(error).__name__)
        advice = next(filter(None, map(self._settings.tls.advice, _chain(error))), "")
        kind = TimeoutError if isinstance(error, TimeoutError) else ConnectionError
        explained = kind(f"{who}: {words}{advice}")
        explained.__cause__ = error
        return explained


async def _drain(response: httpx.Response) -> tuple[httpx.Response, bytes]:
    body = bytearray()
    try:
        async for chunk in response.aiter_raw():
            body += chunk
            if len(body) > _MAX_REPLY:
                raise _wire.foreign(ValueError(f"longer than {_MAX_REPLY} bytes"))
    finally:
        with contextlib.suppress(OSError):
            await response.aclose()
    return response, bytes(body)


def _chain(error: BaseException) -> Iterator[BaseException]:
    """Yields an error and its causes. httpcore keeps its cause as an argument."""
    for _ in range(8):
        yield error
        wrapped = [one for one in error.args if isinstance(one, BaseException)]
        cause = wrapped[0] if wrapped else error.__cause__
        if cause is None:
            return
        error = cause


def _hopeless(error: BaseException) -> bool:
    """Whether waiting is of no use: an unknown name, a bad certificate, a server without TLS."""
    if isinstance(error, socket.gaierror):
        return error.errno == socket.EAI_NONAME
    if isinstance(error, ssl.SSLError):
        reason = getattr(error, "reason", None)
        return isinstance(error, ssl.SSLCertVerificationError) or reason in _NOT_TLS
    return False
