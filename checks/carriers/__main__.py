"""Runs the scenarios side by side, since they mostly wait. Arguments choose those whose names have one of these words."""

import hashlib
import statistics
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from checks.process import Process

from . import ssh
from .line import BAUD, BYTES_PER_S, Line
from .nodes import PATIENCE_S, QUIET, TOM, Node, make_file, poll_for

FILE_BYTES = 100_000
NOISE = 1 / 10_000
Figures = dict[str, float]
Scenario = Callable[[ExitStack, Path], Figures]


class Pair:
    """Two nodes whose only link is a serial line."""

    def __init__(self, ends: ExitStack, folder: Path, error_rate: float = 0, options: tuple[str, str] = ("", "")) -> None:
        self.line = Line(folder, error_rate)
        self.a = Node(ends, folder / "a")
        self.b = Node(ends, folder / "b")
        for node, device, more in zip((self.a, self.b), self.line.ends, options, strict=True):
            node.start("--carrier", f"serial:{device},{BAUD}{more}")

    def wait_for_link(self) -> float:
        start = time.monotonic()
        poll_for("link", lambda: None not in self._ages())
        self._linked_at = time.monotonic()
        return self._linked_at - start

    def _ages(self) -> list[int | None]:
        return [self.a.link_age_s(self.b), self.b.link_age_s(self.a)]

    def assert_same_link(self) -> None:
        least = time.monotonic() - self._linked_at - 1
        ages = self._ages()
        assert "may be off" not in self.a.notes, self.a.notes
        assert all(age is not None and age >= least for age in ages), f"after {least:.0f} s the links are {ages} s old"


def bytes_of(line: Line, send: Callable[[], object]) -> float:
    """The median leaves out a keep-alive that falls between."""
    counts = []
    for _ in range(9):
        before = line.settle()
        send()
        counts.append(line.settle() - before)
    return statistics.median(counts)


def messages(ends: ExitStack, folder: Path, error_rate: float) -> Figures:
    pair = Pair(ends, folder, error_rate)
    link_s = pair.wait_for_link()
    first = pair.a.send(pair.b, 20)
    long = pair.a.send(pair.b, 60_000)
    for sent in (first, long):
        assert sent["protection"] == "hybrid", sent
    call_s = pair.a.call(pair.b)
    pair.assert_same_link()
    return {"link, s": link_s, "first message, s": first["us"] / 1e6, "60 kB, s": long["us"] / 1e6, "call, s": call_s}


def file(ends: ExitStack, folder: Path, error_rate: float, least_percent: int) -> Figures:
    pair = Pair(ends, folder, error_rate)
    pair.wait_for_link()
    pair.a.send(pair.b, 20)
    pair.line.settle()
    took = pair.a.send_file(pair.b, make_file(folder, FILE_BYTES))
    pair.assert_same_link()
    percent = 100 * FILE_BYTES / BYTES_PER_S / took
    assert percent >= least_percent, f"the file took {took:.1f} s, and got {percent:.1f} % of the line"
    return {"file, s": took, "% of the line": percent}


def short_message(ends: ExitStack, folder: Path) -> Figures:
    pair = Pair(ends, folder)
    pair.wait_for_link()
    pair.a.send(pair.b, 20)
    return {"bytes": bytes_of(pair.line, lambda: pair.a.send(pair.b, 20))}


def resets(ends: ExitStack, folder: Path) -> Figures:
    pair = Pair(ends, folder)
    pair.a.send(pair.b, 20)
    figures = {}
    for reset, other in ((pair.a, pair.b), (pair.b, pair.a)):
        reset.reset()
        figures[f"5 kB to {reset.folder.name} after its reset, s"] = other.send(reset, 5_000)["us"] / 1e6
        reset.send(other, 5_000)
    return figures


def unplugged(ends: ExitStack, folder: Path) -> Figures:
    pair = Pair(ends, folder)
    pair.a.send(pair.b, 20)
    pair.line.unplug()
    poll_for("hint", lambda: "plugged in" in pair.a.trouble())
    assert pair.a.link_age_s(pair.b) is None
    pair.a.run("send", "--no-wait", pair.b.address, "meanwhile")
    time.sleep(20)
    pair.line.plug()
    start = time.monotonic()
    assert pair.b.run("listen", "--count", "1")["text"] == "meanwhile"
    took = time.monotonic() - start
    assert not pair.a.trouble()
    pair.b.send(pair.a, 5_000)
    return {"a waiting message after the plug, s": took}


def metered(ends: ExitStack, folder: Path) -> Figures:
    pair = Pair(ends, folder, options=(",metered", ",metered"))
    pair.a.send(pair.b, 20)
    time.sleep(30)
    before = pair.line.settle()
    time.sleep(90)
    assert pair.line.carried() == before, f"{pair.line.carried() - before} bytes have crossed at rest"
    return {"bytes": bytes_of(pair.line, lambda: pair.a.send(pair.b, 20))}


