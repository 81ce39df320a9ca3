"""The tiers of the gate, and its command line. Start it with .ci/run."""

import argparse
import os
import random
import sys
import tempfile
import textwrap
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

import cache
import release
from ledger import Ledger
from schedule import Job, Queue, Result, Schedule, exit_on_signals

DURATIONS = Path(".ci/durations.txt")
LEDGER = Path(".ci/release.txt")
# A job without a recorded time starts behind those that take longer than this, and before the many short ones.
UNRECORDED_SECONDS = 60
QUICK = "format spec sizes rooms floors versions one_build schedule python added"
CASE_FOLDERS = (".", "everyday", "guards", "presence", "proxy", "scripts", "simulator")
HUNT_SEEDS = ("1..29", "30..49", "50..70", "1..20 --twins")
WEB_SMOKE_IN_NODE = ("node", "sdk", "local", "sends", "readers", "restart", "codes")
WEB_SMOKE_IN_BROWSER = ("demo", "packages")
# The groups of checks/compat that mostly wait, and the builds that they use.
COMPAT_GROUPS = {
    "interfaces": "c_build javascript_build",
    "commands": "",
    "libraries": "c_build javascript_build",
    "data": "",
    "nodes": "",
}


def jobs(steps: str, queue: Queue = Queue.MAIN, after: str = "") -> list[Job]:
    return [Job(step, queue, tuple(after.split())) for step in steps.split()]


def waiting(name: str, after: str = "") -> Job:
    """The queue opens once the tests and the browsers have ended, which it would starve."""
    return Job(name, Queue.WAITING, ("tools", "build", "tests", "web_smoke", *after.split()))


def longest_first(unsorted: Iterable[Job]) -> list[Job]:
    rows = (line.split(maxsplit=1) for line in DURATIONS.read_text().splitlines() if not line.startswith("#"))
    seconds = {name: float(duration) for duration, name in rows}
    return sorted(unsorted, key=lambda job: -seconds.get(job.name, UNRECORDED_SECONDS))


def record_durations(results: Iterable[Result]) -> None:
    rows = sorted((it.job.name, it.seconds) for it in results if it.job.queue == Queue.WAITING)
    heading = "# Seconds of the jobs that mostly wait. They only decide the order. Written by `.ci/run --record`.\n"
    DURATIONS.write_text(heading + "".join(f"{seconds:4.0f} {name}\n" for name, seconds in rows))


def browser_jobs() -> list[Job]:
    """A browser computes. Beside a full queue it gets a fifth of a core, and a page takes minutes to open."""
    names = ["compat browser", *(f"web_smoke {name}" for name in WEB_SMOKE_IN_BROWSER)]
    return [Job(name, after=("javascript_build",)) for name in names]


def waiting_jobs() -> list[Job]:
    found = [waiting(step) for step in ("examples", "recording", "api", "wheel", "nat_smoke", "bridge")]
    # In the main queue it would run last, and leave a core idle.
    found.append(waiting("conformance released"))
    found += [waiting(step, "javascript_build") for step in ("matrix", "doors")]
    found += [waiting(step, "firmware_builds") for step in ("footprint", "sensor")]
    found += [waiting(f"compat {group}", builds) for group, builds in COMPAT_GROUPS.items()]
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
        Job("compat features", Queue.BACKGROUND, ("tools",)),
        *jobs("sim_smoke", Queue.BACKGROUND, after="build"),
        *(Job(f"hunt {seeds}", Queue.BACKGROUND, ("build",)) for seeds in HUNT_SEEDS),
    ]


def named_jobs(steps: list[str], known: list[Job]) -> list[Job]:
    """The steps run in turn. The jobs of one step keep their queue."""
    chosen = []
    for at, step in enumerate(steps):
        of_step = list({job.name: job for job in known if job.step == step}.values())
        for job in of_step:
            queue = job.queue if len(of_step) > 1 else Queue.MAIN
            chosen.append(replace(job, queue=queue, after=tuple(steps[:at]), is_alone=False))
    return chosen


