"""Runs real nodes behind NATs made of network namespaces and nftables."""

import argparse
import itertools
import json
import os
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict
from pathlib import Path

from . import cables, invites, model_goals, report, sandbox, trials
from .lab import Lab
from .network import RESOLVERS, SEED_NETWORKS, Internet
from .nodes import Programs
from .rendezvous import LINKED_BY_CHANCE, Meeting, Plan
from .rows import ROWS, Story
from .runs import run_once
from .trials import Result

COMMANDS = """commands:
  measure  time each row
  check    fail unless each row has its outcome, however slowly; times count only if TOM_TIMED is set
  idle     count the bytes at rest, and see whether the direct link survives
  soak     ping while the routers change their addresses
  shell    start a row's nodes, and run bash beside them
  cables   fail unless pings between two sites meet the delay and the loss that are stated
  probe    fail if this machine cannot run the lab
"""
# A search among random ports misses once in 50, by design, and the kernel's ports have no seed. All of so many miss
# once in six million.
SEARCHES = 4
NO_DIRECT_LINK = "no direct link"
# The exit code of `probe` on a machine that lacks something.
UNSUPPORTED = 77


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "python3 -m checks.natlab",
        description=__doc__,
        epilog=f"{COMMANDS}\nrows: {' '.join(ROWS)}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("command", choices=["measure", "check", "idle", "soak", "shell", "cables", "probe"])
    add("rows", nargs="*", help="default: nearly all for measure and check, else carrier")
    add("--bin", type=Path, default=sandbox.ROOT / "target/debug", help="the programs' folder (target/debug)")
    add("--old-bin", type=Path, help="meet-old: the folder of the last release's tom")
    add("--iroh", action="store_true", help="measure iroh-node in place of tom")
    add("--runs", type=int, default=1, help="runs of each row (1)")
    add("--jobs", type=int, default=32, help="most runs at a time (32)")
    add("--delay", type=float, help="ms between any two sites, one way (0; 50 with libtorrent, and for cables)")
    add("--loss", type=float, help="percent lost between any two sites (0; 2 with libtorrent, and for cables)")
    add("--seeds", type=int, choices=range(1, len(SEED_NETWORKS) + 1), metavar="N", default=1, help="public nodes (1)")
    add("--invited", action="store_true", help="the sender first joins by the recipient's invite")
    add("--settle", type=float, default=1, help="seconds between joining and the first message, or invite and join (1)")
    add("--wait", type=float, default=10, help="seconds to wait for a direct link (10)")
    add("--pause", type=float, default=1, help="seconds of silence before each change of network (1)")
    add("--rest", type=float, default=600, help="idle, meet-absent: seconds at rest (600)")
    add("--absent", type=float, default=3600, help="meet-absent: seconds before the rest begins (3600)")
    add("--moves", type=int, help="meet-model-moves: how many (10; 3 for check)")
    add("--move-every", type=float, help="meet-model-moves: seconds between them (60; 20 for check)")
    add("--pings", type=int, default=2752, help="soak: how many (2752)")
    add("--ping-every", type=float, default=trials.PING_INTERVAL, help="soak: seconds between pings (1.18)")
    add("--change-every", type=float, default=300, help="soak: seconds between changes of network (300)")
    add("--troubles", action="store_true", help="soak: each home has one restart, one outage, and one move and return")
    add("--logs", type=Path, help="keep each run's logs, last status and result in this folder")
    add("--log-level", default="warn", help="of tom (warn)")
    add("--home-flags", default="", help="more flags for tom in the homes")
    add("--seed-flags", default="", help="more flags for tom on the public nodes")
    add("--inside", nargs=2, help=argparse.SUPPRESS)
    args = parser.parse_intermixed_args()
    only_tom = {name for name, row in ROWS.items() if row.noise or row.changes or row.invite}
    possible = [name for name in ROWS if name not in only_tom or not (args.iroh or args.command == "soak")]
    args.rows = args.rows or [name for name in possible if args.command in ROWS[name].default_for] or ["carrier"]
    if unknown := set(args.rows) - set(possible):
        parser.error(f"cannot run {', '.join(unknown)}; choose from {', '.join(possible)}")
    if args.command in ("idle", "shell") and any(ROWS[name].invite for name in args.rows):
        parser.error("the rows with an invite are for measure and check")
    if args.command == "check" and (unfit := [name for name in args.rows if not ROWS[name].has_outcome]):
        parser.error(f"only measure runs {', '.join(unfit)}")
    needs_old = any(ROWS[name].story is Story.OLD_PROGRAM for name in args.rows)
    if needs_old and not (args.old_bin and (args.old_bin / "tom").exists()):
        parser.error("meet-old needs --old-bin, a folder with the tom of the last release")
    program = args.bin / ("iroh-node" if args.iroh else "tom")
    if args.command not in ("cables", "probe") and not program.exists():
        parser.error(f"{program} does not exist; build it, or give --bin")
    return args


def probe() -> None:
    try:
        sandbox.prepare(RESOLVERS)
        internet = Internet()
        internet.ip("tuntap add probe mode tun")
        internet.home("a", ROWS["sequential"].a)[0].forget_mappings()
    except sandbox.Failure as error:
        print(error, file=sys.stderr)
        sys.exit(UNSUPPORTED)


def make_internet(args: argparse.Namespace, lossy_by_default: bool) -> Internet:
    delay, loss = (50, 2) if lossy_by_default else (0, 0)
    return Internet(delay if args.delay is None else args.delay, loss if args.loss is None else args.loss)


def is_timed() -> bool:
    """Whether the machine does nothing else, so that times may decide."""
    return bool(os.environ.get("TOM_TIMED"))


