import hashlib
import os
import sys
import traceback
import types
from pathlib import Path

import pytest

import cloudlicenses as cl
from cloudlicenses._fingerprint import machine_id

KEY = "clsk_acme_secret"
GOOD = {"server_url": "http://acme.localhost/", "api_key": KEY}


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        ({"server_url": None}, "LICENSE_SERVER_URL"),
        ({"api_key": None}, "LICENSE_API_KEY"),
        ({"server_url": KEY}, "not a URL"),
        ({"server_url": "http://acme.localhost:99999"}, "not a URL"),
        ({"server_url": f"http://u:{KEY}@acme.localhost"}, "nothing else"),
        ({"server_url": "http://acme.localhost/api"}, "nothing else"),
        ({"api_key": KEY + "\n"}, "api_key"),
        ({"endpoints": "http://n1.localhost"}, "list"),
        ({"endpoints": ["https://n1.localhost"]}, "must use http"),
        ({"timeout": 0}, "timeout"),
        ({"grace_period": -1}, "grace_period"),
        ({"attempt_timeout": float("nan")}, "attempt_timeout"),
        ({"ca_file": __file__}, "ca_file"),
        ({"client_cert": __file__}, "go together"),
        ({"client_cert": __file__, "client_key": __file__}, "cannot be used"),
        ({"application": "missing"}, "application"),
    ],
)
def test_a_bad_option_is_named_without_the_key(options, cause):
    with pytest.raises(cl.ConfigError, match=cause) as caught:
        cl.LicenseClient(**{**GOOD, **options})
    assert KEY not in "".join(traceback.format_exception(caught.type, caught.value, caught.tb))


def test_a_checkout_needs_a_product():
    with pytest.raises(cl.ConfigError, match="product_id"):
        cl.LicenseClient(**GOOD).checkout(user="alice")


def test_endpoints_need_a_direct_connection(monkeypatch):
    options = {"server_url": "http://acme.invalid", "endpoints": ["http://n1.invalid"]}
    monkeypatch.setenv("http_proxy", "http://proxy.invalid")
    with pytest.raises(cl.ConfigError, match="HTTP_PROXY"):
        cl.LicenseClient(api_key=KEY, **options)
    monkeypatch.setenv("no_proxy", "acme.invalid")
    assert cl.LicenseClient(api_key=KEY, **options).server_url == "http://acme.invalid"


def test_the_fingerprint_is_of_the_real_file(tmp_path):
    real = tmp_path.resolve() / "cäd"
    real.write_bytes(b"program")
    (tmp_path / "link").symlink_to(real)
    client = cl.LicenseClient(**GOOD, application=tmp_path / "link", lib_version="1.2.3")
    path, machine = bytes(real), machine_id().encode()
    parts = (hashlib.sha256(b"program").digest(), len(path), path, len(machine), machine)
    expected = hashlib.sha256(b"32:%s%d:%s%d:%s5:1.2.3" % parts).hexdigest()
    assert (client.application, client.fingerprint) == (real, f"sha256:{expected}")


def test_without_a_script_the_interpreter_is_the_application(monkeypatch):
    monkeypatch.setitem(sys.modules, "__main__", types.ModuleType("__main__"))
    assert cl.LicenseClient(**GOOD).application == Path(os.path.realpath(sys.executable))
