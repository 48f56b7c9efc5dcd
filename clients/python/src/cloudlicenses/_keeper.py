"""The life of leases: their checkout, heartbeats and return. All of it runs on the worker.

See docs/reference/lease-life.md.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Coroutine, Iterable
from typing import Any, TypeVar

from . import _proxy, _wire
from ._calls import Caller
from ._clock import Alarm, Moment, between, ring
from ._codes import (
    InvalidFieldError,
    LeaseExpiredError,
    LeaseNotFoundError,
    LeaseReleasedError,
    LicenseNotActiveError,
    OverageDeclinedError,
)
from ._crash import program_has_crashed
from ._errors import (
    ClientClosedError,
    LeaseLapsedError,
    LicenseError,
    RefusalError,
    TokenError,
)
from ._held import Checkout, Held, log
from ._leasefile import LeaseFile
from ._lostfiles import LostFiles
from ._queue import Wait
from ._root import ServerTime, nonce
from ._seatleases import SeatLeases
from ._settings import Settings
from ._wire import Answer, Call, Grant

T = TypeVar("T")

# How long the end of a scope, of a client or of the program waits for the server.
FAREWELL = 3.0

GONE = (LeaseExpiredError, LeaseReleasedError, LeaseNotFoundError)
_LEFTOVER_LIMIT = 2.0
_REJECT_LIMIT = 2.0
_LONGEST_BEAT_PAUSE = 15.0
_WAKING = 120.0
# Heartbeats are sent at so many moments of their interval, so that those of many leases gather.
_BEAT_MOMENTS = 64


class Keeper:
    def __init__(self, settings: Settings, caller: Caller) -> None:
        self.held: dict[str, Held] = {}
        self.seats = SeatLeases(settings)
        self.jobs: set[asyncio.Task[Any]] = set()
        self._settings = settings
        self._caller = caller
        self._file = LeaseFile(settings.lease_dir, settings.lease_prefix)
        self._lost = LostFiles(settings.lease_dir, settings.lease_prefix)
        self._swept: set[str] = set()  # the leftovers that the server has answered for
        self._lapsed: set[str] = set()  # while the server may still have them
        self._alarm = Alarm(self._wake)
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

    def in_use(self) -> bool:
        return bool(self.held or self.jobs or self.seats.held)

    async def close(self, *, crashed: bool) -> None:
        self._closing = True
        for checkout in self._pending:
            checkout.stop()
        for held in [*dict.fromkeys(self.held.values()), *self.seats.held]:
            held.crashed |= crashed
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
        held, replayed = self.seats.take(checkout), False
        if held is None:
            try:
                with self._alarm:  # the machine may sleep before the grant arrives
                    held, replayed = await self._from_server(checkout)
            except LicenseError as error:
                if checkout.skipped:
                    error.args = (f"{error}; {checkout.skipped}",)
                raise
        if self._closing:
            self._start_return(held)
            raise ClientClosedError
        checkout.held = held
        held.holders += 1
        if checkout.call.abandoned:
            await self.abandon(checkout)
        return held, replayed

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
            call = _wire.return_call(lease_id, crashed=lease_id in self._lapsed)
            await self._caller.perform(call, self._settings.timeout)

    async def give_back(self, held: Held) -> None:
        await asyncio.shield(self._start_return(held))

    async def leave(self, held: Held, *, crashed: bool) -> None:
        """Ends a lease's scope. If the server is slow, the return goes on in the background."""
        held.crashed |= crashed
        if not isinstance(held.error, RefusalError):  # or the server has ended it
            await asyncio.wait([self._start_return(held)], timeout=FAREWELL)

    async def report_idle(self, held: Held) -> None:
        ring(held.bell)

    async def _from_server(self, checkout: Checkout) -> tuple[Held, bool]:
        began = self._alarm.awake()
        self._pending.add(checkout)
        try:
            await self.recover()
            answer = await self._continue(checkout)
        finally:
            self._pending.discard(checkout)
        answer.value, server_time = await self._verify(checkout.call, answer.value, _REJECT_LIMIT)
        return self._hold(checkout, answer, began, server_time), answer.replayed

    async def _verify(
        self, call: Call[Grant], grant: Grant, patience: float, replaced: str | None = None
    ) -> tuple[Grant, ServerTime | None]:
        """With a root key, raises unless a grant counts. One that does not may still hold seats."""
        if self._settings.root is None:
            return grant, None
        if grant.ended is not None:
            raise grant.ended  # it has no token
        try:
            return self._settings.root.check_grant(
                call, grant, self._settings.fingerprint, replaced
            )
        except TokenError:
            await asyncio.wait([self.spawn(self._reject(grant))], timeout=max(0, patience))
            raise

    async def _reject(self, grant: Grant) -> None:
        with contextlib.suppress(LicenseError):
            await self._caller.perform(_wire.return_call(grant.id, crashed=True), _REJECT_LIMIT)

    async def _continue(self, checkout: Checkout) -> Answer[Grant]:
        """Checks out as the new start of a lost lease, if there is one."""
        # The application's key names one if it is from the error of such a checkout.
        only = _wire.replaced_by(checkout.call.key or "") if checkout.own_key else None
        with self._lost.claim(checkout.kind, only) as lost:
            if lost is None:
                return await self._ask(checkout)
            answer = await (self._ask(checkout) if only else self._restart(checkout, lost.id))
            lost.continued = True
            return answer

    async def _restart(self, checkout: Checkout, lost_id: str) -> Answer[Grant]:
        if lost_id not in self._swept:  # if the server still has it, it is in the way
            with contextlib.suppress(LicenseError):
                end = _wire.return_call(lost_id, crashed=True)
                await self._caller.perform(end, _LEFTOVER_LIMIT)
        call = checkout.call
        ordinary, call.key = call.key, _wire.replacing_key(lost_id, 0)
        try:
            return await self._ask(checkout)
        except (LeaseReleasedError, InvalidFieldError):  # a server or agent of 1.1.0
            call.key, call.unknown = ordinary, False
            return await self._ask(checkout)

    async def _ask(self, checkout: Checkout) -> Answer[Grant]:
        call, settings = checkout.call, self._settings
        if not checkout.wait_seconds or call.abandoned:
            return await self._caller.perform(call, settings.timeout)
        wait = checkout.wait = Wait(
            call, checkout.wait_seconds, checkout.tell, self._caller, settings.attempt_timeout
        )
        return await wait.run()

    def _hold(
        self,
        checkout: Checkout,
        answer: Answer[Grant],
        began: float,
        server_time: ServerTime | None,
    ) -> Held:
        grant = answer.value
        known = self.held.get(grant.id)
        if known is not None and known.active and known.returning is None and not grant.ended:
            return known
        held = Held(checkout, grant, answer.sent)
        if grant.ended is not None:
            self._lose(held, grant.ended)
            return held
        held.server_time = server_time
        held.extended_awake = self._alarm.awake_at(held.extended, began)
        self.held[grant.id] = held
        self._file.add(grant.id, held.kind)
        # The age of a replayed grant is unknown.
        pause = 0 if answer.replayed else self._until_beat(held)
        held.beating = asyncio.ensure_future(self._beat(held, pause))
        return held

    def _until_beat(self, held: Held) -> float:
        interval = held.grant.interval
        if self._settings.root is not None:
            interval = min(interval, held.grant.ttl / 2)  # it is not signed
        pause = between(0.8 * interval, interval) - held.extended.age()
        return max(0, pause - (time.monotonic() - self._born + pause) % (interval / _BEAT_MOMENTS))

    def _left(self, held: Held) -> float:
        """Returns the seconds until a lease lapses."""
        awake = self._alarm.awake() - held.extended_awake
        # Not a new reading: a computation may take the GIL just here, and the alarm wouldn't know.
        now = self._alarm.looked
        life = held.grant.ttl + (0 if held.refused else self._settings.grace_period)
        left = life - now.since(held.extended)
        if self._alarm.woke is not None:
            left = max(left, _WAKING - now.since(self._alarm.woke))
        return min(life - awake, left)

    def _wake(self, gap: float) -> None:
        """Ends the heartbeats' pauses, and their requests if the gap has outlasted an attempt.

        A native call that holds the GIL makes a gap too, and a program may make one after another.
        """
        for held in dict.fromkeys(self.held.values()):
            ring(held.bell)
            if gap > self._settings.attempt_timeout and held.active and held.beating is not None:
                held.beating.cancel()
                held.beating = asyncio.ensure_future(self._beat(held, 0))

    async def _beat(self, held: Held, pause: float) -> None:
        """Keeps a lease alive until it is lost, or this task is canceled."""
        failure: Exception | None = held.refusal
        with self._alarm:
            while held.active:
                if pause > 0:
                    await asyncio.wait([held.bell], timeout=pause)
                held.bell = asyncio.get_running_loop().create_future()
                if (left := self._left(held)) <= 0:
                    why = f": {failure}" if failure else ""
                    lapse = LeaseLapsedError(f"no heartbeat came through in time{why}")
                    lapse.__cause__ = failure
                    self._lapse(held, lapse)
                    return
                try:
                    pause = await self._extend(held, min(left, self._settings.timeout))
                    failure = None
                except Exception as error:  # whatever it is, the lease must not go unwatched
                    log.info("no heartbeat for %s: %s", held.grant.id, error)
                    if failure is None or self._left(held) > 0:
                        failure = error
                    if isinstance(error, LicenseError):
                        _note_refusal(held, error)
                    pause = self._until_retry(held, error)

    def _confirm(self, held: Held, sent: Moment, began: float) -> None:
        held.extended, held.extended_awake = sent, self._alarm.awake_at(sent, began)
        held.refusal, held.refused = None, False

    def _until_retry(self, held: Held, failure: Exception) -> float:
        interval, left = held.grant.interval, self._left(held)
        if _proxy.refuses_login(failure.__cause__):
            return min(between(0.8 * interval, interval), left + 0.01)
        if isinstance(failure, LicenseNotActiveError):
            return min(interval / 4, left + 0.01)
        most = min(interval / 2, _LONGEST_BEAT_PAUSE)
        pause = max(between(most / 2, most), _retry_after(failure))
        return min(pause, left / 2 if left > 0.2 else left)

    async def _extend(self, held: Held, limit: float) -> float:
        """Takes one step to keep a lease, and returns the pause before the next."""
        if held.renewal is not None:
            return await self._renew(held, held.renewal, limit)
        grant, root, began = held.grant, self._settings.root, self._alarm.awake()
        with_token = grant.token is not None
        call = _wire.heartbeat_call(grant.id, nonce(root), token=with_token, idle=held.idle)
        try:
            answer = await self._caller.perform(call, limit)
        except GONE as error:
            self._gone(held, error)
            return 0
        beat = answer.value
        if root is None:
            grant = grant.attributed(beat.attributes)
        else:
            known = held.server_time
            assert known is not None
            grant, held.server_time = root.check_beat(call.request(), beat.token, grant, known)
        held.grant = grant._replace(
            expires_at=beat.expires_at, token=beat.token or grant.token, end=beat.end
        )
        self._confirm(held, answer.sent, began)
        return self._until_beat(held)

    def _gone(self, held: Held, error: RefusalError) -> None:
        if isinstance(error, LeaseReleasedError):
            self._lose(held, error)
        else:
            self._replace(held, regain=True)

    def _replace(self, held: Held, *, regain: bool) -> None:
        more = nonce(self._settings.root) | ({"regain": True} if regain else {})
        held.renewal = _wire.renewal_call(held.request, held.grant, more, waited=held.waited)
        held.renewal_asked = Moment.now(), self._alarm.awake()

    def _may_buy(self, declined: Call[Grant]) -> bool:
        """Whether a paid checkout follows a replacement that has got overage_declined."""
        request = declined.request()
        allowed = request.get("allow_overage") is not False
        return self._settings.grace_period > 0 and allowed and "regain" in request

    async def _renew(self, held: Held, call: Call[Grant], limit: float) -> float:
        try:
            answer = await self._caller.perform(call, limit)
        except RefusalError as error:
            if not _is_refusal(error):
                raise
            if isinstance(error, OverageDeclinedError) and self._may_buy(call):
                self._replace(held, regain=False)
            else:
                if not isinstance(error, LeaseReleasedError):
                    self._lost.add(held.grant.id, held.kind)
                self._lose(held, error)
            return 0
        if answer.value.ended is not None:
            self._gone(held, answer.value.ended)
            return 0
        if not await self._adopt(held, call, answer):
            return 0
        return 0 if answer.replayed or held.idle else self._until_beat(held)

    async def _adopt(self, held: Held, call: Call[Grant], answer: Answer[Grant]) -> bool:
        """Goes on under a new grant, or loses the lease if that does not count."""
        try:
            grant, held.server_time = await self._verify(
                call, answer.value, self._left(held), held.grant.token
            )
        except TokenError as error:
            self._lose(held, error)
            return False
        old, new = held.grant.id, grant.id
        log.info("%s had expired, and goes on as %s", old, new)
        held.grant, held.renewal = grant, None
        self._confirm(held, *held.renewal_asked)  # when its nonce was made
        held.ids.append(new)
        self.held[new] = held
        self._file.add(new, held.kind)
        if old != new:
            self._file.remove(old)
        return True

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
        if held.borrowed:
            held.returned = True
            return
        if held.renewal is not None and held.beating is not None:
            await asyncio.wait([held.beating])  # as it ends, it notes whether the checkout was sent
        if held.renewal is None or await self._settle_renewal(held, held.renewal):
            # If no caller has got it, the next checkout is to continue its use.
            crashed = held.holders == 0 or held.crashed or program_has_crashed()
            lapsed = isinstance(held.error, LeaseLapsedError)
            call = _wire.return_call(held.grant.id, crashed=crashed or lapsed)
            try:
                await self._caller.perform(call, self._settings.timeout)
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
            if not _is_refusal(error):
                raise
            return False
        return answer.value.ended is None and await self._adopt(held, call, answer)

    def _lapse(self, held: Held, error: LeaseLapsedError) -> None:
        lease_id = held.grant.id
        self._lost.add(lease_id, held.kind)
        self._lapsed.add(lease_id)
        asyncio.get_running_loop().call_later(held.grant.ttl + 60, self._lapsed.discard, lease_id)
        self._lose(held, error)

    def _lose(self, held: Held, error: LicenseError) -> None:
        self._forget(held)
        held.lose(error)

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
        paths = self._file.listing()
        for leftover in self._file.leftovers(paths):
            with contextlib.closing(leftover), contextlib.suppress(LicenseError, OSError):
                leases = leftover.leases()
                for lease_id, kind in leases.items():
                    self._lost.add(lease_id, kind)
                leftover.drop_kinds(leases)
                if await self._end_leftover(leases, deadline):
                    self._swept.update(leases)
                    leftover.discard()
        # Another process may have swept one of those files meanwhile.
        self._lost.learn(self._file.listing() if any(map(self._file.is_own, paths)) else paths)

    async def _end_leftover(self, leases: Iterable[str], deadline: float) -> bool:
        """Returns the leases of a crashed process, and says whether they need no other try."""
        calls = [_wire.return_call(lease_id, crashed=True) for lease_id in leases]
        for start in range(0, len(calls), _wire.MAX_BATCH):
            batch = _wire.batch_call(calls[start : start + _wire.MAX_BATCH])
            try:
                answer = await self._caller.perform(batch, deadline - time.monotonic())
            except RefusalError as error:
                return bool(error.code) and not error.retryable
            if any(result.get("retryable") for result in answer.value):
                return False
        return True


def _is_refusal(error: RefusalError) -> bool:
    """Whether the server has said no, as opposed to having failed or not being reached."""
    passing = error.retryable or error.status == 429
    return 400 <= error.status < 500 and bool(error.code) and not passing


def _retry_after(failure: Exception) -> float:
    cause = failure if isinstance(failure, RefusalError) else failure.__cause__
    return cause.retry_after if isinstance(cause, (RefusalError, _proxy.ProxyError)) else 0


def _note_refusal(held: Held, error: LicenseError) -> None:
    held.refused |= isinstance(error, RefusalError) and _is_refusal(error)
    if held.refused or isinstance(error, TokenError) or _proxy.refuses_login(error.__cause__):
        held.refusal = held.refusal or error
