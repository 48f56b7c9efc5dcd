"""Drives the library for the conformance suite: see clients/conformance/README.md."""

from __future__ import annotations

import asyncio
import atexit
import ctypes
import itertools
import json
import os
import signal
import sys
import threading
import time
import warnings
from collections.abc import Callable
from contextlib import ExitStack
from typing import Any

# Before the import, so that this handler runs after the library's.
shutdown = ExitStack()
atexit.register(shutdown.close)

import cloudlicenses as cl  # noqa: E402

Json = dict[str, Any]

KINDS = {
    cl.RefusalError: "refused",
    cl.UnfinishedError: "unfinished",
    cl.LeaseLapsedError: "lapsed",
    cl.ConfigError: "config",
    cl.NotBorrowedError: "not_borrowed",
    cl.TokenExpiredError: "token_expired",
    cl.TokenNotYetError: "token_not_yet",
    cl.TokenIssuerError: "token_issuer",
    cl.TokenError: "token",
}
DURATIONS = {
    "timeout_ms": "timeout",
    "attempt_timeout_ms": "attempt_timeout",
    "grace_ms": "grace_period",
    "wait_ms": "wait",
}

output = threading.Lock()


def say(message: Json) -> None:
    # Not through sys.stdout, whose lock a daemon thread must not hold at exit.
    with output:
        os.write(1, json.dumps(message).encode() + b"\n")


def pick(source: object, names: str) -> Json:
    found = {name: getattr(source, name, None) for name in names.split()}
    return {name: value for name, value in found.items() if value is not None}


def describe(error: BaseException | None) -> Json:
    return {
        "kind": next((kind for cls, kind in KINDS.items() if isinstance(error, cls)), "other"),
        "message": str(error),
        "type": type(error).__name__,
        **pick(error, "code status detail request_id retryable unknown idempotency_key"),
    }


def arguments(command: Json) -> Json:
    given = {name: value for name, value in command.items() if name not in ("id", "op")}
    given.pop("from_env", None)  # as the library does without server_url and api_key
    for wire, name in DURATIONS.items():
        if wire in given:
            given[name] = given.pop(wire) / 1000
    if command["op"] == "checkout":
        given.setdefault("user", cl.login_name())
    if "ttl_seconds" in given:
        given["ttl"] = given.pop("ttl_seconds")
    if "seconds" in given:
        given["duration"] = given.pop("seconds")
    if "with" in given:
        given["with_products"] = [cl.FurtherProduct(**one) for one in given.pop("with")]
    return given


def granted(lease: cl.Lease | cl.AsyncLease) -> Json:
    names = "id license_id product_id user type count overage_count shared_count replayed token"
    further = {"with": [vars(one) for one in lease.with_leases]}
    names += " borrowed borrowed_skipped lost attributes units pool_product_id"
    ends = {"license_ends_at": lease.license_ends_at, "grace_ends_at": lease.grace_ends_at}
    texts = {name: f"{end:%Y-%m-%dT%H:%M:%SZ}" if end else "" for name, end in ends.items()}
    return pick(lease, names) | further | texts | {"refusal": getattr(lease.refusal, "code", "")}


def fork(lease: cl.Lease | cl.AsyncLease) -> Json:
    # Python itself warns each program that forks while it has threads.
    warnings.filterwarnings("ignore", "This process .* is multi-threaded", DeprecationWarning)
    if (child := os.fork()) == 0:
        os._exit(0 if lease.lost and not lease.active else 1)
    return {"lost": os.waitpid(child, 0)[1] == 0}


def pinned(given: Json) -> bool:
    return "root_key" in given or ("keys" in given and "issuer" in given)


def places(tickets: list[cl.Ticket]) -> Json:
    return {"places": [place for place, _ in itertools.groupby(one.place for one in tickets)]}


def lent(seat: cl.BorrowedSeat | cl.AsyncBorrowedSeat) -> Json:
    left = {"remaining_seconds": int(seat.remaining)}
    return pick(seat, "id product_id user count attributes") | left


def verified(claims: cl.Claims) -> Json:
    names = "lease_id product_id count attributes"
    further = {"with": [pick(one, names) for one in claims.with_leases]}
    return pick(claims, f"{names} user issuer license_id type fingerprint") | further


def lost(command: Json, lease: cl.Lease | cl.AsyncLease) -> None:
    say({"lost": command["id"], "error": describe(lease.error)})


def end(by: str) -> None:
    if by == "error":
        raise RuntimeError("the application has a bug")
    if by == "status":
        sys.exit(3)
    signal.raise_signal(signal.SIGINT)


def at_exit(given: Json, close: Callable[[], object]) -> None:
    if given.get("return_at_exit") is False:
        shutdown.callback(close)
        shutdown.callback(time.sleep, 2)


