"""The parts of the release check. Each has the jobs that share a build, and should end within 75 minutes on two cores."""

from collections.abc import Iterable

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
    "ports": part(
        "ports rust, ports python, ports python_tests, ports c, ports go, ports skeletons, ports released, mutants"
    ),
    "code": part(
        "workflows, advisories, other_compat, fuzz, instructions, benches",
        background="mixed, semver, coverage, features, spin, verifpal, constant_time",
    ),
    "devices": part(
        "firmware, archives, devices, home_assistant, radio",
        background="router_builds, boards, all_bare",
        last="routers",
    ),
    "packages": part("dist, readme, crates", background="workspace, system_builds", last="systems"),
    "nodes": part("manual, carriers, natlab, mcp, groups, files", last="links, nat_goals, beside_tcp"),
    "timed": part(last="ignored, timed, web, throughput, load"),
}


def jobs_of(parts: Iterable[str]) -> list[Job]:
    """In one run, what computes in one part overlaps with what waits in another."""
    return sorted((job for name in parts for job in PARTS[name]), key=lambda job: job.is_alone)


def report(ledger: Ledger) -> str:
    lines = []
    for name, jobs in PARTS.items():
        still_open = [job.name for job in jobs if not ledger.has_passed(job.name)]
        lines.append(f"{name}: {len(jobs) - len(still_open)} of {len(jobs)} have passed")
        for job in still_open:
            entry = ledger.entries.get(job)
            lines.append(f"  open: {job}" + (f" (last passed on {entry.commit})" if entry else ""))
    return "\n".join(lines)
