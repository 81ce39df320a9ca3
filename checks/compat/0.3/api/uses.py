"""A client of the local API, version 2: uses.py CASE FOLDER. It exits with 0 only if the case holds.

It adds its cases to those of ../api/uses.py, and shares that one's nodes, connection and reading of a schema.
"""

import ast
import json
import sys
import traceback
from pathlib import Path
from types import ModuleType
from typing import Any

HERE = Path(__file__).parent
DEFS = json.loads((HERE / "schema.json").read_text())["$defs"]


def load_version_1() -> Any:
    """Its last statement runs a case, so it cannot be imported."""
    path = HERE.parent / "api/uses.py"
    source = ast.parse(path.read_text())
    source.body.pop()
    module = ModuleType("version_1")
    module.__file__ = str(path)
    exec(compile(source, path, "exec"), vars(module))
    return module


v1 = load_version_1()
v1.DEFS = DEFS
Node, soon, ROOT, ABSENT = v1.Node, v1.soon, v1.ROOT, v1.ABSENT
WAIT_MS = v1.WAIT * 1000


def narrow_events() -> None:
    """The last choice is for later events, and would let a known one pass with any fields."""
    choices = DEFS["event"]["oneOf"]
    known = "|".join(it["properties"]["event"]["const"] for it in choices[:-1])
    choices[-1]["properties"]["event"]["pattern"] = f"^(?!({known})$)"


def events_of(who: str) -> Any:
    events = Node(who)
    events.ask("events")
    return events


def version() -> None:
    ann = Node("ann")
    assert ann.ask("version")["api"] >= 2
    assert ann.ask("status")["queues"]["outgoing"]["max_messages"] >= 20_000
    soon(lambda: ann.ask("anchor")["answered"] > 0)
    assert ann.ask("set_anchor", hex="cd" * 32, unconfirmed=True)["set"] == {"version": 1, "confirmed": False}


def many() -> None:
    ann, ben = Node("ann"), Node("ben")
    for tag in range(5):
        ben.tell("send", to=ann.address, hex=f"{tag:02x}", wait_ms=WAIT_MS, tag=tag)
    answers = [ben.next() for _ in range(10)]
    assert {it["tag"] for it in answers if it["delivered"]} == set(range(5))
    ben.tell("send", to=ben.address, hex="", wait_ms=0, tag=9)
    assert ben.next("error")["tag"] == 9

    ann.ask("listen", confirm=True, window=8)
    assert [ann.next()["message"]["hex"] for _ in range(5)] == ["00", "01", "02", "03", "04"]
    ann.tell("taken", count=5)
    assert ann.ask("stop")["listening"] is False
    assert ann.ask("status")["waiting"] == 0


def ports() -> None:
    ann, ben, events = Node("ann"), Node("ben"), events_of("ben")
    port = "org.example.chat"
    opened = ann.ask("open_port", port=port, allow=[ben.address], public=False)
    assert (opened["port"], opened["allow"], opened["public"]) == (port, [ben.address], False)
    assert ann.ask("ports") == [opened]

    sent = ben.ask("submit", to=ann.address, hex="01", port=port, life_s=600, trace=True, quiet=True)["id"]
    events.until(event="message", id=sent, state="delivered")
    ben.ask("send", to=ann.address, hex="02", port=port, wait_ms=WAIT_MS)
    assert ben.next()["delivered"]
    ben.ask("follow", to=ann.address, hex="03", port=port, trace=False)
    ben.until(state="delivered")

    assert ann.ask("close_port", port=port)["ok"]
    assert ann.ask("ports") == []
    ann.ask("listen", confirm=True, window=3, port=port)
    assert [ann.next()["message"]["hex"] for _ in range(3)] == ["01", "02", "03"]


def invites() -> None:
    ben, dan, events = Node("ben"), Node("dan"), events_of("dan")
    assert ben.ask("invite")["name"] == "Ben"
    made = ben.ask("invite", at=["127.0.0.1:4002"], name="Benjamin")
    assert (made["address"], made["places"]) == (ben.address, ["127.0.0.1:4002"])
    assert dan.ask("join", invite=made["invite"]).items() >= {"address": ben.address, "name": "Benjamin"}.items()
    dan.send(ben, b"joined")
    assert dan.refuses("join", invite="tom://nobody")
    events.until(event="session", peer=ben.address)


def broadcasts() -> None:
    ann, ben = Node("ann"), Node("ben")
    assert ann.ask("broadcasts")["listening"]
    assert ben.ask("broadcast", hex="6869")["ok"]
    assert ann.next()["broadcast"]["hex"] == "6869"


