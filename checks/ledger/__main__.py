"""Plays one run for each reader, and prints the violations. Start it with `.ci/steps/ledger`."""

import argparse
import math
import sys
import tempfile
from collections import Counter
from collections.abc import Callable, Iterable
from concurrent.futures import ProcessPoolExecutor, as_completed
from pathlib import Path
from random import Random

from checks.process import PATIENCE_S, read_lines

from .checker import check
from .plan import KILLS, Fault, draw_faults
from .readers import READERS
from .run import Job, play

MESSAGES_OF_READER = 200
KILLS_OF_READER = 3
# Below the ports that the system hands out.
FIRST_PORT = 20_000
PORTS_OF_JOB = 4
SHOWN_OF_KIND = 5
SHOWN_OF_LOG = 4


def some_of(names: Iterable[str]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        chosen = [name for name in text.split(",") if name]
        if unknown := set(chosen) - set(names):
            raise argparse.ArgumentTypeError(f"{', '.join(unknown)} is none of {', '.join(names)}")
        return chosen

    return parse


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        ".ci/steps/ledger", epilog=f"Readers: {', '.join(READERS)}. Faults: {', '.join(Fault)}."
    )
    add = parser.add_argument
    add("--readers", type=some_of([*READERS, "all"]), help="separated by commas, or `all` (default: all but the page)")
    add("--faults", type=some_of(Fault), help="exactly these, wherever they apply (default: the seed draws them)")
    add("--without", type=some_of(Fault), default=[], metavar="FAULTS", help="never these")
    add("--seed", type=int, default=1)
    add("--messages", type=int, help=f"for all readers together (default: {MESSAGES_OF_READER} for each)")
    add("--kills", type=int, help=f"for all readers together (default: {KILLS_OF_READER} for each)")
    add("--patience", type=float, default=PATIENCE_S, metavar="SECONDS", help="so long without news is a hang")
    add("--jobs", type=int, default=4, help="how many readers run at once")
    return parser.parse_args()


def share_out(total: int, limits: dict[str, float]) -> dict[str, int]:
    """In equal shares. What is beyond one reader's limit goes to the others."""
    shares: dict[str, int] = {}
    for name in sorted(limits, key=limits.__getitem__):
        share = math.ceil((total - sum(shares.values())) / (len(limits) - len(shares)))
        shares[name] = int(min(share, limits[name]))
    return shares


def faults_of(reader: str, options: argparse.Namespace) -> set[Fault]:
    allowed = READERS[reader].faults() - set(options.without)
    if options.faults is None:
        return draw_faults(Random(f"{options.seed} {reader} faults"), allowed)
    return {fault for fault in allowed if fault in options.faults}


def make_jobs(options: argparse.Namespace, folder: Path) -> list[Job]:
    names = options.readers or [name for name in READERS if name != "page"]
    if "all" in names:
        names = list(READERS)
    faults = {name: faults_of(name, options) for name in names}
    limits = {name: READERS[name].max_messages for name in names}
    messages = share_out(options.messages or MESSAGES_OF_READER * len(names), limits)
    if not options.messages:
        messages = {name: min(count, MESSAGES_OF_READER) for name, count in messages.items()}
    victims = {name: math.inf for name in names if faults[name] & set(KILLS)}
    kills = share_out(KILLS_OF_READER * len(victims) if options.kills is None else options.kills, victims)
    return [
        Job(
            reader=name,
            seed=options.seed,
            faults=faults[name],
            messages=messages[name],
            kills=kills.get(name, 0),
            patience_s=options.patience,
            folder=folder / name,
            first_port=FIRST_PORT + PORTS_OF_JOB * number,
        )
        for number, name in enumerate(faults)
    ]


def judge(job: Job) -> tuple[bool, list[str]]:
    """Says whether the run has passed, with the lines of its report."""
    job.folder.mkdir()
    history = play(job)
    violations = check(history)
    faults = ",".join(fault for fault in Fault if fault in job.faults)
    counts = f"{len(history.accepted)} accepted, {len(history.handled)} handled, {job.kills} kills"
    lines = [f"{'FAILED' if violations else 'ok':7}{job.reader:16}{counts}; {faults or 'no fault'}"]
    for kind, count in Counter(violation.kind for violation in violations).items():
        head = f"  {kind}: reader {job.reader}, seed {job.seed}:"
        lines += [f"{head} {it.detail}" for it in violations if it.kind == kind][:SHOWN_OF_KIND]
        if count > SHOWN_OF_KIND:
            lines.append(f"{head} and {count - SHOWN_OF_KIND} more")
    if violations:
        lines.append(f"  again: .ci/steps/ledger {arguments_of(job, faults)}")
        for log in sorted(job.folder.glob("*.log")):
            lines += [f"    {log.name}: {line[:200]}" for line in read_lines(log)[-SHOWN_OF_LOG:]]
    return not violations, lines


def arguments_of(job: Job, faults: str) -> str:
    return f"--readers {job.reader} --faults={faults} --seed {job.seed} --messages {job.messages} --kills {job.kills}"


def main() -> bool:
    options = parse_options()
    verdicts = []
    # The step removes the folder, once the small disks in it have gone with their namespace.
    jobs = make_jobs(options, Path(tempfile.mkdtemp()))
    with ProcessPoolExecutor(options.jobs) as pool:
        for future in as_completed([pool.submit(judge, job) for job in jobs]):
            has_passed, lines = future.result()
            print(*lines, sep="\n", flush=True)
            verdicts.append(has_passed)
    return all(verdicts)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
