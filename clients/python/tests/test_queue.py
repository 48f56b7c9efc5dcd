"""Waits that end early or badly, and idle leases. The conformance suite has the rest."""

import asyncio
import math
import queue
import threading

import pytest
from fake import PATIENCE, until

import cloudlicenses as cl
from cloudlicenses import _queue


@pytest.fixture(autouse=True)
def hurry(monkeypatch):
    monkeypatch.setattr(_queue, "_EARLY_PAUSE", 0.01)


def test_the_callback_runs_on_the_waiting_thread_and_may_end_the_wait(server, connect):
    def give_up(ticket):
        raise cl.LicenseError(ticket, threading.current_thread())

    server.place = 3
    with pytest.raises(cl.LicenseError) as caught:
        connect().checkout(user="alice", wait=math.inf, on_wait=give_up)
    assert caught.value.args == (cl.Ticket("ticket-1", 3, 840), threading.current_thread())
    until(lambda: server.seen("ticket-1"))


@pytest.mark.parametrize("place", [2, None], ids=["ticket", "seat"])
def test_what_a_canceled_wait_gets_afterwards_is_given_up(server, place):
    async def main():
        async with cl.AsyncLicenseClient(product_id="cad") as client:
            task = asyncio.create_task(client.checkout(user="alice", wait=600))
            await asyncio.to_thread(until, lambda: server.seen("checkout"))
            task.cancel()
            with pytest.raises(asyncio.CancelledError):
                await task
            server.open.set()
            until(lambda: server.seen("ticket-1" if place else "return"))
            assert not server.live

    server.place = place
    server.open.clear()
    asyncio.run(main())


def test_closing_leaves_the_queue_while_a_request_is_held(server, connect):
    client, told = connect(attempt_timeout=PATIENCE), queue.SimpleQueue()

    def wait():
        try:
            client.checkout(user="alice", wait=600, on_wait=told.put)
        except cl.LicenseError as error:
            errors.append(error)

    server.place, errors, thread = 1, [], threading.Thread(target=wait)
    thread.start()
    told.get(timeout=PATIENCE)
    server.open.clear()
    until(lambda: server.held)
    client._session.close()
    until(lambda: server.seen("ticket-1"))
    server.open.set()
    thread.join(PATIENCE)
    assert [type(error) for error in errors] == [cl.ClientClosedError]


def test_time_asleep_counts_as_waited(server, connect, sleep_machine):
    server.place = 4
    with pytest.raises(cl.LicenseUnavailableError, match="place 4"):
        connect().checkout(user="alice", wait=600, on_wait=lambda _: sleep_machine(600))
    assert server.seen("ticket-1")


def test_a_wait_that_ends_in_doubt_has_the_key_to_ask_again(server, connect):
    server.refuse["checkout"] = (503, "outcome_unknown")
    with pytest.raises(cl.UnfinishedError) as caught:
        connect().checkout(user="alice", wait=0.05, idempotency_key="k")
    assert (caught.value.unknown, caught.value.idempotency_key) == (True, "k")


@pytest.mark.parametrize("option", [{"wait": -1}, {"wait": math.nan}, {"fallbacks": "cam"}])
def test_bad_options_are_named(connect, option):
    with pytest.raises(cl.ConfigError, match=next(iter(option))):
        connect().checkout(user="alice", **option)


def test_idleness_overtakes_a_slow_heartbeat_and_passes_to_the_next_lease(server, connect):
    lease = connect(grace_period=3600).checkout(user="alice")
    server.open.clear()
    lease.set_idle()
    until(lambda: server.seen("heartbeat"))
    lease.set_idle(False)
    server.open.set()
    until(lambda: server.seen("heartbeat")[-1] == {"lease_id": "lease-1"})
    server.live.clear()
    lease.set_idle()
    until(lambda: server.seen("heartbeat")[-1] == {"lease_id": "lease-2", "idle": True})
    assert lease.idle
