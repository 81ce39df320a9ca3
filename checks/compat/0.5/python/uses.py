"""Uses what `tom-protocol` 0.5 added: uses.py CASE. It exits with 0 only if the case holds."""

import asyncio
import runpy
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tom_protocol import Client, ClosedError, CodedError, RefusedError, UnprovenError, blocking

LOCAL = "127.0.0.1:0"
WAIT = 120
ABSENT = "tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4"
HERE = Path(__file__).parent
public_names = runpy.run_path(str(HERE / "../../0.4/python/uses.py"))["public_names"]


async def print_names() -> None:
    print(*sorted(public_names()), sep="\n")


async def names() -> None:
    promised = (HERE / "names.txt").read_text().split()
    gone = set(promised) - set(public_names())
    assert promised and not gone, sorted(gone)


@contextmanager
def fails(kind: type[Exception], code: str, retry: bool = False) -> Iterator[None]:
    try:
        yield
    except CodedError as error:
        assert (error.code, error.retry) == (code, retry), error.code
        assert isinstance(error, kind), type(error)
    else:
        raise AssertionError(f"no {code}")


async def codes() -> None:
    async with Client(listen=LOCAL) as bob, Client(listen=LOCAL, join=await bob.invite()) as alice:
        with fails(ValueError, "too_large"):
            await alice.send(bob.address, bytes(65_400))
        sending = await alice.submit(ABSENT, b"hello")
        with fails(UnprovenError, "unproven"):
            await sending.wait_delivered(timeout=0.1)
        with fails(RefusedError, "no_service"):
            await alice.call_service("nothing", b"", to=bob.address, timeout=WAIT)
        with fails(ConnectionRefusedError, "no_service"):
            await alice.connect("nothing", to=bob.address, timeout=WAIT)
        with fails(RefusedError, "no_answer", retry=True):
            await alice.call_service("nothing", b"", to=ABSENT, timeout=0.2)
    with fails(ClosedError, "node_stopped"):
        await alice.send(ABSENT, b"too late")


async def address_book() -> None:
    with tempfile.TemporaryDirectory() as parent:
        folder = Path(parent, "alice")
        async with Client(folder, listen=LOCAL) as alice:
            await alice.call({"do": "set_name", "name": "Ben", "address": ABSENT})
            await alice.call({"do": "set_verified", "address": ABSENT, "verified": True})
        async with Client(folder, listen=LOCAL) as alice:
            [ben] = await alice.call({"do": "people"})
            assert (ben["address"], ben["names"], ben["verified"]) == (ABSENT, ["Ben"], True)


async def without_asyncio() -> None:
    await asyncio.to_thread(block)


def block() -> None:
    with blocking.Client(listen=LOCAL) as alice, fails(ValueError, "not_found"):
        alice.call({"do": "remove_name", "name": "Nobody"})


if __name__ == "__main__":
    # The report shows only the start of what a case says.
    sys.tracebacklimit = 2
    asyncio.run(globals()[sys.argv[1]]())
