"""Sleep and refusals, with the keeper and its retries on a virtual clock."""

import asyncio
import os
import selectors
import sys
import time

import pytest

import cloudlicenses as cl
from cloudlicenses import _clock, _wire
from cloudlicenses._calls import Caller
from cloudlicenses._held import Checkout
from cloudlicenses._keeper import Keeper

TTL = 300
HOUR = 3600
NIGHT = 8 * HOUR


class Laptop(selectors.SelectSelector):
    """The clocks, which jump to the loop's next timer, and the transport."""

    def __init__(self, stopped):
        super().__init__()
        self.stopped = stopped  # as by SIGSTOP, so that the monotonic clock goes on
        self.now = self.ahead = 0.0
        self.network = "up"  # or "down", "hanging", or the code of a refusal
        self.expired = False
        self.sent = []
        self.replacements = []  # (when, call)
        self.problems = []  # the answers to the next of those
        self.loop = asyncio.SelectorEventLoop(self)

    def select(self, timeout):
        self.now += timeout + 1e-6
        return []

    def check_out(self, grace):
        client = cl.LicenseClient(
            "http://a.localhost", "k", grace_period=grace, lease_dir=os.devnull
        )
        settings = client._session.settings
        keeper = Keeper(settings, Caller(self, settings.key, separate=False))
        checkout = Checkout(_wire.checkout_call(b'{"product_id":"cad"}', "key"), own_key=False)
        return cl.Lease(client._session, *self.loop.run_until_complete(keeper.checkout(checkout)))

    def work(self, seconds):
        self.loop.run_until_complete(asyncio.sleep(seconds))

    def sleep(self, seconds):
        if self.stopped:
            self.now += seconds
        else:
            self.ahead += seconds

    async def attempt(self, call, limit):
        network, sent = self.network, _clock.Moment.now()
        self.sent.append(sent)
        await asyncio.sleep(min(limit, 7 if network == "hanging" else 0.1))
        if network in ("down", "hanging"):
            return _wire.Failure(OSError(network), final=network == "down")
        if (call.key or "").startswith("replaces:"):
            self.replacements.append((sent.wall, call))
            if self.problems:
                return _wire.Failure.refused(self.problems.pop(0))
        if network != "up" or (self.expired and not call.key):
            code = "lease_expired" if network == "up" else network
            return _wire.Failure.refused(_wire.parse_problem(410, {"code": code}))
        self.expired = False
        reply = {"lease_id": f"lease-{len(self.sent)}", "heartbeat_seconds": 100}
        reply.update(issued_at="2030-01-01T00:00:00Z", expires_at="2030-01-01T00:05:00Z")
        return _wire.Answer(call.parse(reply), sent, False, "")


@pytest.fixture(params=["suspended", "stopped"])
def laptop(request, monkeypatch):
    laptop = Laptop(request.param == "stopped")
    monkeypatch.setattr(time, "monotonic", lambda: laptop.now)
    monkeypatch.setattr(_clock, "wall", lambda: laptop.now + laptop.ahead)
    monkeypatch.setattr(_clock, "_LOOK_EVERY", 1.0)
    yield laptop
    for task in asyncio.all_tasks(laptop.loop):
        task.cancel()
    laptop.work(1)
    laptop.loop.close()


def lapses_after(laptop, lease, seconds):
    laptop.work(seconds - 2)
    assert lease.active
    laptop.work(4)
    assert isinstance(lease.error, cl.LeaseLapsedError)


@pytest.mark.parametrize("network", ["down", "hanging", "ip_not_allowed"])
@pytest.mark.parametrize("late", [0, 12, 100])
@pytest.mark.parametrize("grace", [0, HOUR])
def test_the_network_may_be_late_each_morning(laptop, network, late, grace):
    lease = laptop.check_out(grace)
    for _ in range(3):
        old, laptop.network, laptop.expired = lease.id, network, True
        laptop.sleep(NIGHT)
        laptop.work(late)
        laptop.network = "up"
        laptop.work(200)
        assert (lease.active, lease.id != old) == (True, True)


@pytest.mark.parametrize("network", ["down", "hanging"])
@pytest.mark.parametrize(
    ("grace", "asleep", "left"),
    [(HOUR, NIGHT, 120), (30, NIGHT, 120), (0, NIGHT, 120), (HOUR, HOUR, TTL)],
)
def test_the_network_never_returns(laptop, network, grace, asleep, left):
    lease, laptop.network = laptop.check_out(grace), network
    laptop.sleep(asleep)
    lapses_after(laptop, lease, left)


