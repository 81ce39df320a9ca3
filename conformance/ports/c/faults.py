#!/usr/bin/env python3
"""Plants each fault of faults.toml in a copy of the C leaf, and reports whether COMMAND catches it.

In COMMAND, {port} stands for the conformance port's binary, and {case} for the case that catches the fault.
COMMAND exits with 0 if the port passes, and with 1 if not.
This program exits with 0 if every fault was caught, with 1 if one was missed, and with 2 on an error.
CC and CFLAGS are taken from the environment.
"""

import argparse
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import tomllib
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
# As the Makefile builds the port, but without its warnings: a fault may leave a variable unused.
FLAGS = ["-std=c99", "-w", "-Isrc", "-Ihost", "-D_POSIX_C_SOURCE=200809L", '-DTOM_CAPACITIES="capacities.h"']
PASSED = 0
FAILED = 1
ERROR = 2


class Error(Exception):
    """Something that makes the measurement worthless."""


@dataclass(frozen=True)
class Edit:
    """Replaces a text that occurs once in a file."""

    file: str
    find: str
    replace: str

    def planted_in(self, folder: Path) -> str:
        """The text that the file in this folder has after the edit."""
        text = (folder / self.file).read_text("utf-8")
        count = text.count(self.find)
        if count != 1:
            raise Error(f"{self.find!r} occurs {count} times in {self.file}")
        return text.replace(self.find, self.replace)


@dataclass(frozen=True)
class Fault(Edit):
    name: str
    rule: str
    noticed: str
    case: str


def load_faults(only: list[str]) -> list[Fault]:
    """The faults with these names, or all if none is named."""
    text = (HERE / "faults.toml").read_text("utf-8")
    try:
        entries = tomllib.loads(text)["fault"]
        faults = [Fault(**entry) for entry in entries]
    except (tomllib.TOMLDecodeError, KeyError, TypeError) as error:
        raise Error(f"faults.toml is malformed: {error}") from error
    names = [fault.name for fault in faults]
    for name in names:
        if names.count(name) > 1:
            raise Error(f"several faults are named {name}")
    for name in only:
        if name not in names:
            raise Error(f"no fault is named {name}")
    if not only:
        return faults
    return [fault for fault in faults if fault.name in only]


def run(command: list[str], folder: Path | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command,
        cwd=folder,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
    )


class Build:
    """A copy of the port's sources, in which one variant at a time is built."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.port = folder / "port"
        shutil.copytree(HERE / "src", folder / "src")
        shutil.copytree(HERE / "host", folder / "host")
        (folder / "host/udp.c").unlink()  # another program
        self.sources = sorted(folder.glob("*/*.c"))

    def unchanged(self) -> None:
        """Builds the port without a fault. Later builds use its objects."""
        self.make("the unchanged port", self.sources, ".o")

    def with_edits(self, name: str, edits: list[Edit]) -> None:
        """Each edit needs a file of its own."""
        paths = [self.folder / edit.file for edit in edits]
        for path, edit in zip(paths, edits, strict=True):
            path.write_text(edit.planted_in(HERE), "utf-8")
        changes_header = any(path.suffix == ".h" for path in paths)
        self.make(name, self.sources if changes_header else paths, ".edited.o")
        for path, edit in zip(paths, edits, strict=True):
            shutil.copy(HERE / edit.file, path)

    def make(self, name: str, changed: list[Path], suffix: str) -> None:
        """Compiles the changed sources to objects with this suffix, and links them with the unchanged rest."""
        objects = {source: source.with_suffix(".o") for source in self.sources}
        for source in changed:
            objects[source] = source.with_suffix(suffix)
            self.cc(name, ["-c", str(source), "-o", str(objects[source])])
        paths = [str(path) for path in objects.values()]
        self.cc(name, [*paths, "-lsodium", "-o", str(self.port)])

    def cc(self, name: str, arguments: list[str]) -> None:
        compiler = shlex.split(os.environ.get("CC", "cc"))
        flags = shlex.split(os.environ.get("CFLAGS", "-O2"))
        result = run([*compiler, *FLAGS, *flags, *arguments], self.folder)
        if result.returncode != 0:
            raise Error(f"{name} does not compile\n{result.stdout}")


def count_missed(faults: list[Fault], template: list[str], build: Build) -> int:
    """Runs the command on the unchanged port and then on each fault, and prints a line for each fault."""
    words = [word.replace("{port}", str(build.port)) for word in template]
    commands = {fault: tuple(word.replace("{case}", fault.case) for word in words) for fault in faults}
    build.unchanged()
    for command in dict.fromkeys(commands.values()):
        result = run(list(command))
        if result.returncode != PASSED:
            raise Error(f"the unchanged port: {shlex.join(command)} exited with {result.returncode}\n{result.stdout}")
    missed = 0
    for fault in faults:
        build.with_edits(fault.name, [fault])
        result = run(list(commands[fault]))
        if result.returncode == FAILED:
            print(f"caught {fault.name} ({fault.rule})", flush=True)
        elif result.returncode == PASSED:
            print(f"MISSED {fault.name} ({fault.rule}): {fault.noticed}", flush=True)
            missed += 1
        else:
            raise Error(f"{fault.name}: the command exited with {result.returncode}\n{result.stdout}")
    return missed


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        usage="%(prog)s [--only NAME...] (--check | -- COMMAND...)",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--only", nargs="+", default=[], metavar="NAME", help="use only these faults")
    parser.add_argument("--check", action="store_true", help="only check that each `find` occurs exactly once")
    # COMMAND is split off here, because it may have a `--` of its own.
    words = sys.argv[1:]
    end = words.index("--") if "--" in words else len(words)
    arguments = parser.parse_args(words[:end])
    arguments.command = words[end + 1 :]
    if arguments.check == bool(arguments.command):
        parser.error("give either --check or a command after --")
    return arguments


def main() -> int:
    arguments = parse_arguments()
    faults = load_faults(arguments.only)
    for fault in faults:
        fault.planted_in(HERE)
    if arguments.check:
        print(f"{len(faults)} of {len(faults)} faults can be planted")
        return PASSED
    with tempfile.TemporaryDirectory(prefix="tom-faults-") as folder:
        build = Build(Path(folder))
        missed = count_missed(faults, arguments.command, build)
    print(f"{len(faults) - missed} of {len(faults)} faults caught, {missed} missed")
    return FAILED if missed else PASSED


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (Error, OSError) as error:
        print(f"error: {error}", file=sys.stderr)
        sys.exit(ERROR)
