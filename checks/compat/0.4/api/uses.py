"""A client of the local API, version 3: uses.py CASE FOLDER. It exits with 0 only if the case holds.

It adds its cases to those of version 2, and holds their answers against its own schema.
"""

import ast
import os
import sys
import traceback
from pathlib import Path
from types import ModuleType
from typing import Any


def load_version_2() -> Any:
    """Its last statement runs a case, so it cannot be imported. It takes the schema that lies beside `__file__`."""
    path = Path(os.environ["COMPAT"], "0.3/api/uses.py")
    source = ast.parse(path.read_text())
    source.body.pop()
    module = ModuleType("version_2")
    module.__file__ = __file__
    exec(compile(source, path, "exec"), vars(module))
    return module


v2 = load_version_2()
Node = v2.Node
soon = v2.soon


def version_3() -> None:
    ann = Node("ann")
    version = ann.ask("version")
    assert version["api"] >= 3 and not version.get("embedded")
    status = ann.ask("status")
    assert not any(status.get(it) for it in ("proxy", "proxy_fails", "doubts_grants"))


def hybrid() -> None:
    ann = Node("ann")
    ben = Node("ben")
    port = "org.example.hybrid"
    assert ann.ask("open_port", port=port, public=True, require_hybrid=True)["require_hybrid"]
    sent = ben.ask("send", to=ann.address, hex="01", port=port, require_hybrid=True, wait_ms=v2.WAIT_MS)["id"]
    assert ben.next()["protection"] == "hybrid"
    assert ben.ask("path", id=sent)["protection"] == "hybrid"
    ann.ask("listen", confirm=True, port=port)
    assert ann.next()["message"]["protection"] == "hybrid"
    soon(lambda: ben.ask("encryption", address=ann.address)["pinned"])

    waiting = ben.ask("submit", to=v2.ABSENT, hex="", require_hybrid=True, wait_ms=v2.WAIT_MS)["id"]
    soon(lambda: any(it["id"] == waiting and it.get("awaits_key") for it in ben.ask("outbox")))


def unpin() -> None:
    """Dan has shut down, so no new key can come."""
    ben = Node("ben")
    dan = (v2.ROOT / "dan.id").read_text()
    assert ben.ask("encryption", address=dan)["pinned"]
    assert ben.ask("unpin", address=dan)["ok"]
    assert not ben.ask("encryption", address=dan)["pinned"]


def pin() -> None:
    ben = Node("ben")
    dan = Node("dan")
    (v2.ROOT / "dan.id").write_text(dan.address)
    dan.ask("submit", to=ben.address, hex="", require_hybrid=True)
    soon(lambda: ben.ask("encryption", address=dan.address)["pinned"])


def safety_number() -> None:
    ann = Node("ann")
    ben = Node("ben")
    digits = ann.ask("safety_number", address=ben.address)["digits"]
    assert len(digits) == 60 and digits == ben.ask("safety_number", address=ann.address)["digits"]


def contacts() -> None:
    ann = Node("ann")
    stranger = "tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd"
    ann.ask("submit", to=stranger, hex="", automatic=True)
    assert stranger not in [it["address"] for it in ann.ask("contacts")]
    ann.ask("submit", to=stranger, hex="")
    assert stranger in [it["address"] for it in ann.ask("contacts")]


def one_taken() -> None:
    ann = Node("ann")
    ben = Node("ben")
    port = "org.example.taken"
    ann.ask("open_port", port=port, public=True)
    for payload in "01", "02":
        ben.ask("send", to=ann.address, hex=payload, port=port, wait_ms=v2.WAIT_MS)
        assert ben.next()["delivered"]
    ann.ask("listen", confirm=True, window=2, port=port)
    first = ann.next()["message"]
    second = ann.next()["message"]
    ann.tell("taken", **{"from": second["from"], "id": second["id"]})
    ann.ask("stop")
    ann.ask("listen", confirm=True, port=port)
    assert ann.next()["message"]["id"] == first["id"]


