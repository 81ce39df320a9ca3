"""Builds ToM and its peers, checks their results, and prints one table. MEASUREMENTS.md has the method."""

import argparse
import json
import re
import shutil
import statistics
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path

from checks.process import Failure

from . import programs
from .files import FILE_COUNTS, MEGABYTES, SMALL_FILE_BYTES, Outcome
from .nodes import HOMES, Network, Turn

ROUNDS = 5
# For contenders that differ by a few percent.
CLOSE_ROUNDS = 21
WINDOWS = (1, 16, 256)
FAULTS = (Failure, OSError, ValueError, IndexError, subprocess.CalledProcessError)


@dataclass
class Row:
    what: str
    who: str
    per_cpu_second: float = 0
    remark: str = ""
    fault: str = ""


@dataclass
class Contender:
    name: str
    start: Callable[[Network], None]
    # The messages of a turn with one in flight. With more, there are ten times as many.
    count: int
    windows: tuple[int, ...] = WINDOWS
    network: Network = field(default_factory=Network)
    turns: dict[int, list[Turn]] = field(default_factory=dict)
    fault: str = ""

    def attempt(self, window: int | None) -> None:
        """Starts, or takes a turn. One that fails says so in the table, and does not keep the others from theirs."""
        try:
            if window is None:
                self.start(self.network)
            elif window in self.windows and not self.fault:
                turn = self.network.turn(window, self.count * (1 if window == 1 else 10))
                self.turns.setdefault(window, []).append(turn)
        except FAULTS as error:
            self.fault = f"{type(error).__name__}: {error}"

    def row(self, path: str, window: int) -> Row:
        what = f"200 B {path}, {window} in flight"
        if self.fault:
            return Row(what, self.name, fault=self.fault)
        # The first turn warms up.
        turns = self.turns[window][1:]
        remark = f"{statistics.median(turn.per_second for turn in turns):,.0f} a second"
        if disk := statistics.median(turn.disk_bytes for turn in turns):
            remark += f", {disk:,.0f} B on disk each"
        return Row(what, self.name, statistics.median(turn.per_cpu_second for turn in turns), remark)


def nats() -> Contender:
    server = programs.nats_server()
    version = re.findall(r"v([\d.]+)", programs.output(server, "--version"))[0]
    syncs = [int(part) for part in version.split(".")] >= [2, 10]
    setting = "sync_interval: always" if syncs else ""
    name = f"NATS JetStream {version}, {setting or 'no sync before it acknowledges'}"
    return Contender(name, lambda network: network.start_nats(server, setting), 300)


def sockets() -> Iterator[Row]:
    contenders = [
        Contender("Prns 0.3.7", lambda it: it.start_three(programs.peer("prns")), 500),
        Contender("`tom node`", lambda it: it.start_toms(programs.tom()), 2_000),
        Contender("`tom node --no-store`", lambda it: it.start_toms(programs.tom(), "--no-store"), 2_000),
        Contender("the crate `tom`", lambda it: it.start_three(programs.library()), 2_000),
        Contender("`tom-smol`", lambda it: it.start_three(programs.own("tom-smol", "example", "beside")), 2_000),
        Contender(f"Reticulum {programs.RNS}", lambda it: it.start_three(*programs.reticulum()), 60, (1, 16)),
        nats(),
    ]
    return take_turns(contenders)


def direct() -> Iterator[Row]:
    iroh = f"iroh {programs.IROH}"
    contenders = [
        Contender(f"{iroh}, a stream each", lambda it: it.start_ends([programs.iroh(), "streams"]), 4_000),
        Contender(f"{iroh}, one stream", lambda it: it.start_ends([programs.iroh(), "frames"]), 4_000),
        Contender("the crate `tom`", lambda it: it.start_ends([programs.library()]), 4_000),
        Contender("`tom node --no-store`", lambda it: it.start_toms(programs.tom(), "--no-store", relayed=False), 2_000),
        Contender("`tom node`", lambda it: it.start_toms(programs.tom(), relayed=False), 2_000),
    ]
    return take_turns(contenders, "on a direct link")


def versions(others: list[Path]) -> Iterator[Row]:
    def contender(tom: Path, *flags: str) -> Contender:
        name = "this checkout" if tom == programs.tom() else tom.name
        return Contender(name, lambda it: it.start_toms(tom.resolve(), *flags), 2_000)

    for remark, flags in (("with a store", []), ("without", ["--no-store"])):
        for row in take_turns([contender(tom, *flags) for tom in [*others, programs.tom()]]):
            yield replace(row, what=f"{row.what}, {remark}")


def release() -> Iterator[Row]:
    def contender(name: str, *command: str | Path) -> Contender:
        return Contender(name, lambda it: it.start_ends(command), 400)

    builds = {"the previous release": programs.previous_source(), "this checkout": programs.ROOT}
    sdks = {name: programs.sdks(source) for name, source in builds.items()}
    for language in ("Rust", "Python"):
        for remark, words in (("with stores", ["stored"]), ("without stores", [])):
            contenders = [contender(name, *commands[language], *words) for name, commands in sdks.items()]
            yield from take_turns(contenders, f"in {language} {remark}", CLOSE_ROUNDS)


