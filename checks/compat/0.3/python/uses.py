"""Uses what `tom-protocol` 0.3 added: uses.py CASE [ARGUMENT...]. It exits with 0 only if the case holds."""

import asyncio
import contextlib
import dataclasses
import inspect
import json
import math
import subprocess
import sys
import traceback
import typing
from collections.abc import AsyncIterator, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from unittest import TestCase

import tom_protocol
from tom_protocol import (
    Broadcast, Client, Incoming, Message, Notice, RefusedError, Service, StateChanged, StreamWriter, TomError,
    UnknownOutcomeError, UnprovenError, api, blocking, engine,
)

LOCAL = "127.0.0.1:0"
WAIT = 30
PORT = "org.example.chat"
ABSENT = "tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4"
raises = TestCase().assertRaises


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
    assert issubclass(UnknownOutcomeError, TomError) and issubclass(blocking.UnprovenError, UnprovenError)


@contextlib.asynccontextmanager
async def pair() -> AsyncIterator[tuple[Client, Client]]:
    async with Client(listen=LOCAL, name="Bob") as bob, Client(listen=LOCAL, join=await bob.invite()) as alice:
        sending = await alice.submit(bob.address, b"hello")
        await bob.receive(timeout=WAIT)
        await sending.wait_delivered(timeout=WAIT)
        yield alice, bob


async def requests() -> None:
    async with pair() as (alice, bob):
        assert (await bob.call({"do": "status"}))["name"] == "Bob"
        with raises(ValueError):
            await bob.call({"do": "join", "invite": "tom://nobody"})

        broadcasts = bob.broadcasts()
        await alice.call({"do": "broadcast", "hex": "6869"})
        assert await anext(broadcasts) == Broadcast(b"hi", alice.address)

        events = bob.events()
        group = (await alice.call({"do": "create_group", "name": "club"}))["group"]
        await alice.call({"do": "invite_member", "group": group, "address": bob.address})
        async for it in events:
            if isinstance(it, Notice) and it.event == {**it.event, "event": "group", "group": group, "state": "invited"}:
                break
        assert [it["name"] for it in await bob.call({"do": "groups"})] == ["club"]


async def messages() -> None:
    async with pair() as (alice, bob):
        opened = await bob.call({"do": "open_port", "port": PORT, "allow": [alice.address]})
        sending = await alice.submit(bob.address, b"on a port", port=PORT)
        message = await bob.receive(timeout=WAIT, port=PORT)
        assert (message.id, message.port, message.late) == (sending.message_id, opened["number"], False)
        reading = asyncio.ensure_future(anext(bob.messages(port=PORT)))
        await alice.send(bob.address, b"again", port=PORT, timeout=WAIT)
        assert (await reading).text == "again"

        await alice.submit(bob.address, b"fails")
        with raises(KeyError):
            async with bob.hold(timeout=WAIT, set_aside=math.inf) as message:
                raise KeyError(message.text)
        await alice.submit(bob.address, b"passes")
        async with bob.hold(timeout=WAIT) as message:
            assert message.text == "passes"


async def shout(incoming: Incoming) -> None:
    if incoming.request == b"abort":
        incoming.abort()
    elif incoming.is_call:
        await incoming.reply(incoming.request.upper() + bytes([incoming.rights & 0xFF]))
    else:
        reader, writer = incoming.stream()
        writer.write((await reader.read()).upper())
        writer.close()


async def services() -> None:
    async with pair() as (alice, bob):
        granted = await bob.call({"do": "grant", "holder": alice.address, "service": "shout", "rights": 3})
        way: dict[str, Any] = {"to": bob.address, "grant": granted["grant"], "timeout": WAIT}
        service = await bob.serve("shout", listed=True, tags="loud", description="Shouts.", input_schema={"type": "object"})
        async with service:
            assert isinstance(service, Service)
            running = asyncio.create_task(service.run(shout))
            assert await alice.call_service("shout", b"a call", idempotent=True, **way) == b"A CALL\3"
            with raises(RefusedError):
                await alice.call_service("shout", b"no grant", to=bob.address, timeout=WAIT)
            with raises(UnknownOutcomeError):
                await alice.call_service("shout", b"abort", **way)

            reader, writer = await alice.connect("shout", **way)
            assert isinstance(writer, StreamWriter)
            writer.write(b"a stream")
            writer.write_eof()
            assert await reader.read() == b"A STREAM"
            await writer.finish()
            writer.close()
        await running


