"""Keeps compiled outside crates between runs of the gate, beside its tools.

Nothing that was compiled from this checkout is kept, and no result of a check. Cargo decides what it can reuse.
"""

import os
import subprocess
import sys
import time
import tomllib
from collections.abc import Iterator
from pathlib import Path

ARCHIVE = Path(os.environ["TOM_TOOLS"], "crates.tar")
TARGETS = (Path("target"), Path("examples/firmware/target"))
# So crates that are no longer needed leave the archive. The others are compiled once more.
MAX_AGE_SECONDS = 30 * 24 * 3600


def output(*command: str) -> str:
    return subprocess.check_output(command, text=True)


def packages(lock_file: Path) -> list[dict[str, str]]:
    return list(tomllib.loads(lock_file.read_text())["package"])


def outside_names() -> set[str]:
    """The crates from the registry, and those of the standard library, which some steps compile too."""
    locked = [it for file in output("git", "ls-files", "*Cargo.lock").splitlines() for it in packages(Path(file))]
    names = {it["name"] for it in locked if "source" in it}
    library = Path(output("rustc", "--print", "sysroot").strip(), "lib/rustlib/src/rust/library/Cargo.lock")
    if library.exists():
        names |= {it["name"] for it in packages(library)}
    return names - {it["name"] for it in locked if "source" not in it}


def outside_files(profile: Path, names: set[str]) -> Iterator[Path]:
    """The name of each file of a compilation ends in the same hash."""
    hashes = set()
    for fingerprint in (profile / ".fingerprint").iterdir():
        name, _, unit_hash = fingerprint.name.rpartition("-")
        if name in names and time.time() - fingerprint.stat().st_mtime < MAX_AGE_SECONDS:
            hashes.add(unit_hash)
    for folder in (".fingerprint", "build", "deps"):
        for path in (profile / folder).glob("*"):
            if path.stem.rpartition("-")[2] in hashes:
                yield path


def restore() -> None:
    """Only into a checkout without builds: crates that were compiled in different folders may not fit each other."""
    if not ARCHIVE.exists() or "CARGO_TARGET_DIR" in os.environ or any(target.exists() for target in TARGETS):
        return
    if subprocess.run(["tar", "--extract", "--file", ARCHIVE], check=False).returncode == 0:
        print(f"took compiled outside crates from {ARCHIVE}")
        return
    print(f"{ARCHIVE} cannot be unpacked, so all crates are compiled", file=sys.stderr)
    subprocess.run(["rm", "-rf", *TARGETS], check=True)


def save() -> None:
    """A failure here costs the next run time, but is no verdict on this one."""
    if "CARGO_TARGET_DIR" in os.environ:
        return
    names = outside_names()
    profiles = [found.parent for target in TARGETS for found in target.glob("**/.fingerprint")]
    listed = "".join(f"{path}\n" for profile in profiles for path in outside_files(profile, names))
    ARCHIVE.parent.mkdir(parents=True, exist_ok=True)
    part = ARCHIVE.with_suffix(f".{os.getpid()}")
    # Cargo compares the files' times, of which only this format keeps the fractions.
    command = ["tar", "--create", "--format=posix", "--file", str(part), "--files-from=-"]
    if subprocess.run(command, input=listed, text=True, check=False).returncode == 0:
        part.replace(ARCHIVE)
    else:
        print(f"{ARCHIVE} cannot be written, and stays as it was", file=sys.stderr)
        part.unlink(missing_ok=True)


if __name__ == "__main__":
    {"restore": restore, "save": save}[sys.argv[1]]()
