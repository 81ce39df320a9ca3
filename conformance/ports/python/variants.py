#!/usr/bin/env python3
"""Checks the suite with variants of this port: it has to fail each fault, and to allow each choice of the book."""

import argparse
import shlex
import shutil
import subprocess
import sys
import tempfile
import tomllib
from dataclasses import dataclass, replace
from pathlib import Path

HERE = Path(__file__).resolve().parent
CONFORMANCE = HERE.parent.parent
PROFILE = "full+open+custody+ring+roles+hybrid-node+flow-node+ports-node"


@dataclass(frozen=True)
class Variant:
    case: str
    file: str
    old: str
    new: str
    profile: str = PROFILE


FAULTS = [
    Variant("roles-subnet", "accounts/subnets.py", "company.circle.ask(k, ASK)", "self.leave(k.pk)"),
    Variant("roles-delay-of-neighbours", "accounts/vitals.py", "self._act()", "company.changed()"),
    Variant("roles-overload", "accounts/overload.py", "applies = payer.probation", "applies = False"),
    Variant("roles-many-blocks", "accounts/sharing.py", "ALL_BLOCKS = 1_024", "ALL_BLOCKS = 2**40"),
    Variant("roles-debtor-holds-mail", "rounds.py", "self._company.ledger.debtors", "[]"),
    Variant("gap-of-two-hours", "window.py", "PARKED_MS = 24 * 3_600_000", "PARKED_MS = 0"),
    Variant("after-a-day", "sessions.py", "GONE_MS = 48", "GONE_MS = 24"),
]

CHOICES = [
    Variant("direct-link-ends-the-pause", "asking.py", " and not self._node.routes.known(handle):\n            return False", ":\n            return False"),
    Variant(
        "list-is-answered-and-dialled",
        "meeting.py",
        "        self._dial(pk, peer)\n\n    def _dial",
        "        if not peer.next_dial: self._dial(pk, peer)\n\n    def _dial",
    ),
    Variant("ack-before-the-resp", "answers.py", "node.outbox.give_up_handshakes()", "pass"),
    Variant("gap-of-two-hours", "window.py", "PARKED_MS = 24", "PARKED_MS = 1"),
    Variant("initiator-renews-after-a-day", "sessions.py", "GONE_MS = 48", "GONE_MS = 25"),
    Variant("hello-of-a-leaf", "node.py", "self.unix, features))", "None, features))"),
]


def report(suite: str, variant: Variant, folder: Path) -> str:
    port = shutil.copytree(HERE, folder / "port")
    source = port / "tom" / variant.file
    text = source.read_text("utf-8")
    if text.count(variant.old) != 1:
        sys.exit(f"{variant} no longer fits its file")
    source.write_text(text.replace(variant.old, variant.new), "utf-8")
    command = [suite, "run", "--port", shlex.join([sys.executable, str(port / "port.py")]), "--patience", "60000"]
    command += ["--profile", variant.profile, "--only", variant.case]
    # Loading all cases would take longer than the run. The runner needs one file of vectors.
    for kind, name in ("vectors", "prekeys"), ("transcripts", f"{variant.case}.node"):
        (folder / kind).mkdir()
        # Dialogues and networks have no file.
        for path in (CONFORMANCE / kind).glob(f"{name}.json"):
            shutil.copy(path, folder / kind)
        command += [f"--{kind}", str(folder / kind)]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout


def planted() -> list[Variant]:
    """Each fault of faults.toml under its own profile or version 0.1, and again under `member` if a peer would notice it."""
    variants = []
    for it in tomllib.loads((HERE / "faults.toml").read_text("utf-8"))["fault"]:
        variant = Variant(it["case"], it["file"], it["old"], it["new"], it.get("profile", PROFILE))
        variants.append(variant)
        if it.get("noticed"):
            variants.append(replace(variant, case=it.get("member_case", it["case"]), profile="member"))
    return variants


def gets(status: str, suite: str, variant: Variant) -> bool:
    with tempfile.TemporaryDirectory() as folder:
        said = report(suite, variant, Path(folder))
    has_crashed = "expected an answer\n" in said
    has_status = any(line.startswith(f"{status} {variant.case}") for line in said.splitlines())
    if has_status and not has_crashed:
        return True
    print(f"{variant} is not {status}:\n{said}", file=sys.stderr)
    return False


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("suite", help="the program tom-conformance")
    parser.add_argument("--planted", action="store_true", help="also try those of faults.toml, which takes minutes")
    parser.add_argument("--member", action="store_true", help="only try the planted faults under the profile `member`")
    parser.add_argument("--only", default="", help="only variants whose case has this in its name")
    options = parser.parse_args()
    faults = FAULTS + planted() if options.planted else FAULTS
    choices = CHOICES
    if options.member:
        faults, choices = [it for it in planted() if it.profile == "member"], []
    faults = [it for it in faults if options.only in it.case]
    choices = [it for it in choices if options.only in it.case]
    if not faults and not choices:
        sys.exit(f"no variant has {options.only} in its case")
    results = [gets("NON-STRICT", options.suite, choice) for choice in choices]
    results += [gets("FAIL", options.suite, fault) for fault in faults]
    if not all(results):
        sys.exit(1)
    print(f"{len(faults)} faults are reported, and {len(choices)} choices are allowed")


if __name__ == "__main__":
    main()
