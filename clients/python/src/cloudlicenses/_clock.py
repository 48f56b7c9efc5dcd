"""Time as a lease sees it: it goes on while the machine is asleep."""

from __future__ import annotations

import asyncio
import random
import time
from collections.abc import Callable
from typing import NamedTuple

_LOOK_EVERY = 1.0
# Two looks at the clocks that are further apart than this had a sleep between them.
_SLEEP_GAP = 3.0

# Not the module's shared generator: applications seed that one and expect its sequence.
_random = random.SystemRandom()


def wall() -> float:
    """Returns the wall clock's time. Tests replace this function."""
    return time.time()


def between(least: float, most: float) -> float:
    """Returns a random pause, so that those who failed together do not retry together."""
    return _random.uniform(least, most)


class Moment(NamedTuple):
    """A reading of two clocks. The monotonic one may stop in sleep, the other may be set back."""

    monotonic: float
    wall: float

    @classmethod
    def now(cls) -> Moment:
        return cls(time.monotonic(), wall())

    def age(self) -> float:
        return Moment.now().since(self)

    def since(self, earlier: Moment) -> float:
        return max(self.monotonic - earlier.monotonic, self.wall - earlier.wall)


class Alarm:
    """Tells when the machine has slept or the process was stopped, and counts the time awake."""

    def __init__(self, on_waking: Callable[[float], None]) -> None:
        self.woke: Moment | None = None
        self._on_waking = on_waking
        self._awake = 0.0
        self.looked = Moment.now()
        self._users = 0
        self._timer: asyncio.TimerHandle | None = None

    def __enter__(self) -> None:
        # A client without leases needs no timer.
        self._users += 1
        if self._timer is None:
            self.looked = Moment.now()
            self._tick()

    def __exit__(self, *_: object) -> None:
        self._users -= 1

    def awake(self) -> float:
        """Looks at the clocks, and returns the seconds on one that stops in every sleep."""
        now = Moment.now()
        gap, self.looked = now.since(self.looked), now
        if gap > _SLEEP_GAP:
            self._on_waking(gap)
            gap, self.woke = _LOOK_EVERY, now
        self._awake += gap
        return self._awake

    def awake_at(self, moment: Moment, earliest: float) -> float:
        """Returns what ``awake`` was at least at a moment, given its value at an earlier one."""
        return max(earliest, self.awake() - (time.monotonic() - moment.monotonic))

    def _tick(self) -> None:
        self.awake()
        loop = asyncio.get_running_loop()
        self._timer = loop.call_later(_LOOK_EVERY, self._tick) if self._users else None


def ring(future: asyncio.Future[None]) -> None:
    if not future.done():
        future.set_result(None)
