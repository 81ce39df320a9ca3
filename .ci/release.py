"""The parts of the release check. Each has the jobs that share a build, and should end within 75 minutes on two cores."""

from collections.abc import Collection

from ledger import Ledger
from schedule import Job, Queue


def part(in_turn: str = "", background: str = "", last: str = "") -> list[Job]:
    """Names stand between commas. The last jobs need what the background has built, or an idle machine."""

    def names(text: str) -> list[str]:
        return [it.strip() for it in text.split(",") if it]

    return [
        *(Job(name) for name in names(in_turn)),
        *(Job(name, Queue.BACKGROUND) for name in names(background)),
        *(Job(name, is_alone=True) for name in names(last)),
    ]


PARTS = {
    "simulator": part("cluster", background="large, sim, engines, soak, device_hunt", last="data_sets"),
    "conformance": part(
        "ports rust, ports python, ports python_tests, ports c, ports go, ports skeletons, ports released, mutants"
    ),
    "code": part(
        "workflows, advisories, other_compat, fuzz, instructions, benches",
        background="mixed, semver, coverage, features, spin, verifpal, constant_time",
    ),
    "embedded": part(
        "firmware, archives, devices, home_assistant, radio",
        background="router_builds, boards, all_bare",
        last="routers",
    ),
    "packages": part("dist, readme, crates", background="workspace, system_builds", last="systems"),
    "nodes": part("manual, carriers, natlab, mcp, groups, files, wheel_large", last="links, nat_goals, beside_tcp"),
    "timing": part(last="ignored, timed, web, throughput, load"),
}


def jobs_of(words: Collection[str]) -> list[Job]:
    """Each word is a part, a step or a job. In one run, what computes overlaps with what waits."""
    chosen = (job for name, jobs in PARTS.items() for job in jobs if {name, job.step, job.name} & set(words))
    return sorted(chosen, key=lambda job: job.is_alone)


def last_pass(ledger: Ledger, job: str) -> str:
    entry = ledger.entries().get(job)
    if not entry:
        return ""
    changes = ledger.changes_since(entry.commit)
    if changes is None:
        return f" (last passed on {entry.commit}, which this clone lacks)"
    return f" (last passed on {entry.commit}; changed since: {name_some(changes)})"


def name_some(files: list[str]) -> str:
    return ", ".join(files[:2]) + (f" and {len(files) - 2} more" if len(files) > 2 else "")


def report(ledger: Ledger) -> str:
    lines = []
    for name, jobs in PARTS.items():
        still_open = [job.name for job in jobs if not ledger.has_passed(job.name)]
        lines.append(f"{name}: {len(jobs) - len(still_open)} of {len(jobs)} have passed")
        lines += [f"  open: {job}{last_pass(ledger, job)}" for job in still_open]
    return "\n".join(lines)
