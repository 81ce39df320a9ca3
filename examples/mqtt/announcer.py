"""Keeps Home Assistant's devices equal to the list.

The broker's retained descriptions tell what was announced before, so the bridge
needs no file of its own. Each is labelled with its node, since bridges share brokers.
"""

import json
from typing import Any

from broker import Broker
from connection import Message, Refused
from discovery import Json, describe
from notices import complain, log
from sensors import MAX_SENSORS, Sensor, Sensors

DESCRIPTIONS = "homeassistant/device/+/config"
BIRTH = "homeassistant/status"


class Announcer:
    def __init__(self, broker: Broker, sensors: Sensors, node_address: str) -> None:
        self.broker = broker
        self.sensors = sensors
        self.label = ("bridge", node_address)
        self.topic = f"tom/{node_address}/bridge"
        self.is_online = False
        self.due: list[Sensor] = []
        # The platform of each component that was announced, by the sensor's address.
        self.earlier: dict[str, dict[str, str]] = {}

    def will(self) -> Message:
        return Message(self.topic, b"offline")

    def begin(self, has_will: bool) -> None:
        online = Message(self.topic, b"online")
        self.is_online = has_will and self.broker.try_to_publish(online)
        if not self.is_online:
            log.warning("Home Assistant will not learn when the bridge is away")
        if self.broker.link.limit("RetainAvailable", 1):
            self.subscribe(DESCRIPTIONS, "unlisted sensors stay in Home Assistant")
        else:
            self.subscribe(BIRTH, "Home Assistant loses the sensors when it restarts")
        self.due = list(self.sensors.values())

    def subscribe(self, topic: str, loss: str) -> None:
        try:
            self.broker.link.subscribe(topic, qos=0, wants_retained=True)
        except Refused as why:
            complain(f"{loss}: the broker refuses {topic}: {why}")

    def on_message(self, message: Any) -> None:
        if message.topic == BIRTH and message.payload == b"online":
            self.due = list(self.sensors.values())
        labels = getattr(message.properties, "UserProperty", [])
        # Without the flag, it is the echo of what the bridge has just published.
        if message.retain and self.label in labels:
            self.remember(message.topic.split("/")[-2], message.payload)

    def remember(self, address: str, description: bytes) -> None:
        if len(self.earlier) >= 2 * MAX_SENSORS:
            complain("too many old descriptions; the rest wait for the next connection")
            return
        try:
            components = json.loads(description)["components"].items()
            self.earlier[address] = {key: it["platform"] for key, it in components}
        except (ValueError, LookupError, TypeError, AttributeError):
            log.warning("cannot read the old description of %r", address)

    def has_work(self) -> bool:
        return bool(self.due or self.earlier)

    def work(self) -> None:
        while self.earlier:
            address = next(iter(self.earlier))
            self.withdraw(address, self.earlier[address])
            del self.earlier[address]
        while self.due:
            sensor = self.due.pop()
            self.publish(sensor.address, self.describe(sensor))

    def withdraw(self, address: str, platforms: dict[str, str]) -> None:
        """Removes what was announced and is no longer listed."""
        if address not in self.sensors:
            if self.broker.try_to_publish(Message(topic_of(address), b"")):
                log.info("removed %r from Home Assistant: it is not listed", address)
            return
        sensor = self.sensors[address]
        description = self.describe(sensor)
        gone = platforms.keys() - description["components"].keys()
        # Home Assistant removes a component of which only the platform is left.
        for key in sorted(gone):
            description["components"][key] = {"platform": platforms[key]}
        if gone:
            self.publish(address, description)
            self.publish(address, self.describe(sensor))

    def describe(self, sensor: Sensor) -> Json:
        return describe(sensor, self.topic if self.is_online else None)

    def publish(self, address: str, description: Json) -> None:
        payload = json.dumps(description, separators=(",", ":")).encode()
        self.broker.try_to_publish(Message(topic_of(address), payload, (self.label,)))


def topic_of(address: str) -> str:
    return DESCRIPTIONS.replace("+", address)
