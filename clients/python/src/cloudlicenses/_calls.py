"""Calls from their first attempt to a definite answer, and their gathering into batches."""

from __future__ import annotations

import asyncio
import copy
import math
import time
from collections import deque
from dataclasses import dataclass, field
from typing import Any, TypeVar

from . import _proxy, _wire
from ._clock import between
from ._config import ApiKey
from ._errors import RefusalError, UnfinishedError
from ._transport import PATIENCE, Transport
from ._wire import Answer, Call, Failure

T = TypeVar("T")

FIRST_PAUSE = 0.05
LONGEST_PAUSE = 2.0
_BATCH_BYTES = 512 << 10  # servers take a megabyte
# A call is retried by itself, unless so many requests are on their way: the heartbeats of ten
# thousand leases must not open a connection each after one failure.
_CROWD = 16
_MOST_REQUESTS = 64


def unfinished(call: Call[Any], attempts: int, cause: Exception | None) -> UnfinishedError:
    error = UnfinishedError(
        f"license server: {'outcome unknown' if call.unknown else 'not done'} after "
        f"{attempts} attempt{'' if attempts == 1 else 's'}: {cause or 'the time ran out'}",
        unknown=call.unknown,
        idempotency_key=call.key,
        attempts=attempts,
    )
    error.__cause__ = cause
    return error


@dataclass(eq=False)
class _Waiter:
    call: Call[Any]
    deadline: float
    outcome: asyncio.Future[Answer[Any] | Failure | None]  # None: it was never sent
    departed: bool = False
    timer: asyncio.TimerHandle = field(init=False)

    def __post_init__(self) -> None:
        # A little late, so that a batch with the same deadline can say what became of it.
        delay = self.deadline - time.monotonic() + 0.1
        self.timer = self.outcome.get_loop().call_later(delay, self.expire)

    def settle(self, outcome: Answer[Any] | Failure | None) -> None:
        if not self.outcome.done():
            self.outcome.set_result(outcome)

    def expire(self) -> None:
        late = Failure(TimeoutError("no answer in time"), unknown=self.call.body is not None)
        self.settle(late if self.departed else None)

    def wanted(self) -> bool:
        if self.call.abandoned or self.deadline <= time.monotonic():
            self.settle(None)
        return not self.outcome.done()


