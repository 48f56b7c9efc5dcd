"""Names with several addresses."""

import socket

import pytest


@pytest.mark.parametrize("frozen_at", ["127.0.0.2", "::ffff:127.0.0.2"])
def test_a_frozen_address_goes_last_whatever_its_family(server, connect, monkeypatch, frozen_at):
    def look_up(host, *args, resolve=socket.getaddrinfo, **more):
        return resolve(frozen_at, *args, **more) + resolve("127.0.0.1", *args, **more)

    with socket.create_server(("127.0.0.2", server.server_port)):
        monkeypatch.setattr(socket, "getaddrinfo", look_up)
        client = connect(server_url=f"http://acme.invalid:{server.server_port}", attempt_timeout=1)
        client.checkout("alice").return_license()
    assert server.seen("return") == [{"lease_id": "lease-1"}]