def make_parser(tiers: dict[str, list[Job]]) -> argparse.ArgumentParser:
    listed = {name: tier for name, tier in tiers.items() if name != "release"}
    listed |= {f"release {name}": part for name, part in release.PARTS.items()}
    lists = [f"{name}: {' '.join(dict.fromkeys(job.step for job in tier))}" for name, tier in listed.items()]
    parser = argparse.ArgumentParser(
        ".ci/run",
        description="Run `check` while you work, `merge` before a merge, and `release` before a release. "
        f"That one may be followed by its parts or steps, and skips what {LEDGER} has as passed.",
        epilog="\n\n".join(textwrap.fill(steps, 120) for steps in lists),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("words", nargs="*", default=["merge"], metavar="WORD", help="a tier, or steps (default: merge)")
    parser.add_argument("--keep-going", action="store_true", help="run the remaining steps after a failure")
    parser.add_argument("--record", action="store_true", help=f"rewrite {DURATIONS}")
    parser.add_argument("--open", action="store_true", help="only print what is open of `release`, and fail if any is")
    parser.add_argument("--again", action="store_true", help="also run the jobs of `release` that have passed")
    return parser


def choose_jobs(words: list[str], tiers: dict[str, list[Job]], parser: argparse.ArgumentParser) -> list[Job]:
    first, *rest = words
    if first in tiers and not rest:
        return tiers[first]
    if first == "release":
        for word in rest:
            if not release.jobs_of([word]):
                parser.error(f"{word} is no part, step or job of `release`; the parts are: {' '.join(release.PARTS)}")
        return release.jobs_of(rest)
    if first in tiers:
        parser.error(f"the tier `{first}` takes no steps; name either a tier or steps")
    known = [job for tier_jobs in tiers.values() for job in tier_jobs]
    for word in set(words) - {job.step for job in known}:
        parser.error(f"{word} is no step")
    return named_jobs(list(dict.fromkeys(words)), known)


def run_jobs(chosen: list[Job], tier: str, keep_going: bool, ledger: Ledger) -> tuple[bool, list[Result]]:
    seed = int(os.environ.get("TOM_SEED") or (random.randrange(2**30) if tier in ("release", "night") else 1))
    os.environ.update(TOM_SEED=str(seed), PROPTEST_RNG_SEED=str(seed))
    # A test that cannot run says so. With this it also fails, except while somebody works without root.
    if tier != "check":
        os.environ["TOM_GATE"] = "1"
    if keep_going:
        os.environ["TOM_KEEP_GOING"] = "1"
    of_release = {job.name for job in release.jobs_of(release.PARTS)}

    def record(result: Result) -> None:
        if result.job.name in of_release and not result.passed:
            ledger.record_failure(result.job.name)
        elif tier == "release":
            ledger.record_pass(result.job.name, seed, result.seconds)

    exit_on_signals()
    cache.restore()
    schedule = Schedule([".ci/step"], chosen)
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as shared:
        os.environ["TOM_RUN"] = shared
        try:
            passed = schedule.run(keep_going, record)
        finally:
            print(f"\n==> summary, with TOM_SEED={seed}")
            schedule.print_summary()
            if tier == "release":
                print(f"\n==> the release check\n{release.report(ledger)}")
    return passed, schedule.results


def main() -> bool:
    whole_release = release.jobs_of(release.PARTS)
    tiers = {"check": check_tier(), "merge": merge_tier(), "release": whole_release, "night": jobs("long_hunt")}
    parser = make_parser(tiers)
    options = parser.parse_intermixed_args()
    tier = options.words[0]
    chosen = choose_jobs(options.words, tiers, parser)
    if options.record and tier != "merge":
        parser.error("--record needs the whole tier `merge`")
    if (options.open or options.again) and tier != "release":
        parser.error("--open and --again need the tier `release`")

    if not (os.environ.get("TOM_SEED") or "1").isdigit():
        parser.error("TOM_SEED must be a number")

    ledger = Ledger(LEDGER)
    if tier == "release" and not options.again:
        chosen = [job for job in chosen if not ledger.has_passed(job.name)]
    if options.open or not chosen:
        print(release.report(ledger))
        return not chosen
    if tier == "release" and not ledger.commit:
        changed = release.name_some(ledger.changes_since("HEAD") or ["all"])
        parser.error(f"the release check records on which commit each job passes, so commit or remove: {changed}")

    passed, results = run_jobs(chosen, tier, options.keep_going, ledger)
    if tier == "merge":
        cache.save()
    if options.record:
        record_durations(results)
    return passed


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