def multiplex() -> None:
    ann = Node("ann")
    ben = Node("ben")
    ann.ask("serve", service="echo", public=True)
    assert ben.ask("multiplex")["ok"]
    for tag in 1, 2:
        ben.tell("call", service="echo", to=[ann.address], hex=f"{tag:02x}", deadline_ms=v2.WAIT_MS, tag=tag)
    calls = [ann.ask("accept", service="echo") for _ in range(2)]
    for call in reversed(calls):
        ann.ask("reply", stream=call["stream"], hex=call["request"])
        answer = ben.next("multiplex_answer")
        assert answer["tag"] == int(call["request"]) and answer["reply"]["hex"] == call["request"]


def deferred() -> None:
    ann = Node("ann")
    ben = Node("ben")
    ann.ask("serve", service="down", public=True, deferred=True)
    ben.tell("connect", service="down", to=[ann.address], deadline_ms=v2.WAIT_MS)
    accepted = ann.ask("accept", service="down")
    ann.ask("stream_close", stream=accepted["stream"])
    assert not ben.next("error")["input"]


def narrow_grants() -> None:
    ann = Node("ann")
    ben = Node("ben")
    ann.ask("serve", service="both")
    for_topic = ann.ask("grant", holder=ben.address, service="both", only_topic=True)["grant"]
    for_service = ann.ask("grant", holder=ben.address, service="both", only_service=True)["grant"]
    assert ann.ask("confirm_grants", grants=[for_service], issuers=[])["ok"]
    request = {"service": "both", "to": [ann.address], "hex": "", "deadline_ms": v2.WAIT_MS}
    assert ben.ask("call", grant=for_topic, **request)["outcome"] == "refused"
    ben.tell("call", grant=for_service, **request)
    assert ann.ask("accept", service="both")["from"] == ben.address


def awkward_files() -> None:
    ann = Node("ann")
    ben = Node("ben")
    events = v2.events_of("ben")
    folder = v2.ROOT / "awkward"
    folder.mkdir()
    (folder / "note").write_text("a note")
    (folder / "link").symlink_to("note")
    ann.ask("send_file", to=ben.address, path=str(folder), skip_unsendable=True)
    offer = events.until(event="transfer", state="offered")["id"]
    assert [len(it["skipped"]) for it in ann.ask("transfers") if it["name"] == "awkward"] == [1]
    ben.ask("get_file", transfer=offer, into=str(v2.ROOT), rename=True)
    events.until(event="transfer", id=offer, state="done")
    assert (v2.ROOT / "awkward (1)/note").read_text() == "a note"


def handover() -> None:
    ann = Node("ann")
    ben = Node("ben")
    events = v2.events_of("ben")
    group = ann.ask("create_group", name="heirloom")["group"]
    ann.ask("invite_member", group=group, address=ben.address)
    events.until(event="group", group=group, state="invited")
    ben.ask("accept_invitation", group=group)
    events.until(event="group", group=group, state="member")
    assert ann.ask("post", group=group, hex="6869")["written"] > 0
    soon(lambda: ann.ask("posts", group=group)[0]["delivered"])
    assert ann.ask("set_admin", group=group, address=ben.address, admin=True, owner=True)["ok"]
    soon(lambda: any(it["owner"] == ben.address for it in ben.ask("groups")))
    assert ben.ask("set_admin", group=group, address=ann.address, admin=True, owner=True, force=True)["ok"]


if __name__ == "__main__":
    try:
        v2.narrow_events()
        cases = vars(v2.v1) | vars(v2) | globals()
        cases[sys.argv[1]]()
    except Exception as error:
        frames = traceback.extract_tb(error.__traceback__)
        lines = [f"{it.name}:{it.lineno}" for it in frames if it.filename.endswith("uses.py")]
        sys.exit(f"lines {lines[1:]}: {error!r}")