def bus(ends: ExitStack, folder: Path) -> Figures:
    pair = Pair(ends, folder, options=(",bus", ",bus,gateway"))
    there = pair.a.send(pair.b, 20)
    pair.b.send(pair.a, 2_000)
    return {"first message, s": there["us"] / 1e6}


def through_ssh(ends: ExitStack, folder: Path, far_node_runs: bool) -> Figures:
    near = Node(ends, folder / "near")
    far = Node(ends, folder / "far")
    words = f"node {' '.join(QUIET)} --carrier stdio"
    if far_node_runs:
        far.start()
        words = "attach"
    near.start("--carrier", f"exec:{ssh.serve(ends, folder)} {TOM} --data {far.folder} {words}")
    poll_for("link", lambda: near.link_age_s(far) is not None)
    assert near.send(far, 60_000)["protection"] == "hybrid"
    near.call(far)
    took = near.send_file(far, make_file(folder, 1_000_000))
    # This ends the session, and the near node has to log in again.
    if far_node_runs:
        far.reset()
    else:
        far.run("stop")
    return {"1 MB, s": took, "a message after the far end's stop, s": near.send(far, 20)["us"] / 1e6}


def reticulum(ends: ExitStack, folder: Path) -> Figures:
    line = Line(folder)

    def start(role: str, device: Path, *more: str) -> Process:
        script = str(Path(__file__).with_name("reticulum.py"))
        words = [sys.executable, script, role, str(folder / role), str(device), str(BAUD), *more]
        return ends.enter_context(Process(*words, patience_s=PATIENCE_S))

    def order(words: str) -> None:
        source.write_line(words)
        assert source.next_line() == "proven"

    sink = start("sink", line.ends[1])
    source = start("source", line.ends[0], sink.next_line())
    assert source.next_line() == "ready"
    figures = {f"bytes, {kind}": bytes_of(line, partial(order, kind)) for kind in ("single", "linked")}
    path = make_file(folder, FILE_BYTES)
    began = time.monotonic()
    order(f"file {path}")
    took = time.monotonic() - began
    assert sink.next_line() == hashlib.sha256(path.read_bytes()).hexdigest()
    return {**figures, "file, s": took, "% of the line": 100 * FILE_BYTES / BYTES_PER_S / took}


SCENARIOS: dict[str, Scenario] = {
    "clean messages": partial(messages, error_rate=0),
    "noisy messages": partial(messages, error_rate=NOISE),
    "clean file": partial(file, error_rate=0, least_percent=85),
    "noisy file": partial(file, error_rate=NOISE, least_percent=50),
    "short message": short_message,
    "resets": resets,
    "unplugged": unplugged,
    "metered": metered,
    "bus": bus,
    "ssh to stdio": partial(through_ssh, far_node_runs=False),
    "ssh to attach": partial(through_ssh, far_node_runs=True),
    "reticulum": reticulum,
}


def run(name: str) -> Figures | None:
    with tempfile.TemporaryDirectory(prefix="tom-", ignore_cleanup_errors=True) as folder, ExitStack() as ends:
        try:
            figures = SCENARIOS[name](ends, Path(folder))
        except Exception:
            logs = "".join(f"{log.name}:\n{log.read_text()[-1_500:]}" for log in Path(folder).glob("*.log"))
            print(f"FAILED {name}\n{traceback.format_exc()}{logs}", flush=True)
            return None
    print(f"ok  {name}: " + "; ".join(f"{what} {value:.1f}" for what, value in figures.items()), flush=True)
    return figures


def shortfalls(results: dict[str, Figures]) -> list[str]:
    """Where ToM is behind Reticulum, among the scenarios that have run."""
    found = []
    theirs = results.get("reticulum")
    if theirs and "clean file" in results and results["clean file"]["file, s"] > theirs["file, s"]:
        found.append("a file is slower than with Reticulum")
    if theirs and "short message" in results:
        if results["short message"]["bytes"] >= min(theirs["bytes, single"], theirs["bytes, linked"]):
            found.append("a proven message takes no fewer bytes than with Reticulum")
    return found


def main() -> None:
    names = [name for name in SCENARIOS if any(word in name for word in sys.argv[1:] or [""])]
    if not names:
        sys.exit(f"error: the scenarios are {', '.join(SCENARIOS)}")
    with ThreadPoolExecutor(len(names)) as pool:
        passed = {name: figures for name, figures in zip(names, pool.map(run, names), strict=True) if figures}
    faults = [f"{name} has failed" for name in names if name not in passed] + shortfalls(passed)
    sys.exit("\n".join(f"error: {fault}" for fault in faults) or None)


main()
