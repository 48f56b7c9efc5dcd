import gc
import queue
import threading

import pytest
from fake import PATIENCE, until

import cloudlicenses as cl
from cloudlicenses import _keeper, _worker


def test_round_trip(server, connect):
    with connect().checkout(user="alice", ttl=60.5) as lease:
        assert f"{lease.id} {lease.type} {lease.type!s} {lease.type:>7}" == (
            "lease-1 commit commit  commit"
        )
        assert lease.active
        assert server.live == {"lease-1"}
    assert server.seen("checkout") == [{"product_id": "cad", "user": "alice", "ttl_seconds": 61}]
    assert not server.live
    assert not lease.active
    assert lease.wait_lost() is None


def test_closing_returns_seats_and_refuses_calls(server, connect):
    with connect() as client:
        lease = client.checkout(user="alice")
    assert not server.live
    lease.return_license()
    with pytest.raises(cl.ClientClosedError):
        client.checkout(user="alice")


def test_closing_returns_a_seat_that_is_being_granted(server, connect):
    client, errors = connect(), queue.SimpleQueue()

    def check_out():
        try:
            client.checkout(user="alice")
        except cl.LicenseError as error:
            errors.put(error)

    server.open.clear()
    threading.Thread(target=check_out).start()
    until(lambda: server.live)
    closed = client._session.close()
    until(lambda: client._session._worker.keeper._closing)
    server.open.set()
    closed.result(PATIENCE)
    assert isinstance(errors.get(timeout=PATIENCE), cl.ClientClosedError)
    assert not server.live


def test_a_scope_ends_though_the_server_is_away(server, connect, monkeypatch):
    monkeypatch.setattr(_keeper, "FAREWELL", 0.05)
    with connect().checkout(user="alice"):
        server.refuse["return"] = (503, "no_leader")
    assert server.live
    server.refuse.clear()
    until(lambda: not server.live)


def test_a_dropped_client_keeps_its_lease_and_then_ends(server):
    server.interval = 0.02
    client = cl.LicenseClient(product_id="cad")
    client.checkout(user="alice")
    closed = client._session._worker._closed
    del client
    gc.collect()
    beats = len(server.seen("heartbeat"))
    until(lambda: len(server.seen("heartbeat")) > beats + 2)
    assert not closed.done()
    server.refuse["heartbeat"] = (410, "lease_released")
    closed.result(PATIENCE)


def test_a_lease_that_expired_in_sleep_is_checked_out_again(server, connect, sleep_machine):
    client = connect()
    lease = client.checkout(user="alice")
    server.live.clear()
    sleep_machine(3600)
    until(lambda: lease.id == "lease-2")
    client.return_license("lease-1")
    assert not server.live
    assert not lease.lost


def test_on_lost_may_call_the_client(server, connect, sleep_machine):
    client, leases = connect(), queue.SimpleQueue()
    client.checkout(user="alice", on_lost=lambda lost: leases.put(client.checkout(lost.user)))
    server.refuse["heartbeat"] = (410, "lease_released")
    sleep_machine(3600)
    assert leases.get(timeout=PATIENCE).id == "lease-2"


def test_a_replayed_lease_that_has_ended_is_not_entered(server, connect):
    client = connect()
    client.checkout(user="alice", idempotency_key="k").return_license()
    lease = client.checkout(user="alice", idempotency_key="k")
    assert lease.lost
    with pytest.raises(cl.LeaseExpiredError), lease:
        pytest.fail("the block ran without a seat")


def test_a_proxy_is_used_but_not_for_loopback(server, connect, monkeypatch):
    monkeypatch.setenv("http_proxy", f"127.0.0.1:{server.server_port}")
    connect(server_url="http://acme.invalid").checkout(user="alice")
    connect().checkout(user="alice")
    assert [path for path, _ in server.requests] == [
        "http://acme.invalid/api/v1/licenses/checkout",
        "/api/v1/licenses/checkout",
    ]


def test_a_server_without_tls_is_not_waited_for(server, connect):
    client = connect(server_url=f"https://127.0.0.1:{server.server_port}")
    server.finish_request = lambda request, _: (request.recv(4096), request.send(b"HTTP/1.1 400"))
    with pytest.raises(cl.UnfinishedError) as caught:
        client.checkout(user="alice")
    assert (caught.value.attempts, caught.value.unknown) == (1, False)


@pytest.mark.parametrize("end", ["scope", "lease", "id", "client"])
def test_a_finalizer_on_the_worker_may_return_a_seat(server, connect, end):
    client = connect()
    lease = client.checkout(user="alice")
    finalizer = {
        "scope": lambda: lease.__exit__(None, None, None),
        "lease": lease.return_license,
        "id": lambda: client.return_license(lease.id),
        "client": client.close,
    }[end]

    async def collect(_):  # the garbage collector runs on whichever thread allocates
        finalizer()

    client._session.submit(collect).result(_worker.CLOSE_LIMIT - 1)
    until(lambda: not server.live)


def test_a_checkout_on_the_worker_fails_instead_of_hanging(server, connect):
    client = connect()

    async def collect(_):
        client.checkout(user="alice")

    assert isinstance(client._session.submit(collect).exception(4), RuntimeError)
    until(lambda: not client._session._worker.keeper.jobs)
    assert not server.live
