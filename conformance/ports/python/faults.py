#!/usr/bin/env python3
"""Plants each fault of faults.toml in a copy of this port, and checks that the suite reports it."""

import argparse
import shlex
import shutil
import subprocess
import sys
import tempfile
import tomllib
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
VECTORS = HERE.parent.parent / "vectors"


@dataclass(frozen=True)
class Fault:
    name: str
    rule: str
    effect: str
    case: str
    file: str
    old: str
    new: str
    profile: str = "member"

    def planted(self) -> str:
        """The text of its file, with the fault."""
        text = (HERE / "tom" / self.file).read_text("utf-8")
        if text.count(self.old) != 1:
            sys.exit(f"{self.name} does not fit {self.file}")
        return text.replace(self.old, self.new)


def report(suite: str, fault: Fault, folder: Path) -> str:
    port = shutil.copytree(HERE, folder / "port")
    (port / "tom" / fault.file).write_text(fault.planted(), "utf-8")
    # Loading all vectors would take longer than the run, and the runner needs one file of them.
    vectors = folder / "vectors"
    vectors.mkdir()
    shutil.copy(VECTORS / "prekeys.json", vectors)
    command = [suite, "run", "--port", shlex.join([sys.executable, str(port / "port.py")]), "--patience", "60s"]
    command += ["--profile", fault.profile, "--only", fault.case, "--vectors", str(vectors)]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout


def is_reported(suite: str, fault: Fault) -> bool:
    with tempfile.TemporaryDirectory() as folder:
        said = report(suite, fault, Path(folder))
    has_crashed = "expected an answer\n" in said
    has_failed = any(line.startswith(f"FAIL {fault.case}") for line in said.splitlines())
    if has_failed and not has_crashed:
        return True
    print(f"{fault.name} ({fault.rule}) is not reported: {fault.effect}\n{said}", file=sys.stderr)
    return False


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    action = parser.add_mutually_exclusive_group(required=True)
    action.add_argument("suite", nargs="?", help="the program tom-conformance")
    action.add_argument("--check", action="store_true", help="only check that each fault can be planted")
    parser.add_argument("--only", nargs="+", metavar="NAME", help="use only these faults")
    options = parser.parse_args()
    by_name = {it["name"]: Fault(**it) for it in tomllib.loads((HERE / "faults.toml").read_text("utf-8"))["fault"]}
    if unknown := set(options.only or []) - by_name.keys():
        sys.exit(f"no fault is named {', '.join(sorted(unknown))}")
    faults = [by_name[name] for name in options.only or by_name]
    for fault in faults:
        fault.planted()
    if options.check:
        print(f"{len(faults)} faults can be planted")
        return
    missed = [fault.name for fault in faults if not is_reported(options.suite, fault)]
    if missed:
        sys.exit(f"not reported: {', '.join(missed)}")
    print(f"{len(faults)} faults are reported")


if __name__ == "__main__":
    main()
