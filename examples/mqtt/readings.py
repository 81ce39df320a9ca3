"""Publishes readings. Each stays with the node until the broker has accepted it."""

import math
import select
import socket
import time
from collections import deque
from dataclasses import dataclass
from pathlib import Path

from broker import Broker
from connection import Message, Refused, Unfit
from node import Node, NodeRefuses
from notices import complain
from sensors import Sensor, Sensors

# Of a sender's long queue the node hands over no more until some are confirmed.
WINDOW = 64
WINDOW_BYTES = 128 << 10
# Each takes an open file here and in the node. The sensors of a longer list take turns.
MAX_LISTENERS = 200
TURN_S = 1
RETRY_S = 10


@dataclass
class Reading:
    sensor: Sensor
    id: str
    payload: bytes
    time: str | None

    def message(self) -> Message:
        labels = [("id", self.id)]
        if self.time:
            labels.append(("time", self.time))
        return Message(self.sensor.topic("reading"), self.payload, tuple(labels))


class Listener:
    """For one sensor, so that what waits holds up no other, and others' mail is left alone."""

    def __init__(self, node: Node, sensor: Sensor) -> None:
        self.node = node
        self.sensor = sensor
        # The oldest reading that is still to be published, and when to try that again.
        self.due: Reading | None = None
        self.retry_at = 0.0
        # The sizes of the readings that the broker cannot take.
        self.unfit: list[int] = []
        self.has_confirmed = False

    def start(self) -> None:
        request = {"do": "listen", "from": self.sensor.address, "confirm": True}
        self.node.ask(**request, window=WINDOW)

    def next(self) -> Reading:
        if self.due:
            return self.due
        message = self.node.read()["message"]
        payload = bytes.fromhex(message["hex"])
        self.due = Reading(self.sensor, message["id"], payload, message["time"])
        return self.due

    def confirm(self, reading: Reading) -> None:
        self.due = None
        self.has_confirmed = True
        request = {"do": "taken", "from": self.sensor.address, "id": reading.id}
        self.node.write(**request)

    def pass_over(self, reading: Reading, why: Unfit) -> None:
        self.due = None
        self.unfit.append(len(reading.payload))
        address = self.sensor.address
        complain(f"a reading of {address} stays at the node, since the broker cannot take it: {why}")
        if len(self.unfit) >= WINDOW or sum(self.unfit) >= WINDOW_BYTES:
            complain(f"all readings of {address} wait behind those that the broker cannot take")

    def stop(self) -> None:
        """Hanging up could lose the last confirmations."""
        if self.has_confirmed:
            self.node.write(do="stop")
            while "listening" not in self.node.read():
                pass


class Readings:
    def __init__(self, data: Path, broker: Broker, sensors: Sensors) -> None:
        self.data = data
        self.broker = broker
        self.listeners: list[Listener] = []
        listed = list(sensors.values())
        starts = range(0, len(listed), MAX_LISTENERS)
        self.turns = deque(listed[at : at + MAX_LISTENERS] for at in starts)
        self.turn_ends_at = 0.0

    def close(self) -> None:
        for listener in self.listeners:
            listener.node.close()
        self.listeners.clear()

    def take_turn(self) -> None:
        for listener in self.listeners:
            listener.stop()
        self.close()
        for sensor in self.turns[0]:
            self.listeners.append(Listener(Node(self.data), sensor))
            try:
                self.listeners[-1].start()
            except NodeRefuses as why:
                complain(f"the node gives no readings of {sensor.address}: {why}")
                self.listeners.pop().node.close()
        self.turns.rotate(-1)
        self.turn_ends_at = time.monotonic() + TURN_S if len(self.turns) > 1 else math.inf

    def sockets(self) -> list[socket.socket]:
        """Those on which a reading is awaited."""
        return [it.node.socket for it in self.listeners if not it.due]

    def ready(self) -> list[Listener]:
        readable = set(select.select(self.sockets(), [], [], 0)[0])
        now = time.monotonic()

        def is_ready(listener: Listener) -> bool:
            if listener.due:
                return now >= listener.retry_at
            node = listener.node
            return (node.socket in readable or bool(node.unread)) and node.has_line()

        return [listener for listener in self.listeners if is_ready(listener)]

    def work(self) -> None:
        if time.monotonic() >= self.turn_ends_at:
            self.take_turn()
        for listener in self.ready():
            self.publish(listener, listener.next())

    def retry_now(self) -> None:
        for listener in self.listeners:
            listener.retry_at = 0.0

    def publish(self, listener: Listener, reading: Reading) -> None:
        """Later ones wait behind one that is refused, so that the retained reading is the newest."""
        # An empty message is a trace, and would delete the retained reading.
        if not reading.payload:
            listener.confirm(reading)
            return
        try:
            self.broker.publish(reading.message())
        except Unfit as why:
            listener.pass_over(reading, why)
        except Refused as why:
            address = reading.sensor.address
            complain(f"readings of {address} wait: the broker refuses them: {why}")
            listener.retry_at = time.monotonic() + RETRY_S
        else:
            self.add_notes(reading)
            listener.confirm(reading)

    def add_notes(self, reading: Reading) -> None:
        sensor = reading.sensor
        if reading.time:
            self.broker.add_note(Message(sensor.topic("time"), reading.time.encode()))
        if sensor.expire_after:
            # It expires, or Home Assistant would start and trust an old reading.
            topic = sensor.topic("availability")
            online = Message(topic, b"online", expiry_s=sensor.expire_after)
            self.broker.add_note(online)