def calls() -> None:
    ann, ben = Node("ann"), Node("ben")
    offer = {"service": "shout", "allow": [ben.address], "public": False, "tags": ["loud"]}
    tool = {"description": "Shouts.", "input_schema": '{"type":"object"}'}
    assert ann.ask("serve", list=True, **offer, **tool)["ok"]
    [served] = ann.ask("services")
    assert served.items() >= {"listed": True, **offer, **tool}.items()
    soon(lambda: [it["address"] for it in ben.ask("find", service="shout", tags=["loud"])] == [ann.address])

    ben.tell("call", service="shout", tags=["loud"], hex="6869", idempotent=True, deadline_ms=WAIT_MS)
    call = ann.ask("accept", service="shout")
    assert (call["from"], call["request"]) == (ben.address, "6869")
    assert ann.ask("reply", stream=call["stream"], hex="4849")["ok"]
    assert ben.next().items() >= {"outcome": "replied", "hex": "4849", "provider": ann.address}.items()

    assert ann.ask("unserve", service="shout")["ok"]
    assert ben.ask("call", service="shout", to=[ann.address], hex="", deadline_ms=WAIT_MS)["outcome"] == "refused"


def read_all(node: Any, stream: int) -> str:
    chunks = [node.ask("stream_read", stream=stream)]
    while not chunks[-1]["ended"]:
        chunks.append(node.ask("stream_read", stream=stream))
    return "".join(it["hex"] for it in chunks)


def streams() -> None:
    ann, ben = Node("ann"), Node("ben")
    ann.ask("serve", service="pipe", public=True)
    ben.tell("connect", service="pipe", to=[ann.address], deadline_ms=WAIT_MS)
    accepted = ann.ask("accept", service="pipe")
    connected = ben.next()
    assert (accepted["request"], connected["provider"]) == (None, ann.address)
    ends = [(ben, connected["stream"]), (ann, accepted["stream"])]
    for node, stream in ends:
        assert node.ask("stream_write", stream=stream, hex="ab" * 30_000)["ok"]
        assert node.ask("stream_write", stream=stream, hex="cd", end=True)["ok"]
    for node, stream in ends:
        assert read_all(node, stream) == "ab" * 30_000 + "cd"
    for node, stream in ends:
        assert node.ask("stream_wait", stream=stream)["ok"]
    for node, stream in ends:
        assert node.ask("stream_close", stream=stream)["ok"]


def grants() -> None:
    ann, ben, cat = Node("ann"), Node("ben"), Node("cat")
    ann.ask("serve", service="safe")
    granted = ann.ask("grant", holder=ben.address, service="safe", rights=3, depth=1, life_s=3600)
    assert ann.ask("grants") == [granted]
    passed = ben.ask("grant", holder=cat.address, service="safe", rights=1, life_s=600, parent=granted["grant"])

    request = {"service": "safe", "to": [ann.address], "hex": "", "deadline_ms": WAIT_MS}
    cat.tell("call", grant=passed["grant"], **request)
    call = ann.ask("accept", service="safe")
    assert (call["from"], call["rights"]) == (cat.address, 1)
    ann.ask("reply", stream=call["stream"], hex="")
    assert cat.next()["outcome"] == "replied"

    assert ann.ask("revoke", grant=granted["grant"], providers=[ben.address])["ok"]
    assert ann.ask("grants") == []
    assert cat.ask("call", grant=passed["grant"], **request)["outcome"] == "refused"


def note(name: str) -> tuple[str, Path]:
    """A new file, and an empty folder to fetch it into."""
    (ROOT / name).write_text("a note")
    into = ROOT / f"{name}-in"
    into.mkdir()
    return str(ROOT / name), into


def files() -> None:
    ann, ben, at_ann, at_ben = Node("ann"), Node("ben"), events_of("ann"), events_of("ben")
    path, into = note("offered")
    sent = ann.ask("send_file", to=ben.address, path=path)["id"]
    offer = at_ben.until(event="transfer", state="offered", outgoing=False, peer=ann.address)["id"]
    assert [(it["id"], it["name"], it["size"], it["files"]) for it in ben.ask("transfers")] == [(offer, "offered", 6, 1)]
    ben.ask("get_file", transfer=offer, into=str(into))
    at_ann.until(event="transfer", id=sent, state="done")
    at_ben.until(event="transfer", id=offer, state="done")
    assert (into / "offered").read_text() == "a note"

    path, _ = note("declined")
    sent = ann.ask("send_file", to=ben.address, path=path)["id"]
    offer = at_ben.until(event="transfer", state="offered")["id"]
    assert ben.ask("cancel_transfer", transfer=offer)["state"] == "cancelled"
    at_ann.until(event="transfer", id=sent, state="cancelled")


