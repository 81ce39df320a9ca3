"""The tiers of the gate, and its command line. Start it with .ci/run."""

import argparse
import math
import os
import random
import subprocess
import sys
import tempfile
import textwrap
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

import cache
from schedule import Job, Queue, Result, Schedule, exit_on_signals

DURATIONS = Path(".ci/durations.txt")
QUICK = "format spec sizes rooms floors versions one_build schedule python added"
CASE_FOLDERS = (".", "everyday", "guards", "presence", "proxy", "scripts", "simulator")
WEB_SMOKE_IN_NODE = ("node", "sdk", "local")
WEB_SMOKE_IN_BROWSER = ("demo", "packages")
# The checks of earlier releases that use a package, and the step that builds it.
PACKAGE_BUILDS = {"c": "c_build", "javascript": "javascript_build"}


def jobs(steps: str, queue: Queue = Queue.MAIN, after: str = "") -> list[Job]:
    return [Job(step, queue, tuple(after.split())) for step in steps.split()]


def waiting(name: str, after: str = "") -> Job:
    """The queue opens once the tests and the browsers have ended, which it would starve."""
    return Job(name, Queue.WAITING, ("tools", "build", "tests", "web_smoke", *after.split()))


def compat_checks(option: str = "--list-merge") -> list[list[str]]:
    """Each is a release and the name of a check."""
    listed = subprocess.check_output(["checks/compat/run", option], text=True)
    return [line.split() for line in listed.splitlines()]


def compat_names(kind: str) -> list[str]:
    return [f"compat {release} {check}" for release, check in compat_checks() if check == kind]


def other_compat_jobs() -> list[Job]:
    """Before a merge, only stored data is checked of the releases between the oldest and the newest."""
    before_merge = compat_checks()
    others = (check for check in compat_checks("--list") if check not in before_merge)
    return [Job(f"other_compat {release} {check}", Queue.WAITING) for release, check in others]


def longest_first(unsorted: Iterable[Job]) -> list[Job]:
    """A job that was never recorded may be long, so it comes first."""
    rows = (line.split(maxsplit=1) for line in DURATIONS.read_text().splitlines() if not line.startswith("#"))
    seconds = {name: float(duration) for duration, name in rows}
    return sorted(unsorted, key=lambda job: -seconds.get(job.name, math.inf))


def record_durations(results: Iterable[Result]) -> None:
    rows = sorted((it.job.name, it.seconds) for it in results if it.job.queue == Queue.WAITING)
    heading = "# Seconds of the jobs that mostly wait. They only decide the order. Written by `.ci/run --record`.\n"
    DURATIONS.write_text(heading + "".join(f"{seconds:4.0f} {name}\n" for name, seconds in rows))


def browser_jobs() -> list[Job]:
    """A browser computes. Beside a full queue it gets a fifth of a core, and a page takes minutes to open."""
    names = compat_names("browser")
    names += [f"web_smoke {name}" for name in WEB_SMOKE_IN_BROWSER]
    return [Job(name, after=("javascript_build",)) for name in names]


def waiting_jobs() -> list[Job]:
    found = [waiting(step) for step in ("examples", "recording", "api", "wheel", "nat_smoke", "bridge")]
    # In the main queue it would run last, and leave a core idle.
    found.append(waiting("conformance released"))
    found += [waiting(step, "javascript_build") for step in ("matrix", "doors")]
    found += [waiting(step, "firmware_builds") for step in ("footprint", "sensor")]
    for release, check in compat_checks():
        if check not in ("features", "browser"):
            found.append(waiting(f"compat {release} {check}", PACKAGE_BUILDS.get(check, "")))
    for folder in CASE_FOLDERS:
        cases = sorted(Path("checks/cases", folder).glob("[0-9]*.sh"))
        if not cases:
            sys.exit(f"error: checks/cases/{folder} has no cases")
        found += [waiting(f"cases {case}") for case in cases]
    return longest_first(found)


def check_tier() -> list[Job]:
    return jobs(f"{QUICK} lints bare protocol_tests")


