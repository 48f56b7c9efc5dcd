"""The choice of a proxy, its refusals, and a company's CAs."""

import asyncio
import socket
import ssl
import time
import traceback
from datetime import datetime

import httpx
import pytest
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from fake import PATIENCE

import cloudlicenses as cl
from cloudlicenses._proxy import from_windows, proxy_for
from cloudlicenses._route import Base


@pytest.mark.parametrize(
    ("no_proxy", "server", "direct"),
    [
        ("a.invalid, *", "acme.invalid", True),
        ("INVALID", "acme.invalid", True),
        ("*.invalid", "acme.invalid", True),
        (".acme.invalid", "acme.invalid", True),
        ("me.invalid,", "acme.invalid", False),
        ("acme.invalid:443", "acme.invalid", True),
        ("acme.invalid:8443", "acme.invalid", False),
        ("192.0.2.0/24", "192.0.2.7", True),
        ("192.0.2.0/24", "198.51.100.7", False),
    ],
)
def test_no_proxy(monkeypatch, no_proxy, server, direct):
    monkeypatch.setenv("HTTPS_PROXY", "proxy.invalid:3128")
    monkeypatch.setenv("NO_PROXY", no_proxy)
    assert (proxy_for([Base.parse(f"https://{server}")]) is None) == direct


@pytest.mark.parametrize(
    ("servers", "overrides", "host", "proxy"),
    [
        ("p:1", "<local>", "acme.invalid", "p:1"),
        ("p:1", "<local>", "acme", None),
        ("p:1", "10.*; *.INVALID", "acme.invalid", None),
        ("p:1", "https://acme.invalid:443", "acme.invalid", None),
        ("http=p:1;https=p:2", "", "acme.invalid", "p:2"),
        ("http=p:1;socks=p:3", "", "acme.invalid", None),
    ],
)
def test_the_setting_of_windows(servers, overrides, host, proxy):
    assert from_windows(servers, overrides, httpx.URL(f"https://{host}")) == proxy


@pytest.mark.parametrize("password", ["se/cret", "4711#cret", "4711/cret"])
def test_a_password_that_is_not_encoded_is_not_shown(monkeypatch, password):
    monkeypatch.setenv("HTTPS_PROXY", f"http://user:{password}@proxy.invalid:3128")
    with pytest.raises(cl.ConfigError, match="HTTPS_PROXY") as caught:
        cl.LicenseClient("https://acme.invalid", "key")
    text = "".join(traceback.format_exception(caught.type, caught.value, caught.tb))
    assert "4711" not in text
    assert "cret" not in text


@pytest.fixture
def proxied(server, connect, monkeypatch):
    monkeypatch.setenv("http_proxy", f"127.0.0.1:{server.server_port}")
    return connect(server_url="http://acme.invalid")


def test_a_refused_login_is_not_repeated_for_each_call_of_a_batch(server, proxied):
    async def three(worker):
        request = {"product_id": None, "vendor_id": None, "user": "alice"}
        checkouts = [proxied._prepare(dict(request), None, 0) for _ in range(3)]
        return await asyncio.gather(*map(worker.keeper.checkout, checkouts), return_exceptions=True)

    server.refuse["batch"] = (407, "")
    errors = proxied._session.submit(three).result(PATIENCE)
    assert [(e.unknown, "HTTP 407" in str(e)) for e in errors] == [(False, True)] * 3
    assert len(server.requests) == 1


def test_a_process_that_stalls_past_the_timeout_knows_that_nothing_was_sent(connect, monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        monkeypatch.setenv("https_proxy", f"127.0.0.1:{silent.getsockname()[1]}")
        client = connect(server_url="https://acme.invalid", timeout=0.3)

        async def stalled(worker):
            request = {"product_id": None, "vendor_id": None, "user": "alice"}
            asyncio.get_running_loop().call_later(0.1, time.sleep, 0.5)
            await worker.keeper.checkout(client._prepare(request, None, 0))

        with pytest.raises(cl.UnfinishedError) as caught:
            client._session.submit(stalled).result(PATIENCE)
    assert not caught.value.unknown


def test_a_refused_login_ends_a_wait_that_has_a_place(server, proxied):
    server.place = 3
    with pytest.raises(cl.UnfinishedError, match="HTTP 407"):
        proxied.checkout(
            "alice", wait=PATIENCE, on_wait=lambda _: server.refuse.update(checkout=(407, ""))
        )
    assert len(server.requests) == 2


def test_a_handshake_that_never_ends_leaves_no_connection(connect, monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as proxy:
        monkeypatch.setenv("https_proxy", f"127.0.0.1:{proxy.getsockname()[1]}")
        client = connect(server_url="https://acme.invalid", timeout=3)
        failed = client._return_by_id("lease-1")
        with proxy.accept()[0] as tunnel:
            tunnel.settimeout(PATIENCE)
            tunnel.recv(4096)
            tunnel.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            while tunnel.recv(4096):
                pass
        assert isinstance(failed.exception(PATIENCE), cl.UnfinishedError)


@pytest.fixture
def company_ca(server, tmp_path):
    """Puts TLS before the server, under a CA whose basic constraints are not critical."""
    key, pem = Ed25519PrivateKey.generate(), serialization.Encoding.PEM
    ca = x509.Name.from_rfc4514_string("CN=Company CA")
    dates = datetime(2020, 1, 1), datetime(2040, 1, 1)

    def issue(name, extension):
        builder = x509.CertificateBuilder(ca, name, key.public_key(), 1, *dates)
        return builder.add_extension(extension, critical=False).sign(key, None).public_bytes(pem)

    host = x509.SubjectAlternativeName([x509.DNSName("acme.localhost")])
    private = key.private_bytes(
        pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    (tmp_path / "ca").write_bytes(issue(ca, x509.BasicConstraints(ca=True, path_length=None)))
    (tmp_path / "own").write_bytes(issue(x509.Name.from_rfc4514_string("CN=acme"), host) + private)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "own")
    accept = server.get_request
    server.get_request = lambda: (context.wrap_socket(accept()[0], server_side=True), None)
    return tmp_path / "ca"


def test_a_ca_counts_whose_constraints_are_not_critical(server, connect, company_ca, monkeypatch):
    url = f"https://acme.localhost:{server.server_port}"
    assert connect(server_url=url, ca_file=company_ca).checkout("alice").active
    monkeypatch.setenv("SSL_CERT_FILE", str(company_ca))
    client = connect(server_url=url)
    assert client.checkout("alice").active
    assert client._session.settings.tls.context.cert_store_stats()["x509_ca"] > 1