class Caller:
    """Sends a lone call at once. Those that come while it is on its way are the next request."""

    def __init__(self, transport: Transport, key: ApiKey, *, separate: bool) -> None:
        self._key = key
        self._transport = transport
        self._separate = separate
        self._singles: deque[_Waiter] = deque()
        self._gathering: deque[_Waiter] = deque()
        self._gatherer: asyncio.Task[None] | None = None
        self._flights: set[asyncio.Task[None]] = set()

    async def perform(self, call: Call[T], seconds: float) -> Answer[T]:
        """Returns the answer, or raises a RefusalError or an UnfinishedError."""
        deadline = time.monotonic() + seconds
        attempts, pause = 0, FIRST_PAUSE
        error: Exception | None = None
        while (outcome := await self._attempt(call, deadline, again=attempts > 0)) is not None:
            if isinstance(outcome, Answer):
                return outcome
            attempts += 1
            call.unknown |= outcome.unknown
            left = deadline - time.monotonic()
            # An attempt that the deadline cut short says less than the one before it.
            if error is None or left > 0 or not isinstance(outcome.error, TimeoutError):
                error = outcome.error
            if outcome.at_once:
                continue
            refusal = outcome.error if isinstance(outcome.error, RefusalError) else None
            after = outcome.after
            if outcome.final or after > max(left, 0):
                if refusal and (not call.unknown or (outcome.final and refusal.code)):
                    raise copy.copy(refusal)  # the callers of a batch share one
                break
            if call.abandoned:
                break
            # A last attempt without the time to be answered would only leave the outcome unknown.
            left -= after
            wait = min(between(pause / 2, pause), left / 2) if left > 4 * FIRST_PAUSE else left
            await asyncio.sleep(after + wait)
            pause = min(2 * pause, LONGEST_PAUSE)
        raise unfinished(call, attempts, error)

    async def attempt_apart(self, call: Call[T]) -> Answer[T] | Failure:
        """Sends a call that the server holds, once. It takes no other call's turn."""
        return await self._send(call, math.inf)

    async def _send(self, call: Call[T], limit: float) -> Answer[T] | Failure:
        key = self._key.text
        return self._with_new_key(await self._transport.attempt(call, limit), key)

    def _with_new_key(self, outcome: Answer[T] | Failure, used: str) -> Answer[T] | Failure:
        """Has a call repeated if its key was refused, and there is another one."""
        if isinstance(outcome, Failure) and self._key.replaced(used, outcome.error):
            return outcome._replace(final=False, at_once=True)
        return outcome

    async def _attempt(
        self, call: Call[T], deadline: float, *, again: bool
    ) -> Answer[T] | Failure | None:
        loop = asyncio.get_running_loop()
        waiter = _Waiter(call, deadline, loop.create_future())
        if self._separate or call.alone or (again and len(self._flights) < _CROWD):
            self._singles.append(waiter)
            self._launch_singles()
        else:
            self._gathering.append(waiter)
            self._gatherer = self._gatherer or loop.create_task(self._gather())
        try:
            return await waiter.outcome
        except asyncio.CancelledError:
            call.unknown |= waiter.departed
            raise
        finally:
            waiter.timer.cancel()

    def _launch_singles(self) -> None:
        while self._singles and len(self._flights) < _MOST_REQUESTS:
            if (waiter := self._singles.popleft()).wanted():
                self._launch([waiter])

    async def _gather(self) -> None:
        while self._gathering and not self._separate:
            group: list[_Waiter] = []
            size = 0
            while self._gathering and len(group) < _wire.MAX_BATCH and size < _BATCH_BYTES:
                if (waiter := self._gathering.popleft()).wanted():
                    group.append(waiter)
                    size += len(waiter.call.body or b"")
            if group:
                await asyncio.wait([self._launch(group)], timeout=PATIENCE)
        self._singles.extend(self._gathering)
        self._gathering.clear()
        self._gatherer = None
        self._launch_singles()

    def _launch(self, group: list[_Waiter]) -> asyncio.Task[None]:
        for waiter in group:
            waiter.departed = True
        flight = asyncio.ensure_future(self._fly(group))
        self._flights.add(flight)
        flight.add_done_callback(self._landed)
        if len(group) == 1:  # its request ends at the deadline, and knows whether it was sent
            group[0].timer.cancel()
            flight.add_done_callback(lambda _: group[0].expire())
        return flight

    def _landed(self, flight: asyncio.Task[None]) -> None:
        self._flights.discard(flight)
        self._launch_singles()

    async def _fly(self, group: list[_Waiter]) -> None:
        limit = max(waiter.deadline for waiter in group) - time.monotonic()
        if len(group) == 1:
            group[0].settle(await self._send(group[0].call, limit))
            return
        batch = _wire.batch_call([waiter.call for waiter in group])
        key = self._key.text
        outcome = await self._send(batch, limit)
        if isinstance(outcome, Answer):
            for waiter, result in zip(group, outcome.value):
                own = _wire.parse_result(waiter.call, result, outcome)
                waiter.settle(self._with_new_key(own, key))
            return
        if _proxy.refuses(outcome.error) and not outcome.unknown:
            for waiter in group:
                waiter.settle(outcome)  # or each would send the same password again
            return
        if isinstance(outcome.error, RefusalError) and outcome.error.code == "missing_scope":
            self._separate = True  # some keys may return leases, but use no batches
        for waiter in group:
            # What is final for a batch need not be for its calls: each asks for itself.
            waiter.call.alone |= outcome.final
            at_once = outcome.at_once or (outcome.final and not outcome.after)
            waiter.settle(outcome._replace(final=False, at_once=at_once))