class Blocking:
    client: cl.LicenseClient

    def __init__(self) -> None:
        self.leases: dict[int, cl.Lease] = {}
        self.threads: dict[int, int] = {}

    def main(self) -> None:
        for line in sys.stdin.buffer:
            command = json.loads(line)
            if command["op"] == "end":
                end(command["by"])
            threading.Thread(target=self.answer, args=[command], daemon=True).start()

    def answer(self, command: Json) -> None:
        self.threads[command["id"]] = threading.get_ident()
        try:
            say({"id": command["id"], "ok": self.run(command, arguments(command))})
        except Exception as error:
            say({"id": command["id"], "error": describe(error)})

    def run(self, command: Json, given: Json) -> Json:
        op = command["op"]
        if op == "open":
            self.client = cl.LicenseClient(**given)
            at_exit(given, self.client.close)
            return {"application": str(self.client.application)}
        if op == "checkout":
            tickets: list[cl.Ticket] = []
            lease = self.client.checkout(
                **given, on_wait=tickets.append, on_lost=lambda lease: lost(command, lease)
            )
            self.leases[command["id"]] = lease
            return granted(lease) | places(tickets)
        if op == "borrow":
            return lent(self.client.borrow(**given))
        if op in ("borrowed", "extend"):
            seat = self.client.borrowed(given.get("product_id"))
            if op == "extend":
                seat.extend(given["duration"])
            return lent(seat)
        if op == "state":
            return granted(self.leases[given["lease"]])
        if op == "fork":
            return fork(self.leases[given["lease"]])
        if op == "verify":
            return verified((cl.verify_token if pinned(given) else self.client.verify)(**given))
        if op == "return":
            self.leases[given["lease"]].return_license()
        elif op == "cancel":  # as Ctrl-C does in the main thread
            thread = ctypes.c_ulong(self.threads[given["lease"]])
            ctypes.pythonapi.PyThreadState_SetAsyncExc(thread, ctypes.py_object(InterruptedError))
        elif op == "idle":
            self.leases[given["lease"]].set_idle(given["idle"])
        elif op == "return_borrowed":
            self.client.return_borrowed(**given)
        else:
            self.client.return_license(given["lease_id"])
        return {}


class Asyncio:
    client: cl.AsyncLicenseClient

    def __init__(self) -> None:
        self.leases: dict[int, cl.AsyncLease] = {}
        self.tasks: dict[int, asyncio.Task[None]] = {}

    async def main(self) -> None:
        while line := await asyncio.to_thread(sys.stdin.buffer.readline):
            command = json.loads(line)
            if command["op"] == "end":
                end(command["by"])
                await asyncio.Event().wait()  # for the cancellation that Ctrl-C causes
            self.tasks[command["id"]] = asyncio.create_task(self.answer(command))

    async def answer(self, command: Json) -> None:
        try:
            say({"id": command["id"], "ok": await self.run(command, arguments(command))})
        except (Exception, asyncio.CancelledError) as error:
            say({"id": command["id"], "error": describe(error)})

    async def run(self, command: Json, given: Json) -> Json:
        op = command["op"]
        if op == "open":
            self.client = cl.AsyncLicenseClient(**given)
            at_exit(given, lambda: asyncio.run(self.client.aclose()))
            return {"application": str(self.client.application)}
        if op == "checkout":
            tickets: list[cl.Ticket] = []
            lease = await self.client.checkout(
                **given, on_wait=tickets.append, on_lost=lambda lease: lost(command, lease)
            )
            self.leases[command["id"]] = lease
            return granted(lease) | places(tickets)
        if op == "borrow":
            return lent(await self.client.borrow(**given))
        if op in ("borrowed", "extend"):
            seat = self.client.borrowed(given.get("product_id"))
            if op == "extend":
                await seat.extend(given["duration"])
            return lent(seat)
        if op == "state":
            return granted(self.leases[given["lease"]])
        if op == "fork":
            return fork(self.leases[given["lease"]])
        if op == "verify":
            if pinned(given):
                return verified(cl.verify_token(**given))
            return verified(await self.client.verify(**given))
        if op == "return":
            await self.leases[given["lease"]].return_license()
        elif op == "cancel":
            self.tasks[given["lease"]].cancel()
        elif op == "idle":
            self.leases[given["lease"]].set_idle(given["idle"])
        elif op == "return_borrowed":
            await self.client.return_borrowed(**given)
        else:
            await self.client.return_license(given["lease_id"])
        return {}


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job ignores it
    if sys.argv[1:] == ["driver-async"]:
        asyncio.run(Asyncio().main())
    else:
        Blocking().main()
