"""The node of the command line: what it is asked, and what it says."""

from __future__ import annotations

import argparse
import asyncio
import json
import os
import secrets
import signal
import sys
import threading
from dataclasses import replace
from itertools import chain
from pathlib import Path
from typing import Any

from tom.company import Company
from tom.drops import Refused
from tom.envelope import NORMAL
from tom.identity import Identity, address_of, pk_of_address
from tom.memory import POLICIES, Config
from tom.message import DELIVERED, EXPIRED, READ
from tom.outputs import Deliver

from . import echo
from .clock import moment
from .driver import Place
from .settings import DEFAULT, HAS_ML_KEM
from .store import Store
from .udp import Udp

EXIT = {DELIVERED: 0, READ: 0, EXPIRED: 1}  # of `send`; 2 is misuse
NOT_PROVEN = 3
CALL_EXIT = {"replied": 0, "refused": 1, "unknown": NOT_PROVEN}
LOOK = 0.5  # seconds between two looks at the node's state


def place_of(text: str) -> Place:
    """`IP:PORT`, an IPv6 address in brackets."""
    ip, _, port = text.rpartition(":")
    return ip.strip("[]"), int(port)


def peer_of(text: str) -> tuple[bytes, Place]:
    address, _, place = text.partition("@")
    try:
        return pk_of_address(address), place_of(place)
    except Refused as why:
        raise ValueError(str(why)) from None


