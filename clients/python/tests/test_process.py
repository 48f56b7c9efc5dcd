"""What happens at exit, in a crash, at a fork and on Ctrl-C."""

import contextlib
import os
import signal
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest
from fake import PATIENCE, until

import cloudlicenses as cl

START = """
import multiprocessing, os, socket, sys
from cloudlicenses import LicenseClient
client = LicenseClient(product_id="cad")
"""


@contextlib.contextmanager
def program(code, start=START, flags=()):
    with subprocess.Popen(
        [sys.executable, *flags, "-W", "ignore:This process", "-c", start + textwrap.dedent(code)],
        env={**os.environ, "PYTHONPATH": str(Path(cl.__file__).parent.parent)},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as process:
        try:
            yield process
        finally:
            process.kill()


def output(process):
    return process.communicate(timeout=PATIENCE)[0]


def test_the_end_returns_seats_though_a_name_must_be_resolved(server):
    with program(f"""
        resolve = socket.getaddrinfo
        socket.getaddrinfo = lambda host, *args, **more: resolve("127.0.0.1", *args, **more)
        client = LicenseClient("http://acme.invalid:{server.server_port}", product_id="cad")
        client.checkout("alice")
    """) as process:
        assert output(process) == ""
    assert server.seen("return") == [{"lease_id": "lease-1"}]


@pytest.mark.parametrize(
    ("end", "status", "crashed"),
    [
        ("1 / 0", 1, True),
        ("sys.excepthook = lambda *_: sys.exit(5); 1 / 0", 5, True),
        ("import asyncio; asyncio.run(asyncio.to_thread(int, 'x'))", 1, True),
        ("sys.exit('No input')", 1, None),
        ("import threading; threading.Thread(target=lambda: 1 / 0).start()", 0, None),
        ("import code; code.InteractiveInterpreter().runsource('1 / 0')", 0, None),
        (  # what a script's error leaves in a program that embeds Python
            "import types; top = types.TracebackType(None, sys._getframe(), 0, 1); "
            "sys.last_exc = sys.last_value = ValueError().with_traceback(top); client.close()",
            0,
            None,
        ),
    ],
)
def test_only_an_error_that_ends_the_program_is_a_crash(server, end, status, crashed):
    with program(f"client.checkout('alice'); {end}") as process:
        output(process)
        assert process.returncode == status
    assert [body.get("crashed") for body in server.seen("return")] == [crashed]


def test_an_interactive_session_outlives_its_errors(server):
    with program("client.checkout('alice')", flags=["-i"]) as process:
        assert "ZeroDivisionError" in process.communicate("1 / 0\n", PATIENCE)[0]
    assert server.seen("return") == [{"lease_id": "lease-1"}]


@pytest.mark.parametrize(("end", "crashed"), [("pass", None), ("1 / 0", True)])
def test_an_early_exit_handler_keeps_its_seat_until_it_closes(server, end, crashed):
    server.interval = 0.05
    code = f"""
        import atexit, socket, sys, threading

        @atexit.register
        def shut_down():
            print("shutting down", flush=True)
            lost.wait()
            client.close()

        from cloudlicenses import LicenseClient
        lost, resolve = threading.Event(), socket.getaddrinfo
        socket.getaddrinfo = lambda host, *args, **more: resolve("127.0.0.1", *args, **more)
        url = "http://acme.invalid:{server.server_port}"
        client = LicenseClient(url, product_id="cad", return_at_exit=False)
        client.checkout("alice")
        client.checkout("bob", on_lost=lambda _: lost.set())
        {end}
    """
    with program(code, start="") as process:
        assert "shutting down\n" in process.stdout
        beats = len(server.seen("heartbeat"))
        until(lambda: len(server.seen("heartbeat")) > beats + 4)
        server.refuse["checkout"] = (409, "license_unavailable")
        server.live.remove("lease-2")
        assert output(process) == ""
    assert [body.get("crashed") for body in server.seen("return")] == [crashed]
    assert not server.live


def test_a_finalizer_after_the_exit_handlers_waits_for_nothing(server):
    with program("""
        def work():
            with LicenseClient(product_id="cad", return_at_exit=False) as own, own.checkout("al"):
                yield

        unfinished = work()
        next(unfinished)
    """) as process:
        assert output(process) == ""
    assert server.live == {"lease-1"}


def test_children_return_their_own_seats_only(server):
    with program("""
        with client.checkout("parent") as lease:
            if os.fork() == 0:
                assert lease.wait_lost() and lease.lost and not lease.active
                client.return_license(lease.id)
                client.checkout("forked")
                sys.exit()
            os.wait()
            child = multiprocessing.get_context("fork").Process(target=client.checkout, args=["mp"])
            child.start()
            child.join()
    """) as process:
        assert output(process) == ""
    assert [body["lease_id"] for body in server.seen("return")] == ["lease-2", "lease-3", "lease-1"]


def test_a_child_leaves_its_parents_borrowed_seat_borrowed(server):
    server.keys = [server.signer.published]
    with program("""
        client.borrow("alice", 3600)
        with client.checkout("alice") as lease:
            if os.fork() == 0:
                assert lease.wait_lost() and lease.lost and not lease.active
                client.return_license(lease.id)
                for _ in range(2):
                    own = client.checkout("alice")
                    print(own.borrowed, flush=True)
                    client.return_license(own.id)
                sys.exit()
            os.wait()
            print(lease.active)
    """) as process:
        assert output(process) == "True\nTrue\nTrue\n"
    assert server.live == {"lease-1"}


def test_a_pool_that_is_closed_returns_its_workers_seats(server):
    with program("""
        with multiprocessing.get_context("fork").Pool(2, client.checkout, ["worker"]) as pool:
            pool.close()
            pool.join()
    """) as process:
        assert output(process) == ""
    assert (len(server.grants), server.live) == (2, set())


def test_a_fork_waits_until_the_worker_is_idle(server):
    with program("""
        import threading, time
        lock, locked = threading.Lock(), threading.Event()

        async def work(_):
            with lock:
                locked.set()
                time.sleep(0.1)

        client._session.submit(work)
        locked.wait()
        if os.fork() == 0:
            print(lock.locked())
    """) as process:
        assert output(process) == "False\n"


def test_a_child_does_not_keep_a_crashed_parents_file_locked(server, connect):
    with program("""
        client.checkout("parent")
        if os.fork() == 0:
            print("forked", flush=True)
            sys.stdin.read()
        os._exit(0)
    """) as process:
        assert process.stdout.readline() == "forked\n"
        process.wait(PATIENCE)
        lease = connect().checkout(user="next")
        assert server.live == {lease.id}


def test_ctrl_c_in_a_checkout_gives_its_seat_back(server):
    server.open.clear()
    with program("""
        import signal
        signal.signal(signal.SIGINT, signal.default_int_handler)
        try:
            client.checkout("alice")
        except KeyboardInterrupt:
            print("interrupted", flush=True)
            sys.stdin.read()
    """) as process:
        until(lambda: server.live)
        process.send_signal(signal.SIGINT)
        assert process.stdout.readline() == "interrupted\n"
        server.open.set()
        until(lambda: not server.live)
        assert output(process) == ""
