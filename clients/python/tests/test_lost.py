"""The files of lost leases, and the checkouts that continue them."""

import asyncio
import os
import time

import pytest
from fake import PATIENCE, until

import cloudlicenses as cl
from cloudlicenses import _keeper, _leasefile, _lostfiles
from cloudlicenses._lostfiles import LostFiles, kind_of

ONE, TWO = kind_of("cad", "alice", 1), kind_of("cad", "alice", 2)


def continued(server):
    return [key.split(":")[1] for key in server.grants if key.split(":")[2:3] == ["0"]]


def files_of(client):
    settings = client._session.settings
    os.makedirs(settings.lease_dir, exist_ok=True)
    return LostFiles(settings.lease_dir, settings.lease_prefix)


def other_client(folder):
    files = LostFiles(str(folder), "p-")
    files.learn(folder.iterdir())
    return files


def test_the_kind_is_that_of_the_other_libraries():
    assert kind_of("cad", "Zoë", 2) == "9e3f5d04fc61ab4c-2"


@pytest.mark.parametrize("way", ["lease", "block", "id"])
def test_a_lapsed_lease_is_returned_as_crashed_and_continued(server, connect, monkeypatch, way):
    client = connect()
    lease = client.checkout("alice")
    with monkeypatch.context() as patch:
        patch.setattr(_keeper.Keeper, "_left", lambda *_: 0)
        lease.set_idle()
        assert isinstance(lease.wait_lost(PATIENCE), cl.LeaseLapsedError)
    {
        "lease": lease.return_license,
        "block": lambda: lease.__exit__(None, None, None),
        "id": lambda: client.return_license(lease.id),
    }[way]()
    assert server.seen("return") == [{"lease_id": "lease-1", "crashed": True}]
    client.checkout("alice").return_license()
    assert continued(server) == ["lease-1"]
    assert os.listdir(client._session.settings.lease_dir) == []


def test_the_count_comes_first_and_then_the_newest(server, connect, tmp_path):
    client = connect(lease_dir=tmp_path)
    for age, (lease_id, kind) in enumerate([("two", TWO), ("new", ONE), ("old", ONE)]):
        files_of(client).add(lease_id, kind)
        os.utime(next(tmp_path.glob(f"*-{lease_id}.lost")), (0, time.time() - 60 * age))
    for _ in range(4):
        client.checkout("alice")
    assert continued(server) == ["new", "old", "two"]


def test_many_checkouts_at_once_keep_few_files_open(server, tmp_path, monkeypatch):
    ids, most = [f"lost-{n}" for n in range(150)], set()

    def open_locked(path, mode):
        most.add(len(_leasefile._open_files) - before)
        return _leasefile.open_locked(path, mode)

    async def main():
        async with cl.AsyncLicenseClient(product_id="cad", lease_dir=tmp_path, timeout=120) as one:
            for lease_id in ids:
                files_of(one).add(lease_id, ONE)
            await asyncio.gather(*(one.checkout("alice") for _ in ids))

    before = len(_leasefile._open_files)
    monkeypatch.setattr(_lostfiles, "open_locked", open_locked)
    asyncio.run(main())
    assert sorted(continued(server)) == sorted(ids)
    assert max(most) <= 64


def test_checkouts_that_wait_keep_no_other_from_its_lease(server, tmp_path, monkeypatch):
    async def main():
        async with cl.AsyncLicenseClient(product_id="cad", lease_dir=tmp_path, timeout=4) as one:
            for lease_id in "ab":
                files_of(one).add(lease_id, ONE)
            both = asyncio.gather(*(one.checkout("alice", wait=PATIENCE) for _ in "ab"))
            await asyncio.to_thread(until, lambda: len(keys()) == 2)
            server.place = None
            await both

    def keys():
        return {headers["Idempotency-Key"] for _, headers in server.requests} - {None}

    server.place = 1
    monkeypatch.setattr(_lostfiles, "_MOST_LOCKS", 1)
    asyncio.run(main())
    assert (sorted(continued(server)), os.listdir(tmp_path)) == (["a", "b"], [])


def test_a_retry_under_the_key_of_an_error_uses_up_the_file(server, connect, tmp_path):
    client = connect(lease_dir=tmp_path)
    for lease_id in "ab":
        files_of(client).add(lease_id, ONE)
    client.checkout("alice", idempotency_key="job-1")
    client.checkout("alice", idempotency_key="replaces:a:0:first")
    assert [path.name[-7:] for path in tmp_path.glob("*.lost")] == ["-b.lost"]
    assert list(server.grants) == ["job-1", "replaces:a:0:first"]


def test_a_claim_excludes_others_until_it_has_failed(tmp_path):
    LostFiles(str(tmp_path), "p-").add("lease-1", ONE)
    first, second = other_client(tmp_path), other_client(tmp_path)
    with first.claim(ONE) as lost, first.claim(ONE) as again, second.claim(ONE) as other:
        assert (lost.id, again, other) == ("lease-1", None, None)
    with second.claim(ONE) as lost:
        lost.continued = True
    with first.claim(ONE) as lost:
        assert lost is None


def test_a_file_that_could_not_be_deleted_is_not_continued_twice(tmp_path, monkeypatch):
    LostFiles(str(tmp_path), "p-").add("lease-1", ONE)
    with monkeypatch.context() as patch, other_client(tmp_path).claim(ONE) as lost:
        patch.setattr(os, "remove", os.rmdir)  # which fails for a file
        lost.continued = True
    assert len(os.listdir(tmp_path)) == 1
    with other_client(tmp_path).claim(ONE) as lost:
        assert lost is None
    assert os.listdir(tmp_path) == []


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_forked_child_does_not_keep_a_claim(tmp_path):
    LostFiles(str(tmp_path), "p-").add("lease-1", ONE)
    (started, start), (ended, end) = os.pipe(), os.pipe()
    with other_client(tmp_path).claim(ONE):
        if (child := os.fork()) == 0:
            os.close(end)
            os.write(start, b".")
            os.read(ended, 1)
            os._exit(0)
        os.read(started, 1)
    with other_client(tmp_path).claim(ONE) as lost:
        for pipe in (started, start, ended, end):
            os.close(pipe)
        os.waitpid(child, 0)
        assert lost.id == "lease-1"


def test_odd_names_make_no_file_and_only_old_files_are_deleted(tmp_path):
    files = LostFiles(str(tmp_path), "p-")
    for lease_id, kind in [("a.b", ONE), ("a" * 65, ONE), ("", ONE), ("a", ""), ("a", "x-1")]:
        files.add(lease_id, kind)
    kept = [f"p-java-{ONE}-a.lost", f"p-nodejs-{ONE}-a.lost", f"q-{ONE}-a.lost"]
    for name in [*kept, "q-old.lost"]:
        (tmp_path / name).touch()
    os.utime(tmp_path / "q-old.lost", (0, time.time() - 25 * 3600))
    with other_client(tmp_path).claim(ONE) as lost:
        assert lost is None
    assert sorted(os.listdir(tmp_path)) == kept
