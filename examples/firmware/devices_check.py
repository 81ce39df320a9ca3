"""usage: devices_check.py TOM QEMU_IMAGES PC_PROGRAMS [CHECK...]

`.ci/steps/devices` runs this in namespaces of its own, in which the only name server is one on loopback.
"""

import os
import random
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from bench import IMAGE_AT, PATIENCE, SECTOR, SLOT_AT, SLOT_LEN, Bench, Owner, Process, open_bench, through_nat, wait_for
from update_server import IDLE, PIECE_LEN

TOM = sys.argv[1]
QEMU_IMAGES = Path(sys.argv[2])
PC_PROGRAMS = Path(sys.argv[3])
UPDATE_SERVER = Path(__file__).resolve().with_name("update_server.py")
SEED = int(os.environ.get("TOM_SEED", "1"))
ANY_PORT = ("--listen", "127.0.0.1:0")
EXIT_RESET = 75
HOUR = 3600
ERASED = b"\xff"

# The settings with which c/board/pc.c cuts its own power.
Cut = list[str]


def in_flash(change: int, percent: int) -> Cut:
    return [f"CUT_AT_FLASH={change}", f"CUT_AFTER_PERCENT={percent}"]


class PcBoard:
    """A program on c/board/pc.c. Each start has the next of its cuts, and the power is back at once."""

    def __init__(self, bench: Bench, program: str, cuts: Iterable[Cut] = ()):
        self.bench = bench
        self.program = PC_PROGRAMS / program
        self.cuts = iter(cuts)
        bench.erase_flash()
        self.start()

    def start(self) -> None:
        self.bench.start("board", "env", *next(self.cuts, []), str(self.program))

    def logged(self, prefix: str) -> list[str]:
        return self.bench.logged("board", prefix)

    def run_until(self, what: str, condition: Callable[[], object]) -> Any:
        def step() -> object:
            code = self.bench.processes["board"].popen.poll()
            assert code in (None, EXIT_RESET), f"the board has ended with {code}"
            if code == EXIT_RESET:
                self.start()
            return condition()

        return wait_for(what, step, pause_s=0.01)

    def restart(self, at: int, content: bytes) -> None:
        """Its bootloader writes that to the flash."""
        self.bench.kill("board")
        self.bench.change_flash(at, content)
        self.start()

    def skip_to(self, seconds: int) -> None:
        part = self.bench.folder / "skipped.part"
        part.write_bytes(struct.pack("=I", seconds))
        part.replace(self.bench.folder / "skipped.bin")


def clock_ahead(seconds: int) -> list[str]:
    """The command `faketime` would leave the node behind when it is killed."""
    library = subprocess.check_output(["faketime", "-m", "now", "printenv", "LD_PRELOAD"], text=True).strip()
    return [f"LD_PRELOAD={library}", f"FAKETIME=+{seconds}", "DONT_FAKE_MONOTONIC=1"]


def check_logger(bench: Bench) -> str:
    chance = random.Random(SEED)
    gateway = bench.start_node("gateway", *ANY_PORT)
    bench.provision("gateway", gateway, gateway["listen"], "--every", str(HOUR))
    # Both first records erase a sector, in eight changes. The torn writes come later, in the outage.
    torn = [in_flash(first + chance.randrange(10), chance.randrange(100)) for first in (21, 1, 1, 1)]
    board = PcBoard(bench, "logger", torn)
    # The earliest and the latest true time of each reading.
    windows: list[tuple[float, float]] = []

    def pass_hour(hour: int) -> None:
        before = time.time()
        board.skip_to(hour * HOUR)
        board.run_until(f"the reading of hour {hour}", lambda: str(hour + 1) in board.logged("stored "))
        windows.append((before + hour * HOUR, time.time() + hour * HOUR))

    pass_hour(0)
    board.run_until("the first proof", lambda: board.logged("proven "))
    bench.tom("gateway", "stop")
    bench.processes.pop("gateway").wait()
    for hour in range(1, 49):
        pass_hour(hour)
        if hour in (30, 41):
            bench.kill("board")
            board.start()
    assert len(board.logged("cut in flash ")) == len(torn)
    assert board.logged("proven ") == ["1"]

    # The first change is the next reading's, and the third notes the first batch's proof, which is thus forgotten.
    bench.kill("board")
    board.cuts = iter([in_flash(3, 50)])
    board.start()
    wait_for("the last start", lambda: len(board.logged("address ")) == len(torn) + 4)
    bench.start_node("gateway", "--listen", gateway["listen"], environment=clock_ahead(49 * HOUR))
    owner = Owner(bench, "gateway", board.logged("address ")[0])
    pass_hour(49)
    board.run_until("the last proof", lambda: "50" in board.logged("proven "))

    def arrived() -> list[tuple[int, bytes]]:
        return [it for message in owner.messages() for it in struct.iter_unpack("<I4s", bytes.fromhex(message["hex"]))]

    wait_for("all readings", lambda: len(set(arrived())) >= len(windows))
    for (unix_time, _), (earliest, latest) in zip(sorted(set(arrived())), windows, strict=True):
        assert earliest - 3 <= unix_time <= latest + 3, (earliest, unix_time, latest)
    repeats = len(arrived()) - len(windows)
    assert repeats == 24, f"{repeats} repeats, where only the batch whose proof was forgotten should come again"
    cuts = len(board.logged("address ")) - 1
    return f"all 48 readings of the outage came with their true times, through {cuts} power cuts; one batch came twice"


