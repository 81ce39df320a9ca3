"""A fault in the ledger could let a release pass unchecked, so it has tests."""

import contextlib
import io
import subprocess
import tempfile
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
        self.ledger().record_pass("ports rust", 7, 60)
        self.assertTrue(self.ledger().has_passed("ports rust"))
        self.commit()
        self.assertTrue(self.ledger().has_passed("ports rust"))
        self.assertFalse(self.ledger().has_passed("ports c"))

    def test_any_change_opens_a_job_again(self) -> None:
        self.ledger().record_pass("large", 7, 60)
        for name in "new", "code":
            (self.root / name).write_text("2")
            self.assertFalse(self.ledger().has_passed("large"))
            self.commit()
            self.assertFalse(self.ledger().has_passed("large"))

    def test_nothing_is_recorded_for_files_that_changed_during_the_run(self) -> None:
        running = self.ledger()
        (self.root / "code").write_text("2")
        self.commit()
        running.record_pass("large", 7, 60)
        self.assertEqual(self.ledger().entries, {})
        self.assertIn("not recorded", self.output.getvalue())

    def test_nothing_is_recorded_for_changes_that_were_undone_during_the_run(self) -> None:
        (self.root / "code").write_text("2")
        running = self.ledger()
        self.git("checkout", "code")
        running.record_pass("large", 7, 60)
        self.assertEqual(self.ledger().entries, {})

    def test_a_failure_outweighs_an_earlier_pass(self) -> None:
        self.ledger().record_pass("soak", 7, 60)
        self.ledger().record_failure("soak")
        self.assertFalse(self.ledger().has_passed("soak"))

    def test_a_commit_that_this_clone_lacks_counts_for_nothing(self) -> None:
        (self.root / ".ci/release.txt").write_text("0123abcd 7 60 large\n")
        self.assertFalse(self.ledger().has_passed("large"))