@pytest.mark.parametrize("set_back", [0, NIGHT])
def test_repeated_sleeps_give_no_more_time_awake(laptop, set_back):
    lease, laptop.network = laptop.check_out(330), "down"
    for _ in range(11):  # minutes, of the ten and a half that it has
        assert lease.active
        laptop.sleep(NIGHT)
        laptop.work(30)
        laptop.ahead -= set_back
        laptop.work(30)
    assert lease.lost


def sleep_in_a_heartbeat(laptop):
    while len(laptop.sent) < 2 and laptop.now < TTL:
        laptop.work(0.05)
    laptop.sleep(NIGHT)


def test_a_request_from_before_the_sleep_is_not_waited_for(laptop):
    lease, laptop.network = laptop.check_out(0), "hanging"
    sleep_in_a_heartbeat(laptop)
    laptop.network = "up"
    laptop.work(1.1)
    assert len(laptop.sent) == 3
    laptop.work(TTL)
    assert lease.active


def test_native_calls_that_hold_the_gil_cut_no_heartbeat_short(laptop):
    lease = laptop.check_out(0)
    for _ in range(2 * TTL):
        laptop.now += 3.5
        laptop.work(0.01)
    assert lease.active


def test_a_short_sleep_ends_the_pause(laptop):
    laptop.check_out(0)
    laptop.sleep(4)
    laptop.work(1.1)
    assert len(laptop.sent) == 2


def test_its_reply_confirms_only_from_when_it_was_sent(laptop):
    lease = laptop.check_out(HOUR)
    sleep_in_a_heartbeat(laptop)
    laptop.network = "down"
    lapses_after(laptop, lease, 120)


def test_a_refusal_ends_the_grace_period_though_an_outage_follows(laptop):
    lease, laptop.network = laptop.check_out(HOUR), "license_not_active"
    laptop.work(150)
    assert round(laptop.sent[2].wall - laptop.sent[1].wall) == 25
    laptop.network = "down"
    lapses_after(laptop, lease, 150)
    assert isinstance(lease.refusal, cl.LicenseNotActiveError)


def test_replacements_that_have_all_ended_keep_no_lease(laptop, monkeypatch):
    lease, laptop.expired = laptop.check_out(10), True
    ended = lease._held.grant._replace(ended=cl.LeaseExpiredError())
    monkeypatch.setattr(_wire, "parse_grant", lambda _: ended)
    laptop.sleep(NIGHT)
    lapses_after(laptop, lease, 120)


def test_a_computation_may_take_the_gil_just_after_a_look_at_the_clocks(laptop, monkeypatch):
    def awake(alarm, look=_clock.Alarm.awake):
        seconds = look(alarm)
        if sys._getframe(1).f_code.co_name == "_left" and not laptop.replacements:
            laptop.now += 0 if laptop.expired else TTL + 10
            laptop.expired = True
        return seconds

    lease = laptop.check_out(0)
    monkeypatch.setattr(_clock.Alarm, "awake", awake)
    laptop.work(2 * TTL)
    assert (lease.active, len(laptop.replacements)) == (True, 1)


@pytest.mark.parametrize(("status", "code"), [(429, "rate_limited"), (500, "internal")])
@pytest.mark.parametrize("asked", [60, HOUR])
def test_a_replacement_waits_as_asked_for_up_to_half_its_time(laptop, status, code, asked):
    lease, laptop.expired = laptop.check_out(0), True
    laptop.problems = [_wire.parse_problem(status, {"code": code}, after=asked)]
    laptop.work(TTL)
    (first_at, first), (second_at, second) = laptop.replacements
    assert second_at - first_at == pytest.approx(min(asked, (TTL - first_at) / 2), abs=1)
    assert (second.key, second.body) == (first.key, first.body)
    assert lease.active


def test_overage_that_is_declined_twice_is_a_loss(laptop):
    lease, laptop.expired = laptop.check_out(HOUR), True
    laptop.problems = [_wire.parse_problem(409, {"code": "overage_declined"})] * 2
    laptop.work(TTL / 2)
    (_, free), (_, paid) = laptop.replacements
    assert (free.request().get("regain"), paid.request().get("regain")) == (True, None)
    assert free.key != paid.key
    assert isinstance(lease.error, cl.OverageDeclinedError)
