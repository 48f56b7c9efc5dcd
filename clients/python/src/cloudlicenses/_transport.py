"""One attempt at one node."""

from __future__ import annotations

import asyncio
import contextlib
import socket
import ssl
from collections.abc import Iterator
from typing import Any, TypeVar

import httpx

from . import _wire
from ._clock import Moment
from ._errors import RefusalError
from ._route import Router, Target, is_loopback_name
from ._settings import Settings
from ._wire import Answer, Call, Failure

T = TypeVar("T")

# A healthy leader answers within milliseconds, and the server's URL can take over.
PATIENCE = 1.0

_CONNECT_TIMEOUT = 3.0
# Less than the server's 120 s, so that no connection is reused while the server closes it.
_IDLE_TIMEOUT = 90.0
# The largest reply, to 1,000 checkouts with tokens, has about 1 MiB.
_MAX_REPLY = 16 << 20
_NOT_TLS = ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE", "UNKNOWN_PROTOCOL")


class _Progress:
    """Knows whether a request may have left this machine."""

    def __init__(self) -> None:
        self.sent = False
        self.over = False

    async def trace(self, event: str, info: dict[str, Any]) -> None:
        if event.endswith("send_request_headers.started") and info["request"].method != b"CONNECT":
            if self.over:
                raise TimeoutError  # it has been reported as not sent
            self.sent = True


class Transport:
    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._router = Router(settings.homes, follow=settings.proxy is None)
        # Below httpx's client, so there are no redirects, cookies or credentials from .netrc.
        self._http = httpx.AsyncHTTPTransport(
            verify=settings.tls.context,
            proxy=settings.proxy,
            limits=httpx.Limits(max_keepalive_connections=16, keepalive_expiry=_IDLE_TIMEOUT),
        )

    async def close(self) -> None:
        await self._http.aclose()

    async def attempt(self, call: Call[T], limit: float) -> Answer[T] | Failure:
        """Sends a call once, and waits for at most ``limit`` seconds."""
        target = self._router.pick(write=call.method != "GET")
        patience = call.hold + PATIENCE
        longest = max(self._settings.attempt_timeout, patience if call.hold else 0)
        limit = min(limit, longest, patience if target.hinted else limit)
        progress, sent = _Progress(), Moment.now()
        # httpx's timeouts are for each read, so a reply that trickles would never meet them.
        exchange = asyncio.ensure_future(self._exchange(call, target, progress, limit))
        exchange.add_done_callback(lambda task: task.cancelled() or task.exception())
        try:
            await asyncio.wait([exchange], timeout=limit)
            if not exchange.done():
                raise TimeoutError(f"no answer within {limit:.2g} s")
            response, body = exchange.result()
            value = self._read(call, response, body)
        except Exception as error:  # httpx lets some of ssl's and anyio's through
            return self._judge(target, error, sent=progress.sent and call.body is not None)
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
        headers = dict(settings.headers)
        if call.body is not None:
            headers[b"Content-Type"] = b"application/json"
        if call.key:
            headers[b"Idempotency-Key"] = call.key.encode()
        extensions: dict[str, Any] = {
            "trace": progress.trace,
            "timeout": httpx.Timeout(limit + 1, connect=_CONNECT_TIMEOUT).as_dict(),
        }
        if settings.proxy is None:
            # Whichever node this is, it has to prove the tenant's name.
            extensions["sni_hostname"] = settings.homes[0].url.raw_host.decode()

        async def send(host: str) -> httpx.Response:
            url = target.base.url.copy_with(host=host, path=call.path)
            return await self._http.handle_async_request(
                httpx.Request(
                    call.method, url, headers=headers, content=call.body, extensions=extensions
                )
            )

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
            raise refusal
        try:
            value = call.parse({} if response.status_code == 204 else _wire.decode(body))
        except ValueError as error:
            raise _wire.foreign(error) from None
        self._router.learn(response.headers.get("X-Leader"))
        return value

    def _judge(self, target: Target, error: Exception, *, sent: bool) -> Failure:
        if isinstance(error, RefusalError) and error.code:
            if not (target.hinted and error.code in ("misdirected_request", "tenant_not_found")):
                if error.retryable:
                    self._router.unsettled(target)
                return Failure.refused(error)
            sent = False  # the leader's address belongs to somebody else, who did nothing
        self._router.failed(target)
        if isinstance(error, RefusalError):
            final = not error.retryable
        else:
            final = len(self._settings.homes) == 1 and any(map(_hopeless, _chain(error)))
            error = _explain(target, error)
        return Failure(error, sent, final=final and not target.hinted, at_once=target.hinted)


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


def _explain(target: Target, error: Exception) -> Exception:
    """Adds the address, and words to those of httpx's errors that have none."""
    words = [str(one) for one in _chain(error) if str(one)]
    kind = TimeoutError if isinstance(error, TimeoutError) else ConnectionError
    explained = kind(f"{target.base.text}: {words[0] if words else type(error).__name__}")
    explained.__cause__ = error
    return explained