def sign_image(bench: Bench) -> bytes:
    (bench.folder / "program.bin").write_bytes(random.Random(SEED).randbytes(200_000))
    imgtool(bench, "keygen", "--key", "key.pem", "--type", "ecdsa-p256")
    layout = ["--header-size", "512", "--pad-header", "--align", "8", "--slot-size", str(SLOT_LEN)]
    imgtool(bench, "sign", "--key", "key.pem", "--version", "1.2.3", *layout, "program.bin", "signed.bin")
    return (bench.folder / "signed.bin").read_bytes()


def imgtool(bench: Bench, *words: str) -> None:
    subprocess.run(["imgtool", *words], cwd=bench.folder, check=True, stdout=subprocess.DEVNULL)


def verify_slot(bench: Bench) -> None:
    (bench.folder / "slot.bin").write_bytes(bench.read_flash(IMAGE_AT, SLOT_LEN - SECTOR))
    imgtool(bench, "verify", "--key", "key.pem", "slot.bin")


def start_update(bench: Bench, *arguments: str) -> Process:
    device = wait_for("the device's address", lambda: bench.logged("board", "address "))[0]
    bench.start("server", sys.executable, "-B", str(UPDATE_SERVER), "gateway", device, *arguments)
    return bench.processes["server"]


def verdict(bench: Bench) -> tuple[int, str]:
    return bench.processes["server"].wait(PATIENCE), bench.logged("server")[-1]


