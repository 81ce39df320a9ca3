"""Gives the node the list's names. It then no longer slows the sensors as strangers."""

import re

from node import Node, NodeRefuses
from notices import log
from sensors import Sensor, Sensors

MAX_LETTERS = 32
SUFFIX_LETTERS = 6


def candidates(sensor: Sensor) -> list[str]:
    """The node takes one word, which must not look like an address."""
    word = re.sub(r"[^\w.]+", "-", sensor.name).strip("-_.")
    suffix = sensor.address[-SUFFIX_LETTERS:]
    if not word or word.lower().startswith("tom1"):
        return [f"sensor-{suffix}"]
    stem = word[: MAX_LETTERS - SUFFIX_LETTERS - 1]
    return [word[:MAX_LETTERS], f"{stem}-{suffix}"]


def name_sensors(node: Node, sensors: Sensors) -> None:
    try:
        people = node.ask(do="people")
    except NodeRefuses as why:
        log.warning("the node takes no names, so it may slow the sensors: %s", why)
        return
    owners = {name: it["address"] for it in people for name in it["names"]}
    for sensor in sensors.values():
        name_sensor(node, sensor, owners)


def name_sensor(node: Node, sensor: Sensor, owners: dict[str, str]) -> None:
    names = candidates(sensor)
    if any(owners.get(name) == sensor.address for name in names):
        return
    # The node would take a name away from whoever has it.
    free = [name for name in names if name not in owners]
    if not free:
        log.warning("%s gets no name: somebody has %r", sensor.address, names[-1])
        return
    try:
        node.ask(do="set_name", address=sensor.address, name=free[0])
    except NodeRefuses as why:
        log.warning("%s gets no name: %s", sensor.address, why)
        return
    owners[free[0]] = sensor.address