def groups() -> None:
    ann, ben, cat, at_ann, at_ben = Node("ann"), Node("ben"), Node("cat"), events_of("ann"), events_of("ben")
    group = ann.ask("create_group", name="club")["group"]

    def roles(node: Any) -> dict[str, str]:
        return {it["address"]: it["role"] for it in node.ask("members", group=group)}

    for guest in ben, cat:
        assert ann.ask("invite_member", group=group, address=guest.address)["ok"]
    soon(lambda: cat.ask("groups"))
    assert cat.ask("decline_invitation", group=group)["ok"]
    at_ann.until(event="declined", group=group, by=cat.address)
    at_ben.until(event="group", group=group, state="invited")
    assert [(it["name"], it["inviter"], it["owner"]) for it in ben.ask("groups")] == [("club", ann.address, ann.address)]
    ben.ask("accept_invitation", group=group)
    at_ben.until(event="group", group=group, state="member")
    assert roles(ann) == {ann.address: "owner", ben.address: "member"}

    post = ann.ask("post", group=group, hex="6869")["id"]
    at_ben.until(event="post", group=group, id=post, author=ann.address)
    at_ann.until(event="proven", group=group, id=post, members=[ben.address])
    assert [(it["address"], it["proven"]) for it in ann.ask("proofs", group=group, post=post)] == [(ben.address, True)]
    [first] = ben.ask("posts", group=group)
    assert (first["id"], first["hex"]) == (post, "6869")

    path, into = note("posted")
    post = ann.ask("post_file", group=group, path=path)["id"]
    [second] = ben.ask("posts", group=group, after=first["place"], wait=True)
    assert (second["id"], second["file"]["name"]) == (post, "posted")
    assert ben.ask("fetch_file", group=group, post=post, into=str(into))["state"] == "done"
    assert (into / "posted").read_text() == "a note"

    assert ann.ask("set_admin", group=group, address=ben.address, admin=True)["ok"]
    soon(lambda: roles(ben)[ben.address] == "admin")
    assert ann.ask("set_admin", group=group, address=ben.address, admin=False, undo=True)["ok"]
    assert ann.ask("remove_member", group=group, address=ben.address)["ok"]
    at_ben.until(event="group", group=group, state="left")
    assert ann.ask("leave_group", group=group, force=True)["ok"]


def topics() -> None:
    ann, ben = Node("ann"), Node("ben")
    name = {"name": f"news@{ann.address}", "secret": "nobody guesses this"}
    topic = ann.ask("subscribe", **name)["topic"]
    assert ben.ask("subscribe", **name)["topic"] == topic
    grant = ann.ask("grant", holder=ben.address, service="news", rights=1)["grant"]

    # Nothing proves a publication, and one is lost until the subscribers have found each other.
    def arrives() -> bool:
        ben.ask("publish", topic=topic, hex="6869", grant=grant)
        return bool(ann.ask("publications", topic=topic))

    soon(arrives)
    first = ann.ask("publications", topic=topic, after=0, wait=True)[0]
    assert (first["hex"], first["publisher"]) == ("6869", ben.address)
    assert [it["topic"] for it in ann.ask("subscriptions")] == [topic]
    assert ann.ask("unsubscribe", topic=topic)["ok"]
    assert ann.ask("subscriptions") == []


def blocks() -> None:
    ann = Node("ann")
    assert ann.ask("block", address=ABSENT)["ok"]
    assert ann.ask("blocked") == [ABSENT]
    assert ann.ask("unblock", address=ABSENT)["ok"]
    assert ann.ask("blocked") == []


def shutdown() -> None:
    dan, events = Node("dan"), events_of("dan")
    assert dan.ask("shutdown")["ok"]
    # This returns once the node has closed the connection.
    events.lines.read()


try:
    narrow_events()
    cases = vars(v1) | globals()
    cases[sys.argv[1]]()
except Exception as error:
    frames = traceback.extract_tb(error.__traceback__)
    lines = [f"{Path(it.filename).parent.name}:{it.lineno}" for it in frames if it.filename.endswith("uses.py")]
    sys.exit(f"lines {lines[1:]}: {error!r}")