def check_update(bench: Bench) -> str:
    chance = random.Random(SEED)
    image = sign_image(bench)
    gateway = bench.start_node("gateway", *ANY_PORT)
    bench.provision("gateway", gateway, gateway["listen"], "--every", "5")
    # A sector takes about 14 changes and 9 packets, so the image outlasts all of these.
    cuts = [in_flash(chance.randrange(1, 60), chance.randrange(100)) for _ in range(6)]
    cuts += [[f"CUT_AT_PACKET={chance.randrange(1, 40)}"] for _ in range(4)]
    chance.shuffle(cuts)
    board = PcBoard(bench, "update", cuts)
    server = start_update(bench, "signed.bin")
    board.run_until("the end of the update", lambda: not server.is_running)
    assert verdict(bench) == (0, "ready")
    assert len(board.logged("cut ")) == len(cuts)
    verify_slot(bench)
    offsets = [int(offset) for offset in board.logged("piece ")]
    setback = max(before - after for before, after in zip(offsets, offsets[1:], strict=False))
    assert setback <= SECTOR, f"a power cut cost {setback} bytes"

    start_update(bench, "signed.bin")
    assert verdict(bench) == (0, "ready")
    assert len(board.logged("piece ")) == len(offsets), "the same image was fetched again"
    needed = -(-len(image) // PIECE_LEN)
    return f"imgtool verifies {len(image)} bytes after {len(cuts)} power cuts; {len(offsets)} pieces in place of {needed}"


def start_small_update(bench: Bench, program: str, cuts: Iterable[Cut] = ()) -> tuple[PcBoard, bytes]:
    """Returns the board, and the image in small.bin."""
    image = random.Random(SEED).randbytes(5 * SECTOR + 1)
    (bench.folder / "small.bin").write_bytes(image)
    gateway = bench.start_node("gateway", *ANY_PORT)
    bench.provision("gateway", gateway, gateway["listen"], "--every", "2")
    return PcBoard(bench, program, cuts), image


def pieces_until_ready(board: PcBoard) -> list[str]:
    """Offers small.bin, and returns the offsets that the board fetches."""
    before = len(board.logged("piece "))
    server = start_update(board.bench, "small.bin")
    board.run_until("the end of the update", lambda: not server.is_running)
    assert verdict(board.bench) == (0, "ready")
    return board.logged("piece ")[before:]


def check_changed_slot(bench: Bench) -> str:
    board, image = start_small_update(bench, "update")
    old = image[::-1]
    whole = pieces_until_ready(board)

    board.restart(SLOT_AT, old)
    owner = Owner(bench, "gateway", bench.board_address())
    wait_for("the report IDLE", lambda: any(it["hex"].startswith(IDLE.hex()) for it in owner.messages()))
    bench.kill("inbox")
    assert bench.read_flash(SLOT_AT, len(old)) == old, "the image for a revert is damaged without an offer"

    for slot, pieces in [(old, whole), (ERASED * SLOT_LEN, whole), (old[:SECTOR], [])]:
        board.restart(SLOT_AT, slot)
        assert pieces_until_ready(board) == pieces
        assert bench.read_flash(SLOT_AT, SECTOR + len(image)) == ERASED * SECTOR + image

    bench.change_flash(IMAGE_AT + len(image) - 1, bytes([image[-1] ^ 1]))
    assert pieces_until_ready(board) == whole
    assert bench.read_flash(IMAGE_AT, len(image)) == image
    return "`ready` means the image and an erased first sector, after a swap, an erasure and a wrong bit"


def check_changed_part(bench: Bench) -> str:
    # The 50th change of the flash is in the image's third sector.
    board, image = start_small_update(bench, "update", [in_flash(50, 0)])
    server = start_update(bench, "small.bin")
    assert bench.processes["board"].wait(PATIENCE) == EXIT_RESET
    assert SECTOR < int(board.logged("piece ")[-1]) < len(image) - SECTOR
    bench.change_flash(IMAGE_AT, ERASED * SECTOR)
    board.run_until("the end of the update", lambda: not server.is_running)
    assert verdict(bench) == (0, "ready")
    assert bench.read_flash(IMAGE_AT, len(image)) == image
    assert board.logged("piece ").count("0") == 2
    return "a download whose slot was changed halfway starts again, and ends with the image"


def check_lost_ready(bench: Bench) -> str:
    # The offer's record takes ten changes and the erasure of the first sector eight. The next two end the job.
    board, image = start_small_update(bench, "update", [in_flash(20, 100)])
    bench.change_flash(IMAGE_AT, image)
    assert pieces_until_ready(board) == []
    assert len(board.logged("cut in flash ")) == 1
    return "the server gets its `ready` although the power failed just before that report"


def check_update_at_start(bench: Bench) -> str:
    board, image = start_small_update(bench, "update_at_start")
    pieces_until_ready(board)
    assert bench.read_flash(SLOT_AT, len(image)) == image
    return "without an offset, the image starts in the slot's first sector"


def check_update_in_qemu(bench: Bench) -> str:
    image = sign_image(bench)
    gateway = bench.start_node("gateway", *ANY_PORT)
    bench.provision("gateway", gateway, through_nat(gateway["listen"]), "--every", "3")
    bench.erase_flash()
    bench.start_board(str(QEMU_IMAGES / "update"), "user")

    (bench.folder / "large.bin").write_bytes(bytes(SLOT_LEN - 2 * SECTOR + 1))
    start_update(bench, "large.bin")
    assert verdict(bench) == (1, "error: the image is too large for the slot")
    assert not bench.lines("board", "piece ")

    (bench.folder / "short.bin").write_bytes(image[:5_001])
    start_update(bench, "short.bin", "--sha256", "01" * 32)
    assert verdict(bench) == (1, "error: the image in the slot has another hash")

    start_update(bench, "signed.bin")
    assert verdict(bench) == (0, "ready")
    verify_slot(bench)
    return "the owner learns of an image that is too large and of a wrong hash; imgtool verifies the next one"


def check_switch(bench: Bench) -> str:
    gateway = bench.start_node("gateway", *ANY_PORT)
    page = bench.provision("gateway", gateway, gateway["listen"])
    # After eight changes for the erasure and two for the record, the command is in the ring, and has no proof yet.
    board = PcBoard(bench, "switch", [[*in_flash(10, 100), "CUT_BELOW=8192"]])
    owner = Owner(bench, "gateway", bench.board_address())
    owner.expect("started off")
    owner.submit(b"toggle")
    board.run_until("the command's repeat", lambda: board.logged("repeated toggle"))
    owner.expect("started on")
    assert board.logged("relay ") == ["off", "on"]

    owner.send(b"dance")
    owner.expect("unknown command")
    owner.send(page[:-1] + bytes([page[-1] ^ 1]))
    owner.expect("page refused")

    # Nobody else is in this network, and the node's port is a high one.
    owner.send(bench.provision("gateway", gateway, "127.0.0.1:9", file="new.bin"))
    board.run_until("the move", lambda: board.logged("moved"))
    board.skip_to(121)
    owner.expect("page reverted")
    owner.send(b"off")
    owner.expect("off")
    return "a repeated `toggle` ran once; a damaged page is refused, and one that leads nowhere reverted"


def check_recovery(bench: Bench) -> str:
    stolen = bench.start_node("stolen", *ANY_PORT)
    joins = (*ANY_PORT, "--seed", f"{stolen['address']}@{stolen['listen']}")
    recovery = ("--recovery", bench.start_node("recovery", *joins)["address"])
    heir = bench.start_node("heir", *joins)
    first = bench.provision("stolen", stolen, stolen["listen"], *recovery)
    board = PcBoard(bench, "switch")
    device = bench.board_address()
    thief = Owner(bench, "stolen", device)
    thief.expect("started off")
    thief.send(bench.provision("stolen", stolen, stolen["listen"], file="new.bin"))
    thief.expect("page refused")
    bench.kill("inbox")
    (bench.folder / "inbox.log").unlink()

    def send_as_recovery_key(command: bytes) -> None:
        bench.tom("recovery", "send", "--wait", str(PATIENCE), device, "-", stdin=command)

    owner = Owner(bench, "heir", device)
    send_as_recovery_key(bench.provision("heir", heir, heir["listen"], *recovery, file="new.bin"))
    owner.expect("page kept", "page kept")
    thief.submit(b"on")
    thief.submit(first)
    for refused in (first, b"on"):
        send_as_recovery_key(refused)
        owner.expect("page refused")
    owner.send(b"reboot")
    board.run_until("the reboot", lambda: "started off" in owner.reports())
    assert "on" not in board.logged("relay ")
    return "the recovery key gives the switch a new owner and gateway; neither it nor the thief switches it on"


def check_names(bench: Bench) -> str:
    """QEMU passes the board's queries to the server in /etc/resolv.conf."""
    alone = ["--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--listen-address=127.0.0.1", "--bind-interfaces"]
    bench.start("dns", "dnsmasq", "--no-daemon", "--log-queries", *alone, "--address=/gateway.test/10.0.2.2")
    wait_for("the name server", lambda: bench.lines("dns", "dnsmasq: started"))
    gateway = bench.start_node("gateway", *ANY_PORT)
    bench.provision("gateway", gateway, gateway["listen"].replace("127.0.0.1", "old.gateway.test"))
    bench.erase_flash()
    bench.start_board(str(QEMU_IMAGES / "switch"), "user")
    owner = Owner(bench, "gateway", bench.board_address())
    owner.expect("started off")
    owner.send(bench.provision("gateway", gateway, gateway["listen"].replace("127.0.0.1", "new.gateway.test"), file="new.bin"))
    owner.expect("page kept")
    asked = {query.split()[0] for query in bench.lines("dns", "dnsmasq: query[A] ")}
    assert asked == {"old.gateway.test", "new.gateway.test"}, asked
    return "lwIP resolves the name in the first page, and that in a new one"


CHECKS = {
    "logger": check_logger,
    "update": check_update,
    "changed_slot": check_changed_slot,
    "changed_part": check_changed_part,
    "lost_ready": check_lost_ready,
    "update_at_start": check_update_at_start,
    "update_in_qemu": check_update_in_qemu,
    "switch": check_switch,
    "recovery": check_recovery,
    "names": check_names,
}


def run(name: str) -> None:
    started = time.monotonic()
    with open_bench(TOM) as bench:
        result = CHECKS[name](bench)
    print(f"ok  {name} ({time.monotonic() - started:.0f} s): {result}", flush=True)


if __name__ == "__main__":
    # They mostly wait.
    with ThreadPoolExecutor(len(CHECKS)) as pool:
        list(pool.map(run, sys.argv[4:] or CHECKS))
