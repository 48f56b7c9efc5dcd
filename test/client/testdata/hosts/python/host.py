import asyncio
import atexit
import gc
import locale
import logging
import os
import random
import signal
import socket
import ssl
import sys
import threading
import warnings
import weakref

import anyio
import certifi
import httpx
from cryptography.hazmat.primitives.asymmetric import ed25519


async def root_key():
    ed25519.Ed25519PrivateKey.generate().sign(b"the host's own")
    certifi.where()  # its first call adds an exit hook
    async with httpx.AsyncClient() as http:
        reply = await http.get(os.environ["LICENSE_SERVER_URL"] + "/.well-known/jwks.json")
    return reply.json()["root_key"]


def state():
    # Whatever a library would patch or configure is a member of one of these.
    shared = (asyncio, asyncio.events, socket, socket.socket, ssl, ssl.SSLContext, sys, threading,
              logging, anyio, httpx, httpx.AsyncHTTPTransport, ed25519)  # fmt: skip
    loggers = map(logging.getLogger, ("", "asyncio", "httpx", "httpcore"))
    return {
        **{f"{one.__name__}.{name}": value for one in shared for name, value in vars(one).items()},
        "environment": dict(os.environ),
        "exit hooks": atexit._ncallbacks(),
        "garbage collector": (gc.isenabled(), gc.get_threshold()),
        "imports": (sys.path[:], sys.meta_path[:]),
        "locale": locale.setlocale(locale.LC_ALL),
        "logging": [(one.level, one.propagate, one.handlers[:], one.filters[:]) for one in loggers],
        "random": random.getstate(),
        "signals": [signal.getsignal(number) for number in signal.valid_signals()],
        "socket timeout": socket.getdefaulttimeout(),
        "threads that delay the exit": [one for one in threading.enumerate() if not one.daemon],
        "warnings": warnings.filters[:],
    }


def unchanged(step):
    now = state()
    changed = [name for name, was in before.items() if now.get(name) != was]
    assert not changed, f"{step} has changed {changed}"


async def in_asyncio():
    async with cloudlicenses.AsyncLicenseClient(**options) as client, client.checkout("bob"):
        await root_key()


options = {"product_id": "davinci-configurator-se", "version": "8.2.0", "vendor_id": "vector-de"}
options["root_key"] = anyio.run(root_key)
weakref.finalize(root_key, int)  # the first finalizer of a program adds an exit hook
before = state()

import cloudlicenses  # noqa: E402

before["exit hooks"] += 1  # it returns the seats
unchanged("the import")
lease = cloudlicenses.LicenseClient(**options).checkout("ann")  # left to the exit hook
unchanged("a checkout")
anyio.run(in_asyncio)
unchanged("a checkout in asyncio")
print("Unchanged after", lease.id)
