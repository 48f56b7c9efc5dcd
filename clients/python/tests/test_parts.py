"""Parsing, the choice of nodes, and the lease file."""

import os
import pickle
from datetime import datetime, timedelta, timezone
from email.utils import format_datetime

import pytest

import cloudlicenses as cl
from cloudlicenses import _wire
from cloudlicenses._leasefile import LeaseFile
from cloudlicenses._route import Base, Router


@pytest.mark.parametrize("text", ["2030-01-01T00:00:00.5Z", "2030-01-01T01:00:00.500000000+01:00"])
def test_times_have_any_fraction_and_offset(text):
    assert _wire.timestamp({"t": text}, "t") == datetime(2030, 1, 1, 0, 0, 0, 500000, timezone.utc)


def test_retry_after_is_seconds_or_a_date():
    later = format_datetime(datetime.now(timezone.utc) + timedelta(hours=1), usegmt=True)
    assert 3500 < _wire.parse_retry_after(later) <= 3600
    assert [_wire.parse_retry_after(text) for text in ("7", "", "-1", "soon")] == [7, 0, 0, 0]


def test_a_refusal_names_its_fields_and_survives_pickle():
    body = b"""{"code": "invalid_field", "detail": "no", "request_id": "r1",
        "errors": [{"pointer": "/operations/3/count", "detail": "too many"}]}"""
    error = pickle.loads(pickle.dumps(_wire.parse_refusal(422, body, 0)))
    assert isinstance(error, cl.InvalidFieldError)
    assert (error.status, error.fields) == (422, {"/count": "too many"})
    assert (
        str(error) == "license server: no; /count: too many (invalid_field, HTTP 422, request r1)"
    )


@pytest.mark.parametrize(
    "body", [b"\xff\x1b bad\ngateway", b"[" * 100_000, b'{"code": 7}'], ids=len
)
def test_a_foreign_body_is_a_refusal_without_a_code(body):
    error = _wire.parse_refusal(502, body, 0)
    assert (error.code, error.retryable) == ("", True)
    assert str(error).isprintable()
    assert len(str(error)) < 300


@pytest.mark.parametrize(
    ("hint", "followed"),
    [
        ("http://n2.invalid:8080", True),
        ("https://n2.invalid", False),
        ("http://user@n2.invalid", False),
        ("http://n2.invalid/path", False),
        ("http://0.0.0.0:8080", False),
        ("http://[::]:8080", False),
        ("http://127.1:8080", False),
        ("http://[::ffff:127.0.0.1]:8080", False),
        ("http://n2.LOCALHOST.:8080", False),
        ("http://[", False),
    ],
)
def test_hints_that_would_expose_the_key_are_ignored(hint, followed):
    router = Router([Base.parse("http://acme.invalid")], follow=True)
    router.learn(hint)
    assert router.pick(write=True).hinted == followed


def test_a_long_lease_file_is_written_anew(tmp_path):
    file, other = LeaseFile(str(tmp_path), "p-"), LeaseFile(str(tmp_path), "p-")
    file.add("first", "a-1")
    for n in range(1000):
        file.add(f"{n:0100}", "b-1")
        file.remove(f"{n:0100}")
    file.add("last", "c-2")
    assert not list(other.leftovers(other.listing()))
    file.close()
    [path] = tmp_path.iterdir()
    assert path.stat().st_size <= 64 << 10
    assert path.stat().st_mode & 0o777 == 0o600
    with path.open("a") as torn:
        torn.write("+lease-1")
    [leftover] = other.leftovers(other.listing())
    assert leftover.leases() == {"first": "a-1", "last": "c-2"}
    leftover.close()


def test_only_old_files_of_others_are_cleared_away(tmp_path):
    for name in ("old.leases", "new.leases", "old.txt"):
        (tmp_path / name).write_text("+lease-1\n")
        if name.startswith("old"):
            os.utime(tmp_path / name, (0, 0))
    assert not list(LeaseFile(str(tmp_path), "p-").leftovers(tmp_path.iterdir()))
    assert sorted(os.listdir(tmp_path)) == ["new.leases", "old.txt"]


def test_a_checkout_needs_no_lease_file(connect):
    assert connect(lease_dir=os.path.join(__file__, "leases")).checkout(user="alice").active
