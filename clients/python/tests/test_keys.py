"""Keys of tokens and of client certificates, as they change."""

import sys
import time
from datetime import datetime

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from fake import Signer

import cloudlicenses as cl
from cloudlicenses._tls import Tls


def issue(key_id):
    """Returns a token, and the key to publish for it."""
    signer = Signer(key_id)
    claims = {"jti": "lease-1", "iss": "http://acme.localhost", "iat": 0, "exp": time.time() + 1e6}
    return signer.sign(claims), signer.published


def test_published_keys_are_followed_and_outlast_an_outage(server, connect, sleep_machine):
    client, (old, old_key), (new, new_key) = connect(), issue("k1"), issue("k2")
    server.keys = [old_key]
    assert client.verify(old).lease_id == "lease-1"
    server.keys = [new_key]
    server.refuse["jwks.json"] = (500, "internal")
    sleep_machine(3601)
    assert client.verify(old).lease_id == "lease-1"
    server.refuse.clear()
    with pytest.raises(cl.TokenError, match="not trusted"):
        client.verify(new)
    sleep_machine(31)
    assert client.verify(new).lease_id == "lease-1"
    with pytest.raises(cl.TokenError, match="not trusted"):
        client.verify(old)
    assert len(server.seen("jwks.json")) == 3


def test_the_missing_extra_is_named(monkeypatch):
    token, key = issue("k1")
    monkeypatch.setitem(sys.modules, "cryptography.exceptions", None)
    with pytest.raises(cl.ConfigError, match="the package cryptography"):
        cl.verify_token(token, issuer="http://acme.localhost", keys={"k1": key["x"]})


def certificate():
    key = Ed25519PrivateKey.generate()
    name = x509.Name.from_rfc4514_string("CN=ws-042")
    dates = datetime(2020, 1, 1), datetime(2040, 1, 1)
    signed = x509.CertificateBuilder(name, name, key.public_key(), 1, *dates).sign(key, None)
    pem = serialization.Encoding.PEM
    private = serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    return signed.public_bytes(pem), key.private_bytes(pem, *private)


def test_a_certificate_is_renewed_once_both_files_are(tmp_path, monkeypatch):
    def replace(path, data):
        (tmp_path / "new").write_bytes(data)
        (tmp_path / "new").replace(path)

    cert, key = tmp_path / "cert", tmp_path / "key"
    for path, data in zip((cert, key), certificate()):
        replace(path, data)
    tls, loads = Tls(https=False, ca_file=None, cert=str(cert), key=str(key)), []
    monkeypatch.setattr(tls.context, "load_cert_chain", lambda *pair, password: loads.append(pair))
    for path, data in zip((cert, key), certificate()):
        tls.refresh()
        assert not loads
        replace(path, data)
    tls.refresh()
    assert loads == [(str(cert), str(key))]
