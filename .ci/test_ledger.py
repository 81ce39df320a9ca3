"""A fault in the ledger could let a release pass unchecked, so it has tests."""

import contextlib
import io
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from ledger import Ledger


class LedgerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        (self.root / ".ci").mkdir()
        (self.root / "code").write_text("1")
        self.git("init")
        self.commit()

    def git(self, *words: str) -> None:
        author = ["-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"]
        subprocess.run(["git", *author, *words], cwd=self.root, check=True, capture_output=True)

    def commit(self) -> None:
        self.git("add", "--all")
        self.git("commit", "--message", "a change")

    def ledger(self) -> Ledger:
        return Ledger(self.root / ".ci/release.txt")

    def test_a_later_run_knows_what_has_passed_also_once_that_is_committed(self) -> None:
        self.ledger().record_pass("ports rust", 7, 0)
        self.assertTrue(self.ledger().has_passed("ports rust"))
        self.commit()
        self.assertTrue(self.ledger().has_passed("ports rust"))
        self.assertFalse(self.ledger().has_passed("ports c"))

    def test_any_change_opens_a_job_again(self) -> None:
        self.ledger().record_pass("large", 7, 0)
        for name in "new", "code":
            (self.root / name).write_text("2")
            self.assertFalse(self.ledger().has_passed("large"))
            self.commit()
            self.assertFalse(self.ledger().has_passed("large"))

    def test_nothing_is_recorded_for_files_that_changed_during_the_run(self) -> None:
        running = self.ledger()
        (self.root / "code").write_text("2")
        self.commit()
        running.record_pass("large", 7, 0)
        self.assertEqual(self.ledger().entries(), {})
        self.assertIn("not recorded", self.output.getvalue())

    def test_nothing_is_recorded_for_changes_that_were_undone_during_the_run(self) -> None:
        (self.root / "code").write_text("2")
        running = self.ledger()
        self.git("checkout", "code")
        running.record_pass("large", 7, 0)
        self.assertEqual(self.ledger().entries(), {})

    def test_a_failure_outweighs_an_earlier_pass(self) -> None:
        self.ledger().record_pass("soak", 7, 0)
        self.ledger().record_failure("soak")
        self.assertFalse(self.ledger().has_passed("soak"))

    def test_a_commit_that_this_clone_lacks_counts_for_nothing(self) -> None:
        (self.root / ".ci/release.txt").write_text("0123abcd 7 60 large\n")
        self.assertFalse(self.ledger().has_passed("large"))

    def test_nothing_is_recorded_if_a_file_was_changed_and_changed_back_during_the_job(self) -> None:
        running = self.ledger()
        started = time.monotonic()
        # A file's time is coarser than the clock.
        time.sleep(0.05)
        for contents in "2", "1":
            (self.root / "code").write_text(contents)
        running.record_pass("large", 7, time.monotonic() - started)
        self.assertEqual(self.ledger().entries(), {})

    def test_a_failure_counts_also_beside_an_untracked_file(self) -> None:
        self.ledger().record_pass("soak", 7, 0)
        (self.root / "log").touch()
        self.ledger().record_failure("soak")
        (self.root / "log").unlink()
        self.assertFalse(self.ledger().has_passed("soak"))

    def test_two_runs_keep_each_others_passes_and_failures(self) -> None:
        self.ledger().record_pass("soak", 7, 0)
        first, second = self.ledger(), self.ledger()
        first.record_pass("large", 7, 0)
        first.record_failure("soak")
        second.record_pass("spin", 7, 0)
        self.assertEqual(set(self.ledger().entries()), {"large", "spin"})

    def test_the_marks_of_a_conflict_do_no_harm(self) -> None:
        ledger = self.ledger()
        ledger.record_pass("large", 7, 0)
        ledger.path.write_text(f"<<<<<<< HEAD\n{ledger.path.read_text()}=======\n\n>>>>>>> other\n")
        self.assertTrue(self.ledger().has_passed("large"))
