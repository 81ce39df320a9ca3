"""An address book at ten times its usual size."""

import ctypes
import os
import subprocess
import sys
import time

from ..adapters.door import Door, program
from ..scene import Scene, restart
from ..table import situation
from ..verdicts import expect

FEW, MANY = 400, 4_000
MAX_GROWTH = 15


def new_addresses(count: int) -> list[str]:
    script = f"""import os
from tom_protocol.engine import Engine
for _ in range({count}): print(Engine(os.urandom(32), 0).address)"""
    return subprocess.check_output([program("PYTHON"), "-I", "-c", script], text=True).split()


def cpu_seconds(door: Door) -> float:
    """Of all its threads. The figures in /proc count only hundredths."""
    clock = ctypes.c_int()
    expect("the error of its clock", ctypes.CDLL(None).clock_getcpuclockid(door.process.pid, ctypes.byref(clock)), 0)
    return time.clock_gettime(clock.value)


def cost_of_naming(scene: Scene, addresses: list[str]) -> float:
    door = scene.open()
    names = {address: [f"sensor-{number}"] for number, address in enumerate(addresses)}
    door.ask("people")
    before = cpu_seconds(door)
    for address, [name] in names.items():
        door.ask("set_name", address=address, name=name)
    cost = cpu_seconds(door) - before
    restart(door)
    kept = {person["address"]: person["names"] for person in door.ask("people")}
    expect("whether a crash has left all names", kept == names, True)
    return cost


@situation(
    "names, 400 and 4,000",
    command="each `tom name` is a process, which reads all names",
    c="the store is the program's, and the example's writes all records for each",
)
def many_names(scene: Scene) -> None:
    addresses = new_addresses(MANY)
    few, many = cost_of_naming(scene, addresses[:FEW]), cost_of_naming(scene, addresses)
    print(f"{scene.kind.__name__}: {FEW} names take {few:.2f} CPU-s, and {MANY} take {many:.2f}", file=sys.stderr)
    # On a busy machine, CPU time varies by more than the margin.
    if "TOM_TIMED" in os.environ:
        expect(f"whether that is at most {MAX_GROWTH} times as much", many <= MAX_GROWTH * few, True)
