"""The shell keeps its duties, and no driver that breaks one passes."""

from __future__ import annotations

import os
import tempfile
import unittest
from pathlib import Path
from unittest.mock import patch

from bad_drivers import BAD
from driver_check import LOST_FEEDBACK, QUIET, STAND_STILL, check
from loopback import Loopback
from medium import Medium

# How late a driver may be. TOM_TIMED says that the machine does nothing else.
LATE_MS = 2_000 if os.environ.get("TOM_TIMED") else 6_000


class Duties(unittest.TestCase):
    def test_the_shell(self) -> None:
        for seed in range(4):
            for durable in (False, True):
                with self.subTest(seed=seed, durable=durable):
                    self.assertEqual(check(Medium(seed), seed=seed, durable=durable), [])

    def test_the_shell_with_sockets_and_files(self) -> None:
        """A machine that is busy may be late by seconds."""
        with tempfile.TemporaryDirectory() as folder, self.assertNoLogs("asyncio", "ERROR"):
            medium = Loopback(Path(folder))
            self.addCleanup(medium.close)
            with patch("net.udp.moment", lambda: medium.at), patch("net.udp.LONGEST_SLEEP", 500):
                phases = QUIET, LOST_FEEDBACK, STAND_STILL
                self.assertEqual(check(medium, seed=1, durable=True, phases=phases, patience=LATE_MS), [])

    def test_each_broken_duty_is_found(self) -> None:
        for clause, kind in BAD:
            with self.subTest(kind.__name__):
                found = check(Medium(), kind, durable=True)
                self.assertEqual([breach.clause for breach in found[:1]], [clause], [str(breach) for breach in found])


if __name__ == "__main__":
    unittest.main()
