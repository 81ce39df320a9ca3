"""Plays the table and prints it. Start it with `.ci/steps/doors`."""

import argparse
import ctypes
import re
import subprocess
import sys
import traceback
from concurrent.futures import ProcessPoolExecutor
from functools import partial

from .adapters.door import HOST
from .scene import Scene
from .situations import check_complete
from .table import DOORS, ROWS, Play, Row

CLONE_NEWNET = 0x40000000
# A door that is broken altogether would use up the patience of every row.
MAX_FAILURES = 5


def enter_own_network() -> None:
    """With a network for each column, no other column can take the port of a node that restarts."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "cannot make a network namespace")
    # Nodes leave loopback out of their invites. IPv6 addresses would appear late, as a change of the network.
    script = f"""link set lo up
        link add eth0 type veth peer name eth1
        link set eth0 addrgenmode none
        link set eth1 addrgenmode none
        address add {HOST}/24 dev eth0
        link set eth0 up
        link set eth1 up"""
    subprocess.run(["ip", "-batch", "-"], input=script, text=True, check=True)


def rows_matching(pattern: str) -> list[Row]:
    return [row for row in ROWS if re.search(pattern, row.name)]


def passes(cell: str, play: Play, scene: Scene) -> bool:
    try:
        play(scene)
    except Exception:
        print(f"FAILED {cell}\n{traceback.format_exc()}{scene.logs()}", file=sys.stderr, flush=True)
        return False
    return True


def play_column(pattern: str, door: str) -> dict[str, bool]:
    enter_own_network()
    results: dict[str, bool] = {}
    scene = Scene(DOORS[door])
    for row in sorted(rows_matching(pattern), key=lambda row: row.shared):
        if row.play and door not in row.exempt and list(results.values()).count(False) < MAX_FAILURES:
            results[row.name] = passes(f"{door}, {row.name}", row.play, scene)
            if not (row.shared and results[row.name]):
                scene.close()
                scene = Scene(DOORS[door])
    scene.close()
    return results


def print_table(rows: list[Row], columns: dict[str, dict[str, bool]]) -> None:
    width = max(len(row.name) for row in rows) + 2
    notes: dict[str, int] = {}

    def cell(row: Row, door: str) -> str:
        if door in row.exempt:
            return f"({notes.setdefault(row.exempt[door], len(notes) + 1)})"
        return {True: "ok", False: "FAILED", None: "not run"}[columns[door].get(row.name)]

    print(" " * width + "".join(f"{door:9}" for door in columns))
    for row in rows:
        print(row.name.ljust(width) + "".join(f"{cell(row, door):9}" for door in columns))
    for reason, number in notes.items():
        print(f"({number}) {reason}")


def main() -> bool:
    parser = argparse.ArgumentParser(".ci/steps/doors")
    parser.add_argument("pattern", nargs="?", default="", help="a regular expression for the rows (default: all)")
    parser.add_argument("--door", action="append", choices=DOORS, help="only this column; can be repeated")
    options = parser.parse_args()
    check_complete()
    if not (rows := rows_matching(options.pattern)):
        parser.error("no row matches")
    doors = options.door or list(DOORS)
    with ProcessPoolExecutor(len(doors)) as pool:
        columns = dict(zip(doors, pool.map(partial(play_column, options.pattern), doors), strict=True))
    print_table(rows, columns)
    return all(all(column.values()) for column in columns.values())


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