def check_cables(args: argparse.Namespace) -> None:
    try:
        sandbox.prepare(RESOLVERS)
        sys.exit(not cables.are_as_stated(make_internet(args, lossy_by_default=True), is_timed()))
    except sandbox.Failure as error:
        sys.exit(str(error))


def wait_for_link(args: argparse.Namespace) -> float:
    """`check` holds a direct link to --wait only if TOM_TIMED says that the machine does nothing else."""
    wait: float = args.wait
    if args.command == "check" and not is_timed():
        return max(wait, sandbox.PATIENCE)
    return wait


def make_plan(args: argparse.Namespace, number: int) -> Plan:
    moves, move_every = (3, 20) if args.command == "check" else (10, 60)
    return Plan(
        seed=number,
        settle=args.settle,
        absent=args.absent,
        rest=args.rest,
        moves=moves if args.moves is None else args.moves,
        move_every=move_every if args.move_every is None else args.move_every,
        old_programs=args.old_bin and args.old_bin.resolve(),
    )


def run_inside(args: argparse.Namespace, name: str, number: str) -> Result:
    result, row = Result(), ROWS[name]
    try:
        sandbox.prepare(RESOLVERS)
        # By default a node tries no TCP towards the ranges for documentation, which stand for the internet here.
        os.environ["TOM_TCP_FALLBACK"] = "any"
        internet = make_internet(args, lossy_by_default=row.story is not None and not row.model)
        logs = args.logs / f"{name}-{number}" if args.logs else sandbox.FILES
        logs.mkdir(parents=True, exist_ok=True)
        programs = Programs(args.bin.resolve(), logs, args.log_level, args.home_flags, args.seed_flags)
        if row.story:
            meeting = Meeting(row, internet, programs, make_plan(args, int(number)), result)
            try:
                meeting.play()
            finally:
                (logs / "result.json").write_text(json.dumps(asdict(result)))
                meeting.inspect()
            return result
        if row.invite:
            invites.meet(row, internet, args.bin.resolve(), logs, result)
            return result
        lab = Lab(row, internet, programs, args.iroh, args.seeds)
        if args.invited:
            trials.invite(lab)
        time.sleep(args.settle)
        if args.command == "shell":
            names = {"A": lab.a.address, "B": lab.b.address, "PATH": f"{programs.folder}:{os.environ['PATH']}"}
            sys.exit(subprocess.call("bash", env=os.environ | names))
        hopeless = row.a[0].blocks_udp or (args.command == "check" and not row.goal)
        trials.meet(lab, result, 0 if hopeless else wait_for_link(args))
        if args.command == "idle":
            trials.idle(lab, result, args.rest)
        elif args.command == "soak":
            changes = iter(trials.TROUBLES) if args.troubles else itertools.cycle(trials.RESTARTS)
            trials.soak(lab, result, trials.Schedule(args.pings, args.ping_every, changes, args.change_every))
        else:
            trials.talk(lab, result, args.pause)
        (logs / "result.json").write_text(json.dumps(asdict(result)))
        lab.inspect()
    except (sandbox.Failure, OSError) as error:
        result.error = str(error)
    return result


def fault(name: str, result: Result) -> str:
    if result.error:
        return result.error
    if None in result.pings + result.next_message:
        return "a message was not proven"
    if (ROWS[name].goal and result.direct is None) or None in result.direct_again:
        return NO_DIRECT_LINK
    if ROWS[name].model and is_timed():
        text, holds = model_goals.judge_slowest(ROWS[name], [result])
        return "" if holds else text
    return ", ".join(result.notes)


def check(name: str) -> bool:
    """Only a direct link that the row leaves to chance gets another try. Any other fault fails at once."""
    tries = SEARCHES if ROWS[name].has_random_ports else 1
    for number in range(1, tries + 1):
        result = run_once(name, number, sys.argv[1:])
        if result.direct is not None:
            print(f"{name}: direct {result.direct:.1f} s after the first proof")
        if details := report.details(result):
            print(f"{name}: {details}")
        problem = fault(name, result)
        print(f"{name}: try {number} of {tries}: {problem}" if problem else f"{name}: ok", flush=True)
        if problem not in (NO_DIRECT_LINK, LINKED_BY_CHANCE):
            return not problem
    return False


def measure(args: argparse.Namespace, pool: ThreadPoolExecutor) -> bool:
    numbers = range(1, args.runs + 1)
    runs = {name: [pool.submit(run_once, name, it, sys.argv[1:]) for it in numbers] for name in args.rows}
    remarks, header = [""], ""
    for name, futures in runs.items():
        if header != report.header(name):
            header = report.header(name)
            print(f"\n{header}")
        results = [it.result() for it in futures]
        print(report.table_row(name, results), flush=True)
        remarks += report.remarks(name, results)
        if args.command == "soak":
            remarks += report.distribution([ping for it in results for ping in it.pings])
    print("\n".join(remarks))
    return not any(it.result().error for futures in runs.values() for it in futures)


def main() -> None:
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    args = parse()
    if args.inside and args.command == "probe":
        probe()
    elif args.inside and args.command == "cables":
        check_cables(args)
    elif args.inside:
        print(json.dumps(asdict(run_inside(args, *args.inside))))
    elif args.command in ("shell", "cables", "probe"):
        sys.exit(subprocess.call(sandbox.isolated(args.rows[0], "1", *sys.argv[1:])))
    else:
        # Die at once on Ctrl-C. The sandboxes die with this process.
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        with ThreadPoolExecutor(args.jobs) as pool:
            # The slow rows are last in the list.
            passed = all(list(pool.map(check, args.rows[::-1]))) if args.command == "check" else measure(args, pool)
        sys.exit(not passed)


if __name__ == "__main__":
    main()
