"""The example `chat` keeps its records in a file. Arguments: the command that runs it."""

import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))
from checks.process import Process

PATIENCE_S = 120


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, ExitStack() as ends:

        def start(name: str, *arguments: str) -> Process:
            command = [*sys.argv[1:], "--store", f"{folder}/{name}", *arguments]
            return ends.enter_context(Process(*command, patience_s=PATIENCE_S))

        bob = start("bob")
        place = bob.wait_for_line("^tom1.*@")
        assert start("bob").wait() == 1, "a second node may not use the same records"

        alice = start("alice", place)
        address = alice.wait_for_line("^tom1.*@").split("@")[0]
        alice.write_line("written before the crash")
        alice.wait_for_line("^accepted$")
        alice.end()

        alice = start("alice", "--join", bob.wait_for_line("^tom://"))
        bob.wait_for_line(f"^{address}: written before the crash$")
        alice.wait_for_line("^delivered$")
        bob.write_line("a reply")
        bob.wait_for_line("^delivered$")
        alice.end(PATIENCE_S)

        alice = start("alice", place)
        alice.write_line("to a contact " + "." * 60_000)
        bob.wait_for_line(f"^{address}: to a contact [.]{{60000}}$")
        for node in alice, bob:
            node.end(PATIENCE_S)
            assert node.wait() == 0
    print("a stored message and a contact survive a restart")


if __name__ == "__main__":
    main()
