"""A checkout and its lease, as the worker knows them."""

from __future__ import annotations

import asyncio
import logging
import os
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass

from ._clock import Moment
from ._errors import LeaseLapsedError, LicenseError
from ._queue import Wait
from ._root import ServerTime
from ._wire import Call, Grant, Ticket

log = logging.getLogger("cloudlicenses")


class Held:
    """A lease as the worker knows it. Other threads only read it, and set ``idle``."""

    def __init__(
        self, checkout: Checkout, grant: Grant, extended: Moment, *, borrowed: bool = False
    ) -> None:
        self.borrowed = borrowed  # a borrowed seat serves it
        self.skipped = checkout.skipped
        self.pid = os.getpid()
        self.request = checkout.call.body
        self.kind = checkout.kind
        self.waited = checkout.wait_seconds > 0
        self.grant = grant  # replaced as a whole
        self.ids = [grant.id]  # all that it has had
        self.extended = extended  # no later than when the server last extended it
        self.extended_awake = 0.0  # the same moment, by Alarm.awake
        self.refusal: LicenseError | None = None  # the first since then
        self.refused = False  # by the server since then, which ends the grace period
        self.server_time: ServerTime | None = None  # if its replies are verified
        self.holders = 0
        self.idle = False
        self.bell = asyncio.get_running_loop().create_future()  # rung for a heartbeat at once
        self.error: LicenseError | None = None
        self.crashed = False  # an error has left its block, or that of its client
        self.returned = False
        self.active = True
        self.ended: Future[LicenseError | None] = Future()
        self.beating: asyncio.Task[None] | None = None
        self.returning: asyncio.Task[None] | None = None
        self.renewal: Call[Grant] | None = None  # a new checkout without a definite answer yet
        self.renewal_asked = extended, self.extended_awake

    def lose(self, error: LicenseError) -> None:
        first, self.error = self.error is None, self.error or error
        self.end()
        if first:
            log.warning("%s is lost: %s", self.grant.id, error)

    def end(self) -> None:
        self.active = False
        if not self.ended.done():
            self.ended.set_result(self.error)

    def forked(self) -> None:
        """Ends it in a child, without the parent's callbacks and locks."""
        if self.active:
            self.error = LeaseLapsedError("the lease has stayed with the parent of this process")
        self.ended = Future()
        self.end()


@dataclass(eq=False)
class Checkout:
    call: Call[Grant]
    own_key: bool  # the application chose it, and may ask again with it
    wait_seconds: float = 0
    no_borrowed: bool = False
    kind: str = ""  # of the lost leases that it may continue
    skipped: str = ""  # why the product's borrowed seat does not serve it
    tell: Callable[[Ticket], object] = lambda _: None
    wait: Wait | None = None
    held: Held | None = None

    def stop(self) -> None:
        self.call.abandoned = True
        if self.wait is not None:
            self.wait.stop()
