"""Publishes readings. Each stays with the node until the broker has accepted it."""

import time
from dataclasses import dataclass

from broker import Broker
from connection import Message, Refused, Unfit
from node import Node
from notices import complain, log
from sensors import Sensor, Sensors

# Of a long queue the node hands over 64 unconfirmed messages or 128 KiB. Keeping as
# many would stop the other sensors.
WINDOW = 64
MAX_KEPT = 48
MAX_KEPT_BYTES = 48_000
RETRY_S = 10
LOGGED_BYTES = 1_100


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


class Readings:
    def __init__(self, node: Node, broker: Broker, sensors: Sensors) -> None:
        self.node = node
        self.broker = broker
        self.sensors = sensors
        # The unconfirmed readings of each sensor, oldest first.
        self.kept: dict[str, list[Reading]] = {}
        self.retry_at = 0.0
        node.ask(do="listen", confirm=True, window=WINDOW)

    def work(self) -> None:
        if time.monotonic() >= self.retry_at:
            for address in list(self.kept):
                self.publish_kept(address)
            self.retry_at = time.monotonic() + RETRY_S
        self.make_room()
        if self.node.has_line():
            self.take_next()

    def retry_now(self) -> None:
        self.retry_at = 0.0

    def take_next(self) -> None:
        message = self.node.read()["message"]
        address = message["from"]
        if address not in self.sensors:
            log.warning("dropped a message from %s, which is not listed", address)
        # An empty message is a trace, and would delete the retained reading.
        if address not in self.sensors or not message["hex"]:
            self.confirm(address, message["id"])
            return
        payload = bytes.fromhex(message["hex"])
        sensor = self.sensors[address]
        reading = Reading(sensor, message["id"], payload, message["time"])
        self.kept.setdefault(address, []).append(reading)
        self.publish_kept(address)

    def publish_kept(self, address: str) -> None:
        """In order, so that the retained reading is the newest."""
        while address in self.kept:
            reading = self.kept[address][0]
            try:
                self.broker.publish(reading.message())
            except Unfit as why:
                self.drop(reading, f"the broker cannot take it: {why}")
            except Refused as why:
                complain(f"readings of {address} wait: the broker refuses them: {why}")
                return
            else:
                self.add_notes(reading)
                self.release(reading)

    def add_notes(self, reading: Reading) -> None:
        sensor = reading.sensor
        if reading.time:
            self.broker.add_note(Message(sensor.topic("time"), reading.time.encode()))
        if sensor.expire_after:
            # It expires, or Home Assistant would start and trust an old reading.
            topic = sensor.topic("availability")
            online = Message(topic, b"online", expiry_s=sensor.expire_after)
            self.broker.add_note(online)

    def make_room(self) -> None:
        """At the cost of the sensor that has the most."""
        while self.is_over_limit():
            longest = max(self.kept.values(), key=len)
            self.drop(longest[0], "too many refused readings wait")

    def is_over_limit(self) -> bool:
        sizes = [len(it.payload) for queue in self.kept.values() for it in queue]
        return len(sizes) > MAX_KEPT or sum(sizes) > MAX_KEPT_BYTES

    def drop(self, reading: Reading, why: str) -> None:
        log.error(
            "dropped a reading of %s from %s, since %s. Its %d bytes begin: %r",
            reading.sensor.address,
            reading.time,
            why,
            len(reading.payload),
            reading.payload[:LOGGED_BYTES],
        )
        self.release(reading)

    def release(self, reading: Reading) -> None:
        address = reading.sensor.address
        self.kept[address].remove(reading)
        if not self.kept[address]:
            del self.kept[address]
        self.confirm(address, reading.id)

    def confirm(self, address: str, message_id: str) -> None:
        self.node.write(**{"do": "taken", "from": address, "id": message_id})
