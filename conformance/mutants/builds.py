"""Builds the port and the core's tests in a copy of the checkout."""

import hashlib
import json
import os
import shutil
import subprocess
from pathlib import Path

from mutants import ROOT, Mutant, with_switches

PORT = "tom-port"
CORE_TESTS = ["tom-core --lib", "tom-core --test main"]
# The features that the workspace's tests have.
FEATURES = ["-p", "tom-workspace-hack", "--features", "tom-workspace-hack/tests"]
# What an outcome depends on.
INPUTS = ["Cargo.*", "tom-core", "tom-engine", "drivers", "conformance", ":!*/RESULTS.json", ":!*.md", ":!*.py"]


def files_of_checkout(paths: list[str]) -> dict[Path, bytes]:
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *paths]
    names = subprocess.check_output(listing, cwd=ROOT, text=True).split("\0")
    return {Path(name): (ROOT / name).read_bytes() for name in sorted(names) if (ROOT / name).is_file()}


class Builds:
    """Most mutants are in the shared build. Each of the others is that build with one more change."""

    def __init__(self, folder: Path, mutants: list[Mutant]) -> None:
        self.sources = folder / "sources"
        self.target = folder / "build"
        self.switched = {path: text.encode() for path, text in with_switches(mutants).items()}
        # The mutant that each program of a single build has now.
        self.single: dict[str, Mutant] = {}
        digest = hashlib.sha256(b"".join((files_of_checkout(INPUTS) | self.switched).values()))
        # For the programs and outcomes of these very sources.
        self.kept = folder / f"kept-{digest.hexdigest()[:16]}"
        for outdated in set(folder.glob("kept-*")) - {self.kept}:
            shutil.rmtree(outdated)
        self.kept.mkdir(parents=True, exist_ok=True)

    def program(self, name: str, mutant: Mutant | None) -> Path:
        """A build of the program that has this mutant."""
        if mutant is None or mutant.function:
            shared = self.kept / name
            if not shared.exists():
                self.build(name, None).rename(shared)
            return shared
        single = self.kept / f"{name} single"
        if self.single.get(name) != mutant:
            self.build(name, mutant).rename(single)
            self.single[name] = mutant
        return single

    def write_sources(self, single: Mutant | None) -> None:
        files = files_of_checkout([]) | self.switched
        if single:
            files[single.path] = files[single.path].replace(single.find.encode(), single.replace.encode())
        for path, content in files.items():
            copy = self.sources / path
            # Cargo goes by the time of the last write.
            if not copy.exists() or copy.read_bytes() != content:
                copy.parent.mkdir(parents=True, exist_ok=True)
                copy.write_bytes(content)

    def build(self, name: str, single: Mutant | None) -> Path:
        self.write_sources(single)
        what = ["build", "-p", PORT, "--bin", PORT] if name == PORT else ["test", "--no-run", "-p", *name.split()]
        command = ["cargo", *what, *FEATURES, "--quiet", "--message-format", "json"]
        settings = {"CARGO_TARGET_DIR": str(self.target), "CARGO_INCREMENTAL": "1"}
        cargo = subprocess.run(command, cwd=self.sources, env=os.environ | settings, stdout=subprocess.PIPE, check=False)
        lines = [json.loads(line) for line in cargo.stdout.splitlines()]
        if cargo.returncode != 0:
            # Mutants cause many warnings, which would bury these.
            errors = [it["message"]["rendered"] for it in lines if it.get("message", {}).get("level") == "error"]
            raise SystemExit(f"{''.join(errors)}{single.name if single else 'the shared build'} does not compile")
        (built,) = (it["executable"] for it in lines if it.get("executable") and "workspace-hack" not in it["package_id"])
        return Path(shutil.copy(built, self.kept / "new"))
