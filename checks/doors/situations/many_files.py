"""Many files at once."""

import os

from ..scene import Scene
from ..table import situation
from ..verdicts import Failure, expect

FEW, MANY = 400, 4_000
MOST_GROWTH = 15
ONE_REQUEST = "it has no object for a transfer; the engine's tests in `many_files.rs` make its requests"


def cpu_seconds_for(scene: Scene, count: int) -> float:
    source, into = scene.folder(), scene.folder()
    for number in range(count):
        (source / str(number)).write_text(str(number))
    moved = scene.open().ask("move_files", source=str(source), into=str(into))
    expect("delivered by the sender's and the recipient's account", (moved["sent"], moved["got"]), (count, count))
    expect("the files that are whole", sum(path.read_text() == path.name for path in into.iterdir()), count)
    return float(moved["cpu_s"])


@situation("4,000 files", command="it sends 32 at a time", api=ONE_REQUEST, rust=ONE_REQUEST, c=ONE_REQUEST)
def many_files(scene: Scene) -> None:
    few, many = cpu_seconds_for(scene, FEW), cpu_seconds_for(scene, MANY)
    # On a busy machine, CPU time varies by more than the margin.
    if "TOM_TIMED" in os.environ and many > MOST_GROWTH * few:
        raise Failure(f"{FEW} files take {few:.1f} CPU-seconds, and {MANY} take {many:.1f}")