def take_turns(contenders: list[Contender], path: str = "over a relay", rounds: int = ROUNDS) -> Iterator[Row]:
    try:
        for window in (None, *WINDOWS * (rounds + 1)):
            for contender in contenders:
                contender.attempt(window)
    finally:
        for contender in contenders:
            contender.network.end()
    for window in WINDOWS:
        yield from (contender.row(path, window) for contender in contenders if window in contender.windows)


def core() -> Iterator[Row]:
    def rate(name: str) -> float:
        return float(re.findall(rf"(?m)^  {name}.*? (\d+)/s", report)[0])

    parts = ("relay", "session", "contact", "--quick")
    report = programs.bench("tom-core", "engine", *parts, features="alloc,simd")
    what = "core: forward 256 B to one neighbour"
    yield Row(what, "`prns-core` 0.3.7", float(programs.output(programs.peer("prns_core"))))
    yield Row(what, "ToM, with accounts", rate("with accounts, 2 neighbours"))
    for what, name in (
        ("forward 256 B among 10,000 people", "forward 256 B, 256 neighbours"),
        ("200 B proven in a session", "200 B there and proven, window 16"),
        ("first contact", "first contact"),
    ):
        yield Row(f"core: {what}", "ToM", rate(name))
        if what.startswith("forward"):
            yield Row(f"core: {what}", "ToM, with accounts", rate("with accounts, 256 neighbours"))


def stores() -> Iterator[Row]:
    report = programs.output(programs.peer("stores"), HOMES) + programs.bench("tom", "store", "--outbox")
    found = re.findall(r"(\w+), (\d+) to a commit: ([\d.]+) us, (\d+) B", report)
    for name, batch, micros, disk in sorted(found, key=lambda row: int(row[1])):
        what = f"store: a record added and removed, {batch} to a commit"
        yield Row(what, name.replace("log", "ToM's log"), 1e6 / float(micros), f"{int(disk):,} B on disk each")


def transfers(part: str, *contenders: str | Path) -> list[list[Outcome]]:
    # With loopback alone, none of them can reach its public servers.
    alone = ["unshare", "--map-root-user", "--net"]
    report = programs.output(*alone, sys.executable, "-m", "checks.beside.files", part, *contenders)
    return list(json.loads(report))


def transfer_row(what: str, who: str, amount: int, turns: list[Outcome]) -> Row:
    if faults := [turn["fault"] for turn in turns if "fault" in turn]:
        return Row(what, who, fault=str(faults[0]))
    cpu = statistics.median(float(turn["cpu"]) for turn in turns)
    wall = statistics.median(float(turn["wall"]) for turn in turns)
    return Row(what, who, amount / cpu, f"{cpu:.1f} CPU-seconds in {wall:.1f} s")


def files() -> Iterator[Row]:
    contenders = {
        f"`sendme` {programs.SENDME}": programs.sendme(),
        "`tom send --file`": programs.tom(),
        f"magic-wormhole {programs.WORMHOLE}": programs.wormhole(),
    }
    what = f"MB of a file of {MEGABYTES:,} MB, on a direct link"
    for name, turns in zip(contenders, transfers("files", *contenders.values()), strict=True):
        yield transfer_row(what, name, MEGABYTES, turns)


def folders() -> Iterator[Row]:
    results = iter(transfers("folders", programs.rsync(), programs.tom()))
    for count in FILE_COUNTS:
        what = f"files of a folder of {count:,}, {SMALL_FILE_BYTES} B each"
        for name in ("`rsync -r` and one sync", "`tom send --file`"):
            yield transfer_row(what, name, count, next(results))


def main() -> bool:
    parts = {part.__name__: part for part in (sockets, direct, release, core, stores, files, folders)}
    parser = argparse.ArgumentParser("python3 -m checks.beside", description=__doc__)
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--only", choices=parts, help="measure one part (default: sockets and core)")
    choice.add_argument("--against", nargs="+", type=Path, metavar="TOM", help="compare with these binaries of `tom`")
    options = parser.parse_args()
    shutil.rmtree(HOMES, ignore_errors=True)
    HOMES.mkdir(parents=True)
    if options.against:
        rows = list(versions(options.against))
    elif options.only:
        rows = list(parts[options.only]())
    else:
        rows = [*sockets(), *core()]
    print("| what | who | results | per CPU-second | times the first | |\n|---|---|---|---:|---:|---|")
    firsts: dict[str, Row] = {}
    for row in rows:
        first = firsts.setdefault(row.what, row)
        ratio = f"{row.per_cpu_second / first.per_cpu_second:.2f}" if first.per_cpu_second else ""
        cells = [row.fault, "", "", ""] if row.fault else ["right", f"{row.per_cpu_second:,.0f}", ratio, row.remark]
        print(f"| {' | '.join([row.what if row is first else '', row.who, *cells])} |")
    return any(row.fault for row in rows)


if __name__ == "__main__":
    sys.exit(main())
