"""Records on which commit each job of the release check has passed, so that a later run can go on from there."""

import subprocess
from dataclasses import dataclass
from pathlib import Path

HEADING = "# The commit on which each job of `.ci/run release` last passed, its seed, and its seconds of wall time.\n"


@dataclass(frozen=True)
class Entry:
    commit: str
    seed: int
    seconds: int


class Ledger:
    """An entry holds while the checkout has the files of its commit. The ledger's own file does not count."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.entries: dict[str, Entry] = {}
        for line in path.read_text().splitlines() if path.exists() else []:
            if not line.startswith("#"):
                commit, seed, seconds, job = line.split(maxsplit=3)
                self.entries[job] = Entry(commit, int(seed), int(seconds))
        head = self.git("rev-parse", "--short=8", "HEAD")
        # What is being checked, or None if that is no commit.
        self.commit = head if head and self.is_checked_out(head) else None

    def git(self, *words: str) -> str | None:
        done = subprocess.run(["git", *words], cwd=self.path.parent, capture_output=True, text=True, check=False)
        return done.stdout.strip() if done.returncode == 0 else None

    def is_checked_out(self, commit: str) -> bool:
        others = ("--", ":/", f":!{self.path.name}")
        changed = self.git("diff", "--name-only", commit, *others)
        untracked = self.git("ls-files", "--others", "--exclude-standard", *others)
        return changed == "" and untracked == ""

    def has_passed(self, job: str) -> bool:
        return job in self.entries and self.is_checked_out(self.entries[job].commit)

    def record_pass(self, job: str, seed: int, seconds: float) -> None:
        """If a file has changed during the run, nobody knows what the job has seen."""
        if self.commit and self.is_checked_out(self.commit):
            self.entries[job] = Entry(self.commit, seed, round(seconds))
            self.write()
        else:
            print(f"{job} has passed, but is not recorded: the checkout has changes", flush=True)

    def record_failure(self, job: str) -> None:
        """Another seed may fail where one has passed."""
        if self.has_passed(job):
            del self.entries[job]
            self.write()

    def write(self) -> None:
        rows = (f"{it.commit} {it.seed:10} {it.seconds:5} {job}\n" for job, it in sorted(self.entries.items()))
        part = self.path.with_suffix(".part")
        part.write_text(HEADING + "".join(rows))
        part.replace(self.path)
