import asyncio

import pytest
from fake import PATIENCE, until

import cloudlicenses as cl


def run(scenario):
    async def main():
        async with cl.AsyncLicenseClient(product_id="cad") as client:
            await asyncio.wait_for(scenario(client), PATIENCE)

    asyncio.run(main())


async def cancel_when_granted(server, checkout):
    server.open.clear()
    task = asyncio.create_task(checkout)
    await asyncio.to_thread(until, lambda: server.live)
    task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await task
    server.open.set()


def test_round_trip(server):
    async def scenario(client):
        async with client.checkout(user="alice") as lease:
            assert server.live == {lease.id}
        assert not server.live
        lease = await client.checkout(user="bob")
        await client.return_license(lease.id)
        assert not server.live
        assert await lease.wait_lost() is None
        await client.checkout(user="carol")

    run(scenario)
    assert len(server.seen("return")) == 3


def test_heartbeats_go_on_while_the_loop_is_blocked(server):
    async def scenario(client):
        reported = asyncio.Queue()
        lease = await client.checkout(user="alice", on_lost=reported.put)
        until(lambda: len(server.seen("heartbeat")) > 2)
        server.refuse["heartbeat"] = (410, "lease_released")
        assert await reported.get() is lease
        assert isinstance(await lease.wait_lost(), cl.LeaseReleasedError)

    server.interval = 0.02
    run(scenario)


def test_a_canceled_checkout_gives_its_seat_back(server):
    async def scenario(client):
        await cancel_when_granted(server, client.checkout(user="alice"))
        until(lambda: not server.live)

    run(scenario)


def test_a_canceled_checkout_can_be_repeated_with_its_key(server):
    async def scenario(client):
        await cancel_when_granted(server, client.checkout(user="alice", idempotency_key="k"))
        lease = await client.checkout(user="alice", idempotency_key="k")
        until(lambda: lease.expires_at.minute == 9)
        assert server.live == {lease.id}

    run(scenario)
    assert not server.live


def test_many_leases_take_few_requests_even_after_failures(server):
    async def scenario(client):
        server.refuse.update(batch=(503, "no_leader"), checkout=(503, "no_leader"))
        leases = asyncio.gather(*(client.checkout(user="alice") for _ in range(300)))
        await asyncio.to_thread(until, lambda: server.seen("batch"))
        server.refuse.clear()
        assert len({lease.id for lease in await leases}) == 300

    run(scenario)
    assert not server.live
    assert len(server.requests) < 200


def test_a_key_that_may_not_use_batches_sends_calls_alone(server):
    async def scenario(client):
        for _ in range(2):
            await asyncio.gather(*(client.checkout(user="alice") for _ in range(5)))
        assert len(server.live) == 10

    server.refuse["batch"] = (403, "missing_scope")
    run(scenario)
    assert len(server.seen("batch")) <= 2  # more than one only if the first took a second
    assert not server.live