def seed_of(file: Path) -> bytes:
    """The identity's, 64 hex digits. A new one is made where there is no file."""
    try:
        with open(os.open(file, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w", encoding="ascii") as new:
            new.write(secrets.token_hex(32) + "\n")
    except FileExistsError:
        pass
    seed = bytes.fromhex(file.read_text(encoding="ascii").strip())
    if len(seed) != 32:
        raise ValueError(f"{file} holds no seed of 32 bytes")
    return seed


class Speaker:
    """What the node's application hears, a line each: for people, or JSON for programs."""

    def __init__(self, as_json: bool) -> None:
        self._json = as_json
        self.states: dict[bytes, str] = {}
        self.writer: bytes | None = None  # who wrote first
        self.changed = asyncio.Event()

    def say(self, what: str, line: str, /, **fields: Any) -> None:
        try:
            print(json.dumps({"is": what} | fields) if self._json else line, flush=True)
        except BrokenPipeError:  # nobody reads any more: what was to be said is not taken
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
            raise SystemExit(NOT_PROVEN) from None

    def message(self, deliver: Deliver) -> None:
        sender, text = address_of(deliver.sender), deliver.payload.decode(errors="replace")
        fields = {"from": sender, "id": deliver.message.hex(), "payload": deliver.payload.hex(), "text": text}
        self.say("message", f"{sender}: {text}\n  ({deliver.protection})", session=deliver.session, protection=deliver.protection, **fields)
        self.writer = self.writer or deliver.sender
        self.changed.set()

    def state(self, id_: bytes, state: str) -> None:
        self.states[id_] = state
        self.say("state", state, message=id_.hex(), state=state)
        self.changed.set()

    def kept(self, id_: bytes, holders: int) -> None:
        self.say("kept", f"kept by {holders}", message=id_.hex(), holders=holders)

    def no_prekey(self, pk: bytes) -> None:
        """PRE-7."""
        line = f"{address_of(pk)} has been away for long, or somebody wants to open its mail later: it went to its lasting key"
        self.say("noPrekey", line, peer=address_of(pk))

    def twin(self, neighbour: bytes) -> None:
        """LNK-34."""
        line = f"another node runs with this key, says {address_of(neighbour)}: messages reach one of the two"
        self.say("twin", line, peer=address_of(neighbour))

    def link(self, pk: bytes, up: bool) -> None:
        self.say("link", f"{'linked to' if up else 'no link to'} {address_of(pk)}", peer=address_of(pk), up=up)


async def _proof(speaker: Speaker, id_: bytes) -> str:
    while speaker.states.get(id_) not in EXIT:
        speaker.changed.clear()
        await speaker.changed.wait()
    return speaker.states[id_]


async def _send(udp: Udp, speaker: Speaker, to: bytes, text: str, lifetime: int | None, wait: float) -> int:
    """Until there is a proof, or no more patience: then it says how far it knows."""
    id_ = udp.driver.send(moment(), to, text.encode(), None if lifetime is None else lifetime * 1_000, NORMAL)
    udp.wake()
    try:
        state = await asyncio.wait_for(_proof(speaker, id_), wait)
    except asyncio.TimeoutError:
        state = speaker.states.get(id_, "not accepted")  # it could not be written
        speaker.say("unproven", f"not proven after {wait} s; {state}", message=id_.hex(), state=state)
    return EXIT.get(state, NOT_PROVEN)


async def _chat(udp: Udp, speaker: Speaker, to: bytes | None, wait: float) -> int:
    """With `to`, or whoever writes first: line by line, until the input ends."""
    lines, loop, code = asyncio.Queue[str | None](1), asyncio.get_running_loop(), 0

    def read() -> None:  # in a thread of its own, since that cannot be cancelled
        for line in chain(map(str.rstrip, sys.stdin), [None]):
            asyncio.run_coroutine_threadsafe(lines.put(line), loop).result()

    threading.Thread(target=read, daemon=True).start()
    while (line := await lines.get()) is not None:
        while (whom := to or speaker.writer) is None:
            speaker.changed.clear()
            await speaker.changed.wait()
        code = await _send(udp, speaker, whom, line, None, wait) or code
    return code


async def _call(udp: Udp, speaker: Speaker, asked: argparse.Namespace) -> int:
    request, deadline = asked.text.encode().hex(), int(asked.wait * 1_000)
    answer = await udp.request(do="call", service=asked.service, to=[asked.to], hex=request, grant=asked.grant, deadline_ms=deadline)
    if "error" in answer:
        raise Refused(answer["error"])
    text = bytes.fromhex(answer["hex"]).decode(errors="replace")
    speaker.say("called", f"{answer['outcome']}: {answer['reason'] or text}", text=text, **answer)
    return CALL_EXIT[answer["outcome"]]


async def _watch(udp: Udp, speaker: Speaker) -> None:
    """Says when the node's place in the ring changes, and who slows it (PAC-7)."""
    company, flow = udp.driver.node.company, udp.driver.node.flow
    place: dict[str, Any] = {"position": None, "leaves": []}
    slowing: list[bytes] = []
    while True:
        await asyncio.sleep(LOOK)
        if company is not None and place != (new := _place(company)):
            place = new
            line = f"in the ring at {place['position']}, beside {len(place['leaves'])} members"
            speaker.say("ring", line if place["position"] else "not in the ring", **place)
        if slowing != flow.pauses.slowed_by():
            slowing = flow.pauses.slowed_by()
            addresses = [address_of(pk) for pk in slowing]
            speaker.say("slowed", f"slowed by {', '.join(addresses) or 'nobody'}", by=addresses)


def _place(company: Company) -> dict[str, Any]:
    position = company.members.position
    leaves = sorted(address_of(link.pk) for link in company.standing.linked(company.standing.leaves))
    return {"position": None if position is None else f"{position:016x}", "leaves": leaves}


def _config(asked: argparse.Namespace, store: Store | None) -> Config:
    if not HAS_ML_KEM and asked.hybrid in POLICIES:
        raise Refused("hybrid encryption needs the package kyber-py")
    if not HAS_ML_KEM and asked.hybrid is None:
        print("warning: without the package kyber-py, all encryption is classical", file=sys.stderr)
    return replace(
        DEFAULT,
        durable=store is not None,
        copied=store is not None and store.is_copy(),
        open=None if asked.closed else DEFAULT.open,
        hybrid=None if asked.hybrid == "off" else asked.hybrid or DEFAULT.hybrid,
    )


async def _work(udp: Udp, speaker: Speaker, asked: argparse.Namespace) -> int:
    if asked.do == "call":
        return await _call(udp, speaker, asked)
    if asked.do == "send":
        return await _send(udp, speaker, pk_of_address(asked.to), asked.text, asked.lifetime, asked.wait)
    if asked.do == "chat":
        return await _chat(udp, speaker, asked.to and pk_of_address(asked.to), asked.wait)
    return int(await asyncio.Event().wait())


async def run(asked: argparse.Namespace) -> int:
    speaker = Speaker(asked.json)
    me = Identity(secrets.token_bytes(32) if asked.seed_file is None else seed_of(asked.seed_file))
    store = None if asked.store is None else Store(asked.store, me.pk)
    udp = Udp(me, _config(asked, store), secrets.token_bytes(32), asked.listen, speaker, store)
    beside = [asyncio.create_task(_watch(udp, speaker))]
    if asked.echo:
        beside.append(asyncio.create_task(echo.serve(udp)))
    try:
        address, place = address_of(me.pk), f"[{udp.place[0]}]" if ":" in udp.place[0] else udp.place[0]
        speaker.say("ready", f"{address}@{place}:{udp.place[1]}", address=address, ip=udp.place[0], port=udp.place[1])
        udp.start()
        for pk, at in asked.peer:
            udp.driver.keep(moment(), pk, at)
        udp.wake()
        work = asyncio.ensure_future(_work(udp, speaker, asked))
        for name in (signal.SIGINT, signal.SIGTERM):
            asyncio.get_running_loop().add_signal_handler(name, work.cancel)
        return int(await work)
    except asyncio.CancelledError:
        return 0 if asked.do == "listen" else NOT_PROVEN
    finally:
        for task in beside:
            task.cancel()
        udp.driver.leave(moment())
        udp.close()
        if store is not None:
            store.close()


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="node.py", description="A node of ToM. It hands on for others while it runs.")
    parser.add_argument("--seed-file", type=Path, help="the identity; made where there is none")
    parser.add_argument("--store", type=Path, metavar="FILE", help="what is to survive a restart; needs --seed-file")
    parser.add_argument("--listen", type=place_of, default=("0.0.0.0", 0), metavar="IP:PORT")
    parser.add_argument("--peer", type=peer_of, action="append", default=[], metavar="tom1...@IP:PORT", help="a neighbour")
    parser.add_argument("--closed", action="store_true", help="no neighbours but those named, or who dial")
    parser.add_argument("--json", action="store_true", help="a JSON object a line")
    parser.add_argument("--hybrid", choices=[*POLICIES, "off"], help="the policy of hybrid encryption; prefer")
    parser.add_argument("--echo", action="store_true", help="offer everybody the service `echo`")
    do = parser.add_subparsers(dest="do", required=True)
    send = do.add_parser("send", help="send a text, and wait for the proof")
    send.add_argument("to", metavar="TO", help="tom1...")
    send.add_argument("text", metavar="TEXT")
    send.add_argument("--lifetime", type=int, metavar="S", help="how long it may take to arrive; a day")
    send.add_argument("--wait", type=float, default=60, metavar="S", help="how long to wait for the proof")
    chat = do.add_parser("chat", help="each line of the input is a message, which waits for the proof of the one before")
    chat.add_argument("to", metavar="TO", nargs="?", help="tom1...; without it, whoever writes first")
    chat.add_argument("--wait", type=float, default=60, metavar="S", help="how long to wait for each proof")
    call = do.add_parser("call", help="send a request to a service, and print its reply")
    call.add_argument("to", metavar="TO", help="tom1...")
    call.add_argument("service", metavar="SERVICE")
    call.add_argument("text", metavar="TEXT")
    call.add_argument("--grant", metavar="HEX", help="a grant that admits this node")
    call.add_argument("--wait", type=int, default=10, metavar="S", help="how long to wait for the reply")
    do.add_parser("listen", help="print what comes")
    return parser


def main() -> int:
    parser = _parser()
    asked = parser.parse_args()
    if asked.store is not None and asked.seed_file is None:
        parser.error("--store needs --seed-file: records are of one identity")
    try:
        return asyncio.run(run(asked))
    except (Refused, ValueError, OSError) as why:
        print(f"error: {why}", file=sys.stderr)
        return 2
