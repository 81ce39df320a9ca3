"""`tom-conformance device` passes each implementation on loopback, and names the rules that a faulty node breaks.

    python3 conformance/matrix/device.py [ROW...]

The rows run side by side, since they mostly wait for the nodes' timers.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from seats import BUILT, HERE, PORT, Failure, Process, spawn

TESTER: list[str | Path] = [BUILT / "tom-conformance", "device", "--patience", "20000"]
TEST_MESSAGE = "a test message from tom-conformance"
# With one identity the timers run in turn, for over a minute.
NO_TIMERS = ["--only", "responder/,counters/,initiator/,frames/,messages/,hybrid/,engine/"]


@dataclass(frozen=True)
class Fault:
    rule: str
    case: str
    file: str
    old: str
    new: str


EARLY_MOVE = "self.at = source\n        datagram = s.receiving.open(data)"
# They are planted in one node, so none may fail the case of another.
FAULTS = [
    Fault("NLK-6", "responder/bad-mac1", "end.py", "check_mac1(self.me, init)", "pass"),
    Fault("NLK-29", "responder/stale-time", "end.py", "read.t_ms <= self", "read.t_ms < self"),
    Fault("NLK-11", "responder/duplicate", "end.py", "self._came_before(source, init)", "False"),
    Fault("NLK-15", "counters/window", "session.py", "WINDOW = 64", "WINDOW = 65"),
    Fault("NLK-17", "counters/last", "session.py", "if n >= LAST_N", "if n > LAST_N"),
    Fault("NLK-10", "initiator/cookies", "gate.py", ">= self.cookie.difficulty", "== self.cookie.difficulty - 1"),
    Fault("NLK-20", "initiator/crossed-and-larger", "peer.py", "raise LinkDrop(Why.CROSSED)", "pass"),
    Fault("NLK-39", "timers/init-again", "peer.py", "if self._unanswered % 2", "if False"),
    Fault("NLK-32", "timers/silence", "peer.py", "False: tuning.REDIAL_SILENCE.responder", "False: 5_000"),
    Fault("NLK-48", "fragments/closed", "long/link.py", "self.down = True", "pass"),
    Fault("NLK-16", "responder/forged-address", "peer.py", "datagram = s.receiving.open(data)", EARLY_MOVE),
    Fault("CNT-5", "messages/orig", "../content.py", "at = 9 if has_orig else 1", "at = 99 if has_orig else 1"),
]


def start(ends: ExitStack, *command: str | Path) -> Process:
    process = spawn(*command)
    ends.callback(process.end)
    return process


def start_tester(ends: ExitStack, *options: str) -> subprocess.Popen[str]:
    tester = ends.enter_context(subprocess.Popen([*TESTER, *options], stdout=subprocess.PIPE, text=True))
    ends.callback(tester.kill)
    return tester


def report_of(tester: subprocess.Popen[str], code: int = 0) -> str:
    said, _ = tester.communicate()
    if tester.returncode != code:
        raise Failure(f"exit code {tester.returncode}\n{said}")
    return said


def tom(ends: ExitStack) -> str:
    data = ends.enter_context(tempfile.TemporaryDirectory(prefix="tom-"))
    options = [*HERE, "--tcp", "127.0.0.1:0", "--no-port-mapping", "--no-lan", "--with-parent"]
    node = start(ends, BUILT / "tom", "--data", data, "--json", "node", *options)
    ready = node.ready()
    tcp_port = ready["tcp"][0].rpartition(":")[2]
    return report_of(start_tester(ends, f"tom://{ready['peer']}?name=Ann", "--tcp", tcp_port))


def chat(ends: ExitStack, *command: str | Path) -> str:
    node = start(ends, *command, *HERE, "chat")
    said = report_of(start_tester(ends, node.wait_for_line("^tom1.*@")))
    messages = [line for line in node.lines() if re.match(r"tom1\w+: ", line)]
    if len(messages) != 1 or TEST_MESSAGE not in messages[0]:
        raise Failure(f"its application got {messages} instead of one test message")
    return said


def smol(ends: ExitStack) -> str:
    return chat(ends, BUILT / "tom-smol")


def python(ends: ExitStack) -> str:
    return chat(ends, sys.executable, PORT, "--closed")


def leaf(ends: ExitStack) -> str:
    tester = start_tester(ends, *HERE, *NO_TIMERS)
    assert tester.stdout is not None
    address, ip, port = re.split("[@:]", tester.stdout.readline().strip())
    messages, loss, seed = "0", "0", "0"
    start(ends, BUILT.parent / "conformance/device/leaf-udp", address, ip, port, messages, loss, seed)
    return report_of(tester)


def plant(fault: Fault, folder: Path) -> None:
    source = folder / "tom/noiselink" / fault.file
    text = source.read_text("utf-8")
    if text.count(fault.old) != 1:
        raise Failure(f"{fault} no longer fits its file")
    source.write_text(text.replace(fault.old, fault.new), "utf-8")


def faulty(ends: ExitStack) -> str:
    folder = Path(ends.enter_context(tempfile.TemporaryDirectory(prefix="tom-")), "port")
    shutil.copytree(PORT.parent, folder)
    for fault in FAULTS:
        plant(fault, folder)
    node = start(ends, sys.executable, folder / PORT.name, "--closed", *HERE, "chat")
    cases = ",".join(fault.case for fault in FAULTS)
    said = report_of(start_tester(ends, node.wait_for_line("^tom1.*@"), "--only", cases), code=1)
    for fault in FAULTS:
        is_reported = re.search(rf"FAIL device:{fault.case} \[[^]]*{fault.rule}\b", said)
        # About one node in 256 has a key so small that the tester draws no smaller one.
        if not is_reported and f"SKIP device:{fault.case}: hardly any key" not in said:
            raise Failure(f"{fault} is not reported\n{said}")
    return said


ROWS = {row.__name__: row for row in (tom, smol, python, leaf, faulty)}


def play(row: str) -> bool:
    try:
        with ExitStack() as ends:
            said = ROWS[row](ends)
    except Failure as why:
        print(f"device {row}: {why}", file=sys.stderr)
        return False
    tally = next(line for line in said.splitlines() if line.endswith("not run"))
    print(f"device {row}: {tally}", flush=True)
    return True


def main() -> int:
    with ThreadPoolExecutor(len(ROWS)) as pool:
        results = list(pool.map(play, sys.argv[1:] or ROWS))
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
