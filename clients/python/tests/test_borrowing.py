"""What a borrowed seat's file proves, and what becomes of calls that are cut short."""

import asyncio
import hashlib
import json
import os
import shutil
import stat
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
from fake import PATIENCE, Signer, until

import cloudlicenses as cl
from cloudlicenses import _keeper, _seatleases
from cloudlicenses._fingerprint import machine_id

HOUR = 3600
DAY = 24 * HOUR


@pytest.fixture
def client(server, connect):
    server.keys = [server.signer.published]
    return connect()


@pytest.fixture
def seat(client):
    return client.borrow("alice", DAY)


@pytest.fixture
def file(seat, tmp_path):
    (path,) = tmp_path.glob("cloudlicenses/borrowed/seat-*.json")
    return path


def change(file, **members):
    file.write_text(json.dumps(json.loads(file.read_text()) | members))


def test_the_file_is_private_and_outlasts_the_client(server, client, seat, file):
    client.close()
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    assert "clsk_" not in file.read_text()
    assert client.borrowed().id == seat.id
    assert server.live == {seat.id}


def test_another_fingerprint_proves_nothing_and_borrows_in_its_place(server, connect, seat):
    other = connect(fingerprint="sha256:other")
    with pytest.raises(cl.NotBorrowedError, match="fingerprint"):
        other.borrowed()
    new = other.borrow("alice", DAY)
    assert server.live == {new.id} != {seat.id}
    with pytest.raises(cl.NotBorrowedError):
        seat.extend(DAY)
    seat.return_license()
    assert other.borrowed().id == new.id


def test_a_clock_that_is_set_back_gains_no_time(client, seat, sleep_machine):
    sleep_machine(10 * HOUR)
    client.borrowed()
    sleep_machine(-HOUR / 2)
    assert 13.9 * HOUR < client.borrowed().remaining < 14.1 * HOUR
    sleep_machine(-HOUR)
    with pytest.raises(cl.NotBorrowedError, match="clock"):
        client.borrowed()
    seat.extend(DAY)  # the server's word on the time
    assert client.borrowed().remaining > 23.9 * HOUR


def test_no_noted_time_allows_a_clock_before_the_token(client, file, sleep_machine):
    file.with_suffix(".seen").write_text("0")
    sleep_machine(-2 * HOUR)
    with pytest.raises(cl.NotBorrowedError, match="clock"):
        client.borrowed()


def test_an_expired_seat_stays_expired_and_is_borrowed_anew(server, client, seat, sleep_machine):
    for step in (DAY + 1, -600):
        sleep_machine(step)
        with pytest.raises(cl.NotBorrowedError) as caught:
            client.borrowed()
        assert isinstance(caught.value.__cause__, cl.TokenExpiredError)
    sleep_machine(600)
    assert seat.remaining == 0
    server.live.clear()
    assert client.borrow("alice", DAY).id == "lease-2"


def test_a_changed_file_proves_nothing(server, client, seat, file):
    claims, (head, _, signature) = server.loans[seat.id], seat.token.split(".")
    more = Signer().sign(claims | {"cnt": 9}).split(".")[1]
    wrong = [{"brw": False}, {"prd": "cam"}, {"iss": "http://other.localhost"}, {"jti": "lease-9"}]
    for token in [f"{head}.{more}.{signature}", *(server.signer.sign(claims | w) for w in wrong)]:
        change(file, token=token)
        with pytest.raises(cl.NotBorrowedError) as caught:
            client.borrowed()
        assert isinstance(caught.value.__cause__, cl.TokenError)
    for content in (b"", b"\xff", b"{}", file.read_bytes()[:-9]):
        file.write_bytes(content)
        with pytest.raises(cl.NotBorrowedError, match="unusable"):
            client.borrowed()


def test_pinned_keys_win_over_the_saved_one(server, client, seat, file):
    pinned, other = {"k1": server.signer.published["x"]}, Signer()
    assert client.borrowed(keys=pinned).id == seat.id
    change(file, token=other.sign(server.loans[seat.id]), keys={"k1": other.published["x"]})
    assert client.borrowed().id == seat.id
    with pytest.raises(cl.NotBorrowedError, match="signature"):
        client.borrowed(keys=pinned)


def test_a_return_by_id_ends_the_proof(server, client, seat, file):
    client.return_license(seat.id)
    assert not server.live
    assert not file.exists()


def test_a_seat_whose_grant_was_never_heard_of_is_returned(server, connect, client, monkeypatch):
    monkeypatch.setattr(_keeper, "FAREWELL", 0.01)
    server.open.clear()
    with ThreadPoolExecutor() as pool:
        borrowing = pool.submit(client.borrow, "alice", DAY)
        until(lambda: server.live)
        client.close()
    assert isinstance(borrowing.exception(), cl.ClientClosedError)
    server.open.set()
    connect().return_borrowed()
    assert (len(server.grants), server.live) == (1, set())


def test_threads_that_borrow_at_once_get_one_seat(server, client):
    with ThreadPoolExecutor() as pool:
        ids = set(pool.map(lambda one: one.borrow("alice", DAY).id, [client] * 3))
    assert ids == server.live == {"lease-1"}


