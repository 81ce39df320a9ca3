"""The example `chat` keeps its records in a file. Arguments: the command that runs it."""

import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "conformance/matrix"))
import seats


def main() -> None:
    seats.PATIENCE = 120
    with tempfile.TemporaryDirectory() as folder, ExitStack() as ends:

        def start(name: str, *arguments: str) -> seats.Process:
            node = seats.Process(*sys.argv[1:], "--store", f"{folder}/{name}", *arguments)
            ends.callback(node.end)
            return node

        bob = start("bob")
        place = bob.wait("^tom1.*@")
        assert start("bob").exit() == 1, "a second node may not use the same records"

        alice = start("alice", place)
        address = alice.wait("^tom1.*@").split("@")[0]
        alice.type("written before the crash")
        alice.wait("^accepted$")
        alice.end()

        alice = start("alice", "--join", bob.wait("^tom://"))
        bob.wait(f"^{address}: written before the crash$")
        alice.wait("^delivered$")
        bob.type("a reply")
        bob.wait("^delivered$")
        alice.end(seats.PATIENCE)

        alice = start("alice", place)
        alice.type("to a contact " + "." * 60_000)
        bob.wait(f"^{address}: to a contact [.]{{60000}}$")
        for node in alice, bob:
            node.end(seats.PATIENCE)
            assert node.exit() == 0
    print("a stored message and a contact survive a restart")


if __name__ == "__main__":
    main()
