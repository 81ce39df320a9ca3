"""A client of the local API, version 5: uses.py CASE FOLDER. It exits with 0 only if the case holds.

It adds its cases to those of 0.5, and holds their answers against its own schema.
"""

import os
import sys
from pathlib import Path
from types import ModuleType
from typing import Any


def load_version_4() -> Any:
    """It takes the schema that lies beside `__file__`."""
    path = Path(os.environ["COMPAT"], "0.5/api/uses.py")
    module = ModuleType("version_4")
    module.__file__ = __file__
    exec(compile(path.read_text(), path, "exec"), vars(module))
    return module


v4 = load_version_4()
Node = v4.Node


def no_calls() -> None:
    ann = Node("ann")
    ben = Node("ben")
    assert ann.ask("version")["api"] >= 5 and ann.ask("status")["release"]
    ann.ask("serve", service="streams-only", public=True, no_calls=True)
    called = ben.ask("call", service="streams-only", to=[ann.address], hex="00", deadline_ms=v4.v2.WAIT_MS)
    assert called["outcome"] == "refused", called


def attach() -> None:
    assert Node("dan").refuses("attach", metered=True)
    dan = Node("dan")
    assert dan.ask("attach", bytes_per_s=960, round_trip_ms=100, peer=v4.STRANGER)["ok"]
    assert dan.lines.read(1), "no handshake comes"


def meet() -> None:
    ben = Node("ben")
    assert ben.ask("meet")["ok"]
    v4.soon(lambda: ben.ask("status")["rendezvous"])


if __name__ == "__main__":
    v4.v2.narrow_events()
    cases = vars(v4.v2.v1) | vars(v4.v2) | vars(v4.v3) | vars(v4) | globals()
    cases[sys.argv[1]]()
