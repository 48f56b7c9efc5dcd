"""What a root key means beyond the scenarios that all clients share."""

import sys

import pytest
from fake import Signer, until

import cloudlicenses as cl
from cloudlicenses import _clock


@pytest.fixture
def protected(server):
    return {"root_key": server.signer.published["x"], "vendor_id": "vector"}


def test_the_missing_extra_is_named_at_once(connect, protected, monkeypatch):
    monkeypatch.setitem(sys.modules, "cryptography.exceptions", None)
    with pytest.raises(cl.ConfigError, match="the package cryptography"):
        connect(**protected)


def test_verify_trusts_the_root_key_and_not_the_server(server, connect, protected):
    client, stranger = connect(**protected), Signer()
    server.keys = [stranger.published]
    claims = {"jti": "lease-1", "iss": "http://acme.localhost", "vnd": "vector", "ver": "8.1"}
    claims.update(iat=0, exp=_clock.wall() + 300, padding="x" * 40_000)
    found = client.verify(server.signer.sign(claims))
    assert (found.vendor_id, found.version) == ("vector", "8.1")
    with pytest.raises(cl.TokenError, match="root key"):
        client.verify(stranger.sign(claims), keys={"k1": stranger.public})
    with pytest.raises(cl.TokenExpiredError):
        cl.verify_token(server.signer.sign(claims | {"exp": 1}), **protected)
    assert not server.requests


def test_a_lease_is_replaced_after_a_long_sleep(server, connect, protected, sleep_machine):
    lease = connect(**protected, grace_period=60).checkout("alice")
    server.live.clear()
    sleep_machine(3600)
    until(lambda: lease.lost or lease.id == "lease-2")
    assert not lease.lost
    assert len({body["nonce"] for body in server.seen("checkout")}) == 2


def test_a_grant_that_is_older_than_its_ttl_gets_a_try(server, connect, protected, sleep_machine):
    def late(body, key, grant=server.grant):
        sleep_machine(400)
        return grant(body, key)

    server.grant = late
    lease = connect(**protected).checkout("alice")
    until(lambda: lease.lost or lease.expires_at.minute == 9)
    assert not lease.lost
