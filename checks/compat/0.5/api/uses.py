"""A client of the local API as of 0.5: uses.py CASE FOLDER. It exits with 0 only if the case holds.

It adds its cases to those of 0.4, and holds their answers against its own schema.
"""

import os
import sys
import traceback
from pathlib import Path
from types import ModuleType
from typing import Any


def load_version_3() -> Any:
    """It takes the schema that lies beside `__file__`."""
    path = Path(os.environ["COMPAT"], "0.4/api/uses.py")
    module = ModuleType("version_3")
    module.__file__ = __file__
    exec(compile(path.read_text(), path, "exec"), vars(module))
    return module


v3 = load_version_3()
v2 = v3.v2
Node = v3.Node
soon = v3.soon
STRANGER = "tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd"


def code_of(node: Any, do: str, **fields: Any) -> tuple[str, bool]:
    node.tell(do, **fields)
    error = node.next("error")
    return error["code"], error["retry"]


def codes() -> None:
    ann = Node("ann")
    ben = Node("ben")
    assert code_of(ann, "no_such_request") == ("unreadable", False)
    assert code_of(ann, "join", invite="tom://cut") == ("bad_invite", False)
    assert code_of(ann, "remove_name", name="Nobody") == ("not_found", False)
    assert code_of(ann, "submit", to=ben.address, hex="00" * 65_400) == ("too_large", False)

    called = ann.ask("call", service="nothing", to=[ben.address], hex="", deadline_ms=v2.WAIT_MS)
    assert (called["code"], called["retry"]) == ("no_service", False)
    called = ann.ask("call", service="nothing", to=[v2.ABSENT], hex="", deadline_ms=200)
    assert (called["code"], called["retry"]) == ("no_answer", True)

    waiting = ann.ask("submit", to=v2.ABSENT, hex="", require_hybrid=True)["id"]
    soon(lambda: any(it["id"] == waiting and it["code"] == "awaits_key" for it in ann.ask("outbox")))
    ann.ask("recall", id=waiting)


def address_book() -> None:
    ann = Node("ann")
    # People compare these marks.
    nameless = ann.ask("people", also=[STRANGER])[0]
    assert (nameless["mark"], nameless["long_mark"]) == ("711b", "711bsi3hhwk1")

    ann.ask("set_name", name="Zoe", address=STRANGER)
    assert ann.ask("set_name", name="Eve", address=STRANGER)["names"] == ["Eve", "Zoe"]
    assert ann.ask("set_verified", address=STRANGER, verified=True)["verified"]
    assert ann.ask("remove_name", name="Zoe")["names"] == ["Eve"]
    assert not ann.ask("set_name", name="Eve", address=v2.ABSENT)["verified"]
    book = {it["address"]: (it["names"], it["verified"]) for it in ann.ask("people")}
    assert book == {STRANGER: ([], True), v2.ABSENT: (["Eve"], False)}


def prepare() -> None:
    """Cat has been linked with Ann since the case `links`."""
    ben = Node("ben")
    cat = Node("cat")
    assert ben.ask("encryption", address=cat.address)["protection"] != "hybrid"
    assert ben.ask("prepare", address=cat.address)["ok"]
    soon(lambda: ben.ask("encryption", address=cat.address)["protection"] == "hybrid")


def deposit() -> None:
    cat = Node("cat")
    soon(lambda: cat.ask("deposit")["ok"])
    waiting = cat.ask("submit", to=v2.ABSENT, hex="", require_hybrid=True)["id"]
    assert not cat.ask("deposit")["ok"]
    cat.ask("recall", id=waiting)


def strangers() -> None:
    ann = Node("ann")
    assert ann.ask("slow_strangers", on=False)["ok"]
    assert ann.ask("slow_strangers", on=True, taken=True)["ok"]
    status = ann.ask("status")
    assert status["slowed"] == status["slowed_by"] == []


def revoking() -> None:
    ann = Node("ann")
    granted = ann.ask("grant", holder=STRANGER, service="gone")
    ann.ask("revoke", grant=granted["grant"], providers=[v2.ABSENT])
    assert granted["id"] not in [it["id"] for it in ann.ask("grants")]
    under_way = [it["revoking_at"] for it in ann.ask("grants", revoking=True) if it["id"] == granted["id"]]
    assert under_way == [[v2.ABSENT]]


def flush() -> None:
    ann = Node("ann")
    ben = Node("ben")
    ann.ask("serve", service="flushed", public=True)
    ben.tell("connect", service="flushed", to=[ann.address], deadline_ms=v2.WAIT_MS)
    accepted = ann.ask("accept", service="flushed")["stream"]
    connected = ben.next()["stream"]
    assert ben.ask("stream_write", stream=connected, hex="6869", flush=True)["ok"]
    ben.ask("stream_close", stream=connected)
    assert ann.ask("stream_read", stream=accepted)["hex"] == "6869"


def files_together() -> None:
    ann = Node("ann")
    ben = Node("ben")
    events = v2.events_of("ben")
    path, into = v2.note("one-of-two")
    ann.ask("send_file", to=ben.address, path=path, more=1)
    offer = events.until(event="transfer", state="offered")["id"]
    ben.ask("get_file", transfer=offer, into=str(into))
    events.until(event="transfer", id=offer, state="done")
    done = next(it for it in ben.ask("transfers") if it["id"] == offer)
    assert (done["more"], done["code"]) == (1, None)
    assert done["sent"] > 0


if __name__ == "__main__":
    try:
        v2.narrow_events()
        cases = vars(v2.v1) | vars(v2) | vars(v3) | globals()
        cases[sys.argv[1]]()
    except Exception as error:
        frames = traceback.extract_tb(error.__traceback__)
        lines = [f"{it.name}:{it.lineno}" for it in frames if it.filename.endswith("uses.py")]
        sys.exit(f"lines {lines[1:]}: {error!r}")
