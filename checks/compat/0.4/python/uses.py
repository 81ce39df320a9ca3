"""Uses what `tom-protocol` 0.4 added: uses.py CASE. It exits with 0 only if the case holds."""

import asyncio
import dataclasses
import inspect
import sys
import typing
from collections.abc import Iterator
from pathlib import Path

import tom_protocol
from tom_protocol import Client, Message, api, blocking, engine

LOCAL = "127.0.0.1:0"
WAIT = 120
ABSENT = "tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4"


def parts_of(kind: type) -> Iterator[str]:
    """What a program can name in a class: keys, fields in their order, methods and their parameters."""
    if typing.is_typeddict(kind):
        yield from (f"[{key}]" for key in kind.__annotations__)
        return
    if dataclasses.is_dataclass(kind):
        yield from (f"({place}={it.name})" for place, it in enumerate(dataclasses.fields(kind)) if it.name[0] != "_")
    for name, member in inspect.getmembers(kind):
        is_own = any(name in vars(it) for it in kind.__mro__ if it.__module__.startswith("tom_protocol"))
        if name[0] == "_" or not is_own:
            continue
        yield f".{name}"
        if inspect.isfunction(member):
            yield from (f".{name}({it})" for it in inspect.signature(member).parameters if it != "self")


def public_names() -> Iterator[str]:
    for module in tom_protocol, api, blocking, engine:
        types = [name for name in vars(module) if name[0].isupper() and not hasattr(typing, name)]
        for name in getattr(module, "__all__", types):
            path = f"{module.__name__}.{name}"
            yield path
            if isinstance(kind := getattr(module, name), type):
                yield from (path + part for part in parts_of(kind))


async def print_names() -> None:
    print(*sorted(public_names()), sep="\n")


async def names() -> None:
    promised = Path(__file__).with_name("names.txt").read_text().split()
    gone = set(promised) - set(public_names())
    assert promised and not gone, sorted(gone)


async def hybrid() -> None:
    async with Client(listen=LOCAL, hybrid_only=True) as bob, Client(listen=LOCAL, join=await bob.invite()) as alice:
        sending = await alice.submit(bob.address, b"hello", require_hybrid=True)
        message = await bob.receive(timeout=WAIT)
        await sending.wait_delivered(timeout=WAIT)
        assert sending.protection == message.protection == "hybrid"
        encryption = await alice.call({"do": "encryption", "address": bob.address})
        assert encryption["protection"] == "hybrid"
        assert [it["address"] for it in await alice.call({"do": "contacts"})] == [bob.address]

        hers = await alice.call({"do": "safety_number", "address": bob.address})
        his = await bob.call({"do": "safety_number", "address": alice.address})
        assert hers["digits"] == his["digits"]
        waiting = await alice.submit(ABSENT, b"waits", require_hybrid=True)
        assert waiting.protection is None


async def without_asyncio() -> None:
    await asyncio.to_thread(block)


def block() -> None:
    with (
        blocking.Client(listen=LOCAL, hybrid_only=True) as bob,
        blocking.Client(listen=LOCAL, join=bob.invite()) as alice,
    ):
        sending = alice.submit(bob.address, b"hello", require_hybrid=True)
        message = bob.receive(timeout=WAIT)
        sending.wait_delivered(timeout=WAIT)
        assert sending.protection == message.protection == "hybrid"


async def member() -> None:
    """Two engines in memory, on a simulated clock."""
    nodes = {
        (f"10.0.0.{number}", 4000): engine.Engine(bytes([number]) * 32, 0.0, member=True, hybrid_only=True)
        for number in (1, 2)
    }
    alice, bob = nodes.values()
    for node in nodes.values():
        node.clock(0.0, 1_800_000_000)
    alice.call(0.0, {"do": "join", "invite": f"tom://{bob.address}@10.0.0.2:4000"})
    alice.send(0.0, bob.address, b"hello")
    for step in range(30_000):
        now = step * 0.02
        for place, node in nodes.items():
            node.tick(now)
            while output := node.poll():
                if isinstance(output, engine.Packet):
                    nodes[output.to].packet(now, output.data, place)
                elif isinstance(output, Message):
                    assert output.protection == "hybrid"
                    return
    raise AssertionError("no message arrives")


if __name__ == "__main__":
    # The report shows only the start of what a case says.
    sys.tracebacklimit = 2
    asyncio.run(globals()[sys.argv[1]]())
