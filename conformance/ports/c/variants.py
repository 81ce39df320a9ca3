#!/usr/bin/env python3
"""Checks the suite with variants of the C leaf.

A variant with a fault that a real peer would notice has to fail the transcript that is named for it. A variant that
takes other options of the book than the reference has to pass all transcripts, and random networks.
"""

import argparse
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from faults import HERE, Build, Edit

CONFORMANCE = HERE.parent.parent


@dataclass(frozen=True)
class Fault:
    """The report of the transcript has to contain `names`."""

    edit: Edit
    transcript: str
    names: str


FAULTS = [
    Fault(Edit("src/session.c", "tom_rekey(&session->send_key);", ";"), "initiator-sends-across-epochs", "`sealed` of DATA"),
    Fault(Edit("src/window.c", "tom_rekey(&window->keys[0]);", ";"), "receives-across-epochs", "BadTag"),
    Fault(Edit("src/session.c", "!tom_window_is_full(node, session);", "true;"), "initiator-fills-a-window", "missing SEAL"),
    Fault(Edit("src/outbox.c", "message->copies > 0;", "false;"), "no-key-starts-a-renewal", "unexpected SEAL"),
    Fault(Edit("src/neighbours.c", "= tom_unix_time(node);", "= 12345;"), "hello-of-a-leaf", "`unix` of hello"),
    Fault(Edit("src/neighbours.c", ".version = 1,", ".version = 1, .features = 0xff,"), "hello-of-a-leaf", "`features`"),
    Fault(Edit("src/neighbours.c", ".max_frame = TOM_MAX_FRAME", ".max_frame = 65538"), "hello-of-a-leaf", "`maxFrame`"),
    Fault(Edit("src/output.c", "frame.len > TOM_MAX_ENVELOPE", "frame.len > TOM_MAX_FRAME"), "burst-of-proofs", "`mtu`"),
    Fault(Edit("src/retry.c", "tom_due(node, at) &&", "at <= node->now &&"), "messages-wait-apart", "`wake`"),
    Fault(Edit("src/retry.c", "message->undoubled + 1;", "0;"), "nack-with-two-links", "unexpected SEAL"),
]

CHOICES = [
    # LNK-8: it repeats its HELLO, here for every envelope that it takes.
    Edit(
        "src/receive.c",
        "    uint8_t bytes[TOM_REF_LEN];\n",
        "    uint8_t bytes[TOM_REF_LEN];\n"
        "    tom_transmit(node, link, &(tom_frame){TOM_HELLO, .version = 1, .profile = 1, .max_frame = 1255});\n",
    ),
    # CON-12
    Edit("src/clock.c", "if (node->has_own_clock)", "if (true)"),
    # RTE-36
    Edit("src/proofs.c", "message->undoubled < other_relays", "false"),
    # SES-35
    Edit("src/session.c", "return session && ", "return session && (session->confirmed || session->role == TOM_INITIATOR) && "),
    # RTE-59
    Edit("src/routing.c", "ROUTES_PER_PEER = 4", "ROUTES_PER_PEER = 2"),
]


class Bench:
    """Builds variants in a folder, and runs the suite on them."""

    def __init__(self, suite: Path, folder: Path) -> None:
        self.suite = suite
        self.folder = folder
        self.variants = Build(folder)
        self.variants.unchanged()
        # The runner needs one file of vectors. This one has none for a leaf.
        (folder / "vectors").mkdir()
        shutil.copy(CONFORMANCE / "vectors/prekeys.json", folder / "vectors")

    def build(self, edits: list[Edit]) -> Path:
        self.variants.with_edits(str(edits), edits)
        return self.variants.port

    def run(self, port: Path, transcripts: Path, *flags: str) -> subprocess.CompletedProcess[str]:
        cases = ["--vectors", str(self.folder / "vectors"), "--transcripts", str(transcripts)]
        command = [str(self.suite), "run", "--profile", "leaf+hardening", "--port", str(port), *cases, *flags]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def check_fault(self, fault: Fault) -> None:
        with tempfile.TemporaryDirectory() as transcripts:
            shutil.copy(CONFORMANCE / f"transcripts/{fault.transcript}.node.json", transcripts)
            ran = self.run(self.build([fault.edit]), Path(transcripts), "--no-soak")
        if ran.returncode != 1 or fault.names not in ran.stdout:
            sys.exit(f"{fault} is not reported:\n{ran.stdout}{ran.stderr}")

    def check_choices(self) -> None:
        port = self.build(CHOICES)
        ran = self.run(port, CONFORMANCE / "transcripts")
        if ran.returncode != 0 or "NON-STRICT" not in ran.stdout:
            sys.exit(f"a leaf with other choices is not green and NON-STRICT:\n{ran.stdout}{ran.stderr}")
        networks = ["--runs", "1", "--salt", "102", "--out", str(self.folder / "divergence.json")]
        subprocess.run([self.suite, "wander", "--profile", "leaf", "--port", port, *networks], check=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("suite", type=Path, help="the program tom-conformance")
    suite = parser.parse_args().suite
    with tempfile.TemporaryDirectory() as folder:
        bench = Bench(suite, Path(folder))
        for fault in FAULTS:
            bench.check_fault(fault)
        bench.check_choices()
    print(f"{len(FAULTS)} faults are reported, and {len(CHOICES)} choices are allowed")


if __name__ == "__main__":
    main()
