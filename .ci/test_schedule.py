"""A fault in the schedule could turn the gate green, so it has tests."""

import contextlib
import io
import tempfile
import unittest

from schedule import WIDTHS, Job, Queue, Schedule

STEPS = """
cd "$0"
case $1 in
  fail) echo broken; exit 1 ;;
  die) kill -KILL $$ ;;
  hang) sleep 600 ;;
  build) sleep 0.2; touch built ;;
  use) test -e built ;;
  meet) touch "$2"; timeout 60 sh -c "until [ \\$(ls | wc -l) = $3 ]; do sleep 0.05; done" ;;
esac
"""


def run(*jobs: Job, keep_going: bool = False) -> tuple[bool, str]:
    with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(io.StringIO()) as output:
        schedule = Schedule(["sh", "-c", STEPS, folder], jobs)
        passed = schedule.run(keep_going)
        schedule.print_summary()
    return passed, output.getvalue()


class ScheduleTest(unittest.TestCase):
    def test_a_killed_job_fails_the_run_in_any_queue(self) -> None:
        for queue in Queue:
            passed, output = run(Job("die", queue), Job("pass", after=("die",)), keep_going=True)
            self.assertFalse(passed)
            self.assertRegex(output, "ok +pass")

    def test_a_failure_stops_the_others_and_is_printed_last(self) -> None:
        passed, output = run(Job("hang"), Job("pass"), Job("fail", Queue.WAITING))
        self.assertFalse(passed)
        self.assertIn("stopped hang", output)
        self.assertTrue(output.endswith("error: fail failed\nbroken\n"))

    def test_a_job_waits_for_the_steps_that_it_names(self) -> None:
        passed, output = run(Job("use", Queue.WAITING, after=("build",)), Job("build"))
        self.assertTrue(passed, output)

    def test_a_job_that_needs_an_idle_machine_waits_for_all_queues(self) -> None:
        passed, output = run(Job("pass"), Job("build", Queue.BACKGROUND, ("pass",)), Job("use", is_alone=True))
        self.assertTrue(passed, output)

    def test_jobs_that_wait_for_each_other_fail_the_run(self) -> None:
        passed, output = run(Job("a", after=("b",)), Job("b", after=("a",)))
        self.assertFalse(passed)
        self.assertIn("2 jobs were not started", output)

    def test_waiting_jobs_overlap(self) -> None:
        width = WIDTHS[Queue.WAITING]
        passed, output = run(*(Job(f"meet {number} {width}", Queue.WAITING) for number in range(width)))
        self.assertTrue(passed, output)


if __name__ == "__main__":
    unittest.main()