def merge_tier() -> list[Job]:
    return [
        *jobs("tools deny book", Queue.WAITING),
        *jobs(f"{QUICK} paths lints docs first_command build protocol_tests tests"),
        *browser_jobs(),
        *(Job(f"conformance {part}") for part in ("rust", "c", "go")),
        *jobs("c", after="c_build"),
        *jobs("javascript", after="javascript_build"),
        # These use the core that a browser leaves.
        Job("conformance python", Queue.WAITING, ("tools", "tests")),
        *(Job(f"web_smoke {name}", Queue.WAITING, ("tests", "javascript_build")) for name in WEB_SMOKE_IN_NODE),
        *waiting_jobs(),
        # First those that other jobs wait for.
        *jobs("javascript_build c_build firmware_builds bare", Queue.BACKGROUND, after="tools"),
        *(Job(name, Queue.BACKGROUND, ("tools",)) for name in compat_names("features")),
        *jobs("sim_smoke", Queue.BACKGROUND, after="build"),
        *(Job(f"hunt {first}..{first + 29}", Queue.BACKGROUND, ("build",)) for first in range(1, 120, 30)),
    ]


def release_tier() -> list[Job]:
    first = "workflows advisories manual radio carriers natlab mcp groups files firmware archives fuzz instructions"
    first += " devices benches ports mutants"
    background = "sim engines large soak mixed coverage semver features all_bare boards system_builds router_builds"
    background += " spin verifpal constant_time device_hunt"
    return [
        *other_compat_jobs(),
        *jobs(f"{first} home_assistant cluster readme crates dist", after="other_compat"),
        *jobs(background, Queue.BACKGROUND, after="other_compat"),
        # These need what was built in the background, or an idle machine.
        *jobs("systems routers data_sets ignored timed web throughput load", after=background),
        *jobs("links nat_goals beside_tcp", after=background),
    ]


def named_jobs(steps: list[str], known: list[Job]) -> list[Job]:
    """The steps run in turn. The jobs of one step keep their queue."""
    chosen = []
    for at, step in enumerate(steps):
        of_step = list({job.name: job for job in known if job.step == step}.values())
        for job in of_step:
            queue = job.queue if len(of_step) > 1 else Queue.MAIN
            chosen.append(replace(job, queue=queue, after=tuple(steps[:at])))
    return chosen


def make_parser(tiers: dict[str, list[Job]]) -> argparse.ArgumentParser:
    lists = [f"{name}: {' '.join(dict.fromkeys(job.step for job in tier))}" for name, tier in tiers.items()]
    parser = argparse.ArgumentParser(
        ".ci/run",
        description="Run `check` while you work, `merge` before a merge, and `release` before a release.",
        epilog="\n\n".join(textwrap.fill(steps, 120) for steps in lists),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("words", nargs="*", default=["merge"], metavar="WORD", help="a tier, or steps (default: merge)")
    parser.add_argument("--keep-going", action="store_true", help="run the remaining steps after a failure")
    parser.add_argument("--record", action="store_true", help=f"rewrite {DURATIONS}")
    return parser


def main() -> bool:
    tiers = {"check": check_tier(), "merge": merge_tier(), "release": release_tier(), "night": jobs("long_hunt")}
    parser = make_parser(tiers)
    options = parser.parse_args()
    tier = " ".join(options.words)
    if tier in tiers:
        chosen = tiers[tier]
    else:
        known = [job for tier_jobs in tiers.values() for job in tier_jobs]
        for word in set(options.words) - {job.step for job in known}:
            parser.error(f"{word} is no step")
        chosen = named_jobs(list(dict.fromkeys(options.words)), known)
    if options.record and tier != "merge":
        parser.error("--record needs the whole tier `merge`")

    seed = os.environ.get("TOM_SEED") or str(random.randrange(2**30) if tier in ("release", "night") else 1)
    os.environ.update(TOM_SEED=seed, PROPTEST_RNG_SEED=seed)
    # A test that cannot run says so. With this it also fails, except while somebody works without root.
    if tier != "check":
        os.environ["TOM_GATE"] = "1"
    if options.keep_going:
        os.environ["TOM_KEEP_GOING"] = "1"

    exit_on_signals()
    cache.restore()
    schedule = Schedule([".ci/step"], chosen)
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as shared:
        os.environ["TOM_RUN"] = shared
        try:
            passed = schedule.run(options.keep_going)
        finally:
            print(f"\n==> summary, with TOM_SEED={seed}")
            schedule.print_summary()
    if tier == "merge":
        cache.save()
    if options.record:
        record_durations(schedule.results)
    return passed


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
