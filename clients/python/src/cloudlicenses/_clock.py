"""Time as a lease sees it: it goes on while the machine is asleep."""

from __future__ import annotations

import asyncio
import random
import time
from typing import NamedTuple

_LOOK_EVERY = 0.5
# Two looks at the clocks that are further apart than this had a sleep between them.
_SLEEP_GAP = 2.0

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
        return max(time.monotonic() - self.monotonic, wall() - self.wall)


class Alarm:
    """Lets tasks rest, and wakes them all when the machine has slept or the process was stopped."""

    def __init__(self) -> None:
        self._wakings = 0
        self._looked = Moment.now()
        self._resting: set[asyncio.Future[None]] = set()
        self._users = 0
        self._timer: asyncio.TimerHandle | None = None

    def __enter__(self) -> None:
        # A client without leases needs no timer.
        self._users += 1
        if self._timer is None:
            self._looked = Moment.now()
            self._tick()

    def __exit__(self, *_: object) -> None:
        self._users -= 1

    def wakings(self) -> int:
        """Returns how many sleeps there have been."""
        slept, self._looked = self._looked.age() > _SLEEP_GAP, Moment.now()
        if slept:
            self._wakings += 1
            for future in self._resting:
                ring(future)
        return self._wakings

    async def rest(self, seconds: float, wakings: int, bell: asyncio.Future[None]) -> None:
        """Waits for so long, for the bell, or for more sleeps than ``wakings``."""
        if self.wakings() != wakings:
            return
        timer = asyncio.get_running_loop().call_later(seconds, ring, bell)
        self._resting.add(bell)
        try:
            await bell
        finally:
            self._resting.discard(bell)
            timer.cancel()

    def _tick(self) -> None:
        self.wakings()
        loop = asyncio.get_running_loop()
        self._timer = loop.call_later(_LOOK_EVERY, self._tick) if self._users else None


def ring(future: asyncio.Future[None]) -> None:
    if not future.done():
        future.set_result(None)