async def without_asyncio() -> None:
    await asyncio.to_thread(block)


def block() -> None:
    with blocking.Client(listen=LOCAL) as bob, blocking.Client(listen=LOCAL, join=bob.invite()) as alice:
        events = alice.events()
        sending = alice.submit(bob.address, b"hi")
        with bob.hold(timeout=WAIT) as message:
            assert (message.text, message.id) == ("hi", sending.message_id)
        sending.wait_delivered(timeout=WAIT)
        bob.mark_read(message)
        assert StateChanged(sending.id, "read") in events
        assert alice.call({"do": "path", "id": sending.id.hex()})
        assert bob.address in alice.status().neighbours

        with raises(blocking.UnprovenError) as caught:
            alice.send(ABSENT, b"lost", timeout=0.1)
        assert caught.exception.sending
        alice.recall(caught.exception.sending.id)
        assert alice.outbox() == []

        with bob.serve("pipe", allow=alice.address) as service, ThreadPoolExecutor() as pool:
            connecting = pool.submit(alice.connect, "pipe", to=bob.address, timeout=WAIT)
            incoming = service.accept(timeout=WAIT)
            assert (incoming.sender, incoming.is_call) == (alice.address, False)
            with incoming.stream() as his, connecting.result() as hers:
                hers.write(b"a stream")
                hers.write_eof()
                assert his.read() == b"a stream"
                hers.finish()

            calling = pool.submit(alice.call_service, "pipe", b"ping", to=bob.address, timeout=WAIT)
            next(iter(service)).reply(b"pong")
            assert calling.result() == b"pong"


async def member() -> None:
    """Two engines in memory, on a simulated clock."""
    now = 0.0
    places: list[engine.Endpoint] = [("10.0.0.1", 4000), ("10.0.0.2", 4000)]
    alice, bob = nodes = [engine.Engine(bytes([n]) * 32, now, member=True, name=f"Node {n}") for n in (1, 2)]
    outputs: list[engine.Output] = []
    for node, place in zip(nodes, places, strict=True):
        node.clock(now, 1_800_000_000)
        node.advertise(now, [place])

    def step() -> None:
        nonlocal now
        now += 0.02
        assert now < 600, "it does not happen"
        for node, place in zip(nodes, places, strict=True):
            node.tick(now)
            while output := node.poll():
                if isinstance(output, engine.Packet):
                    nodes[places.index(output.to)].packet(now, output.data, place)
                    continue
                if isinstance(output, Message):
                    node.done(now, output.id)
                outputs.append(output)

    def first(kind: type) -> Any:
        while not (found := [it for it in outputs if isinstance(it, kind)]):
            step()
        outputs.remove(found[0])
        return found[0]

    def ask(node: engine.Engine, request: Any) -> Any:
        number = node.call(now, request)
        reply = first(engine.Reply)
        assert reply.request == number
        return reply.result()

    invite = ask(bob, {"do": "invite"})["invite"]
    assert ask(alice, {"do": "join", "invite": invite})["name"] == "Node 2"
    with raises(ValueError):
        ask(alice, {"do": "join", "invite": "tom://nobody"})
    sent = alice.send(now, bob.address, bytes(engine.Engine.MAX_LONG_PAYLOAD))
    message = first(Message)
    assert message.id == alice.message_id(sent) and len(message.data) >= 65_399
    ask(alice, {"do": "broadcast", "hex": "6869"})
    assert first(Broadcast) == Broadcast(b"hi", alice.address)


async def command(tom: str, folder: str) -> None:
    async with Client(folder, listen=LOCAL) as node:
        status = json.loads(subprocess.check_output([tom, "--data", folder, "--json", "status"]))
        assert status["address"] == node.address


try:
    asyncio.run(globals()[sys.argv[1]](*sys.argv[2:]))
except Exception as error:
    lines = [it.lineno for it in traceback.extract_tb(error.__traceback__) if it.filename == __file__]
    sys.exit(f"lines {lines[1:]}: {error!r}")
