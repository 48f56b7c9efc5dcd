"""How the end of a ``with`` block returns its seats."""

import asyncio
import builtins
import contextlib

import pytest

import cloudlicenses as cl

ENDS = [
    (ValueError(), True),
    (SystemExit(3), None),
    (KeyboardInterrupt(), None),
    (asyncio.CancelledError(), None),
    (GeneratorExit(), None),
    (BaseException("as trio and gevent cancel"), None),
]
if group := getattr(builtins, "BaseExceptionGroup", None):
    ENDS += [(group("", [SystemExit(), ValueError()]), True), (group("", [SystemExit()]), None)]


@pytest.mark.parametrize(("error", "crashed"), ENDS)
def test_what_leaves_a_block_decides(server, connect, error, crashed):
    async def in_asyncio():
        with contextlib.suppress(type(error)):
            async with cl.AsyncLicenseClient(product_id="cad") as client:
                await client.checkout("of the client's block")
                async with client.checkout("of its own block"):
                    raise error

    with contextlib.suppress(type(error)), connect() as client:
        client.checkout("of the client's block")
        with client.checkout("of its own block"):
            raise error
    asyncio.run(in_asyncio())
    assert [body.get("crashed") for body in server.seen("return")] == [crashed] * 4


def test_a_crash_in_one_block_leaves_the_other_leases_alone(server, connect):
    with connect() as client:
        client.checkout("alice")
        with contextlib.suppress(ValueError), client.checkout("bob"):
            raise ValueError
    crash = {"lease_id": "lease-2", "crashed": True}
    assert server.seen("return") == [crash, {"lease_id": "lease-1"}]