def test_nothing_is_borrowed_that_could_not_be_kept(server, connect, tmp_path, monkeypatch):
    (tmp_path / "file").touch()
    for folder in (os.devnull, tmp_path / "file"):
        with pytest.raises(cl.ConfigError, match="lease_dir"):
            connect(lease_dir=folder).borrow("alice", DAY)
        with pytest.raises(cl.NotBorrowedError):
            connect(lease_dir=folder).borrowed()
    monkeypatch.setitem(sys.modules, "cryptography.exceptions", None)
    with pytest.raises(cl.ConfigError, match="verify"):
        connect().borrow("alice", DAY)
    assert not server.requests


def test_in_asyncio(server, seat):
    async def main():
        async with cl.AsyncLicenseClient(product_id="cad") as client:
            same = client.borrowed()
            await same.extend(2 * DAY)
            assert same.remaining > DAY
            for _ in range(2):
                await same.return_license()
            assert same.remaining == 0

    asyncio.run(main())
    assert server.seen("return") == [{"lease_id": seat.id}]


def test_nothing_remains_of_a_seat_that_another_client_has_returned(connect, seat):
    connect().return_borrowed()
    assert seat.remaining == 0


@pytest.fixture
def released(server, seat, file, tmp_path):
    """The seat in a file of the first release, and in no other."""

    def digest(text):
        return hashlib.sha256(text.encode()).hexdigest()[:16]

    claims = server.loans[seat.id]
    name = f"borrowed-{digest(f'acme.localhost {machine_id()}')}-{digest('cad')}.python"
    path = tmp_path / "cloudlicenses" / "leases" / name
    path.parent.mkdir(exist_ok=True)
    path.write_text(
        f'{claims["iat"]:012}\n{{"product_id":"cad","request":"","idempotency_key":"",'
        f'"lease_id":"{seat.id}","fingerprint":"{claims["fpr"]}","token":"{seat.token}",'
        f'"public_key":"{server.signer.public.hex()}"}}'
    )
    shutil.rmtree(file.parent)
    return path


def test_the_first_releases_file_serves_until_the_next_change(client, seat, file, released):
    assert client.checkout("alice").id == client.borrowed().id == seat.id
    assert (released.exists(), file.exists()) == (True, False)
    assert client.borrow("alice", 2 * DAY).id == seat.id
    assert (released.exists(), file.exists()) == (False, True)


def test_the_time_in_the_first_releases_file_counts(client, released, sleep_machine):
    text = released.read_text()
    released.write_text(f"{int(text[:12]) + 2 * HOUR:012}{text[12:]}")
    with pytest.raises(cl.NotBorrowedError, match="clock"):
        client.borrowed()


def test_the_first_releases_seat_is_returned_by_its_id(server, client, seat, file, released):
    client.return_license(seat.id)
    assert not server.live
    assert (released.exists(), file.exists()) == (False, False)


def test_a_return_by_id_ends_only_that_lease_of_a_seat(server, client):
    seat = client.borrow("alice", DAY, count=2)
    first, second = client.checkout("alice"), client.checkout("alice")
    client.return_license(second.id)
    assert (first.active, second.active) == (True, False)
    for _ in range(2):
        client.return_license(seat.id)
    assert not first.active
    assert server.live == {client.borrowed().id}


def test_a_lease_ends_with_its_seat(client, seat, sleep_machine, monkeypatch):
    monkeypatch.setattr(_seatleases, "_LOOK_EVERY", 0.01)
    lease = client.checkout("alice")
    sleep_machine(DAY + 1)
    assert isinstance(lease.wait_lost(PATIENCE).__cause__, cl.TokenExpiredError)


def test_without_cryptography_a_checkout_asks_the_server(client, seat, monkeypatch):
    monkeypatch.setitem(sys.modules, "cryptography.exceptions", None)
    assert "the package cryptography" in client.checkout("alice").borrowed_skipped


def test_a_checkout_says_that_its_seat_has_ended(client, seat, sleep_machine):
    sleep_machine(DAY + 1)
    text = client.checkout("alice").borrowed_skipped
    assert text.startswith("the borrowed seat of cad is not used: the lease token expired at ")


def test_a_folder_that_cannot_be_read_has_no_seat_to_skip(connect, file):
    assert connect(lease_dir=file).checkout("alice").borrowed_skipped == ""


def test_the_licenses_end_is_kept_with_the_seat(server, client):
    end = {"license_ends_at": "2100-01-01T00:00:00Z", "grace_ends_at": "2100-01-08T00:00:00Z"}
    server.grant = lambda *args, grant=server.grant: grant(*args) | end
    client.borrow("alice", DAY)
    lease = client.checkout("alice")
    assert (lease.borrowed, lease.license_ends_at.day, lease.grace_ends_at.day) == (True, 1, 8)


def test_the_login_name_of_an_account_without_a_name(monkeypatch):
    monkeypatch.setattr("pwd.getpwuid", {}.__getitem__)
    for user, logname, want in ("a", "b", "a"), ("", "b", "b"), ("", "", str(os.getuid())):
        monkeypatch.setenv("USER", user)
        monkeypatch.setenv("LOGNAME", logname)
        assert cl.login_name() == want
