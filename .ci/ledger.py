"""Records on which commit each job of the release check has passed, so that a later run can go on from there."""

import fcntl
import re
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

HEADING = "# The commit on which each job of `.ci/run release` last passed, its seed, and its seconds of wall time.\n"
LINE = re.compile(r"^([0-9a-f]+) +(\d+) +(\d+) (.+)$", re.MULTILINE)


@dataclass(frozen=True)
class Entry:
    commit: str
    seed: int
    seconds: int


def parse(text: str) -> dict[str, Entry]:
    """Other lines, such as the marks of a merge conflict, count for nothing."""
    return {job: Entry(commit, int(seed), int(seconds)) for commit, seed, seconds, job in LINE.findall(text)}


class Ledger:
    """An entry holds while the checkout has the files of its commit. The ledger's own file does not count."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.other_files = ("--", ":/", f":!{path.name}")
        head = self.git("rev-parse", "--short=8", "HEAD")
        # What is being checked, or None if that is no commit.
        self.commit = head[0] if head and self.changes_since(head[0]) == [] else None

    def git(self, *words: str) -> list[str] | None:
        command = ["git", "-c", "core.quotePath=false", *words]
        done = subprocess.run(command, cwd=self.path.parent, capture_output=True, text=True, check=False)
        return done.stdout.splitlines() if done.returncode == 0 else None

    def changes_since(self, commit: str) -> list[str] | None:
        """The files that differ or are untracked, or None if this clone lacks the commit."""
        changed = self.git("diff", "--name-only", commit, *self.other_files)
        untracked = self.git("ls-files", "--others", "--exclude-standard", "--full-name", *self.other_files)
        return None if changed is None or untracked is None else changed + untracked

    def last_write(self) -> float:
        """When a tracked file was last written, also if it then got its old contents back."""
        return max((self.path.parent / name).lstat().st_ctime for name in self.git("ls-files", *self.other_files) or [])

    def entries(self) -> dict[str, Entry]:
        return parse(self.path.read_text()) if self.path.exists() else {}

    def has_passed(self, job: str) -> bool:
        entry = self.entries().get(job)
        return entry is not None and self.changes_since(entry.commit) == []

    def record_pass(self, job: str, seed: int, seconds: float) -> None:
        """If a file has changed during the job, nobody knows what that has seen."""
        started = time.time() - seconds
        if self.commit and self.changes_since(self.commit) == [] and self.last_write() < started:
            self.replace(job, Entry(self.commit, seed, round(seconds)))
        else:
            print(f"{job} has passed, but is not recorded: files have changed during the run", flush=True)

    def record_failure(self, job: str) -> None:
        """Another seed may fail where one has passed."""
        if job in self.entries():
            self.replace(job, None)

    def replace(self, job: str, entry: Entry | None) -> None:
        """Under a lock, since two parts may run side by side."""
        with self.path.open("a+") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            file.seek(0)
            entries = parse(file.read())
            entries.pop(job, None)
            if entry:
                entries[job] = entry
            rows = (f"{it.commit} {it.seed:10} {it.seconds:5} {name}\n" for name, it in sorted(entries.items()))
            file.truncate(0)
            file.write(HEADING + "".join(rows))
