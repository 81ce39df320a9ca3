"""Hands commands to the node, and reports what becomes of them."""

import json
import math
import time
from dataclasses import dataclass
from typing import Any

from broker import MAX_COMMAND_BYTES, Broker, Command
from connection import Message
from expiry import Expiry
from marks import clock
from node import Node, NodeRefuses
from notices import complain, log
from sensors import Sensor, Sensors

MAX_LIFE_S = 86_100
MAX_UNDER_WAY = 16_384
MAX_FOR_ONE_SENSOR = 256
PROVEN = ("delivered", "read")
SETTLED = (*PROVEN, "expired", "unknown")


@dataclass
class Order:
    sensor: Sensor
    # The node does not tell the text of a command from before the bridge's start.
    text: str | None
    # Empty until the node has accepted it.
    message_id: str = ""


def reference(message_id: str) -> str:
    """An id without its second half, which changes if the node is upgraded from 0.7."""
    return message_id[:16]


class Commands:
    def __init__(self, broker: Broker, sensors: Sensors, expiry: Expiry) -> None:
        self.broker = broker
        self.sensors = sensors
        self.expiry = expiry
        # By reference.
        self.under_way: dict[str, Order] = {}

    def take_next(self, node: Node) -> None:
        command = self.broker.next_command()
        if command is None:
            return
        if self.broker.was_handled(command):
            log.info("ignored the broker's repeat of a command for %r", command.address)
        elif command.address not in self.sensors:
            log.warning(
                "dropped a command for %r, which is not listed", command.address
            )
        else:
            self.submit(node, command)
        # Only now, so that the broker keeps a command until the node has stored it.
        self.broker.acknowledge(command)

    def submit(self, node: Node, command: Command) -> None:
        text = command.payload[:MAX_COMMAND_BYTES].decode(errors="replace")
        order = Order(self.sensors[command.address], text)
        life_s = MAX_LIFE_S
        if listed_s := order.sensor.command_life:
            if command.published_after is None:
                mark = self.broker.marks.topic
                self.expire(order, f"its age is unknown: it came before any {mark}")
                return
            # A node that hangs would start the life late. So wait for it first.
            node.ask(do="status")
            waited_s = clock() - command.published_after
            life_s = min(life_s, math.floor(listed_s - waited_s))
        if command.deadline is not None:
            life_s = min(life_s, math.ceil(command.deadline - time.monotonic()))
        if life_s < 1:
            self.expire(order, "its life has ended on its way to the node")
            return
        if fault := self.fault_of(command):
            self.refuse(order, fault)
            return
        if command.qos == 0:
            complain("a command came with QoS 0; those are lost if the bridge is away")
        try:
            answer = node.ask(
                do="submit",
                to=command.address,
                hex=command.payload.hex(),
                life_s=life_s,
            )
        except NodeRefuses as why:
            self.refuse(order, str(why))
            return
        if life_s < MAX_LIFE_S:
            self.expiry.look_again()
        order.message_id = answer["id"]
        self.under_way[reference(order.message_id)] = order
        self.report(order, "pending", id=order.message_id)

    def fault_of(self, command: Command) -> str | None:
        if not 0 < len(command.payload) <= MAX_COMMAND_BYTES:
            return f"a command has 1 to {MAX_COMMAND_BYTES} bytes"
        if len(self.under_way) >= MAX_UNDER_WAY:
            return f"{MAX_UNDER_WAY} commands are under way"
        recipients = [order.sensor.address for order in self.under_way.values()]
        if recipients.count(command.address) >= MAX_FOR_ONE_SENSOR:
            return f"{MAX_FOR_ONE_SENSOR} commands wait for this sensor"
        return None

    def on_event(self, node: Node, event: dict[str, Any]) -> None:
        if event.get("event") == "message":
            self.advance(reference(event["id"]), event["state"])
        elif event.get("event") == "missed":
            self.catch_up(node)

    def catch_up(self, node: Node) -> None:
        """Learns what has happened while the bridge heard no events."""
        outbox = {reference(it["id"]): it for it in node.ask(do="outbox")}
        for key in [it for it in self.under_way if it not in outbox]:
            path = node.ask(do="path", id=key)
            self.advance(key, path["state"] if path else "unknown")
        for key, message in outbox.items():
            if message["to"] in self.sensors and len(self.under_way) < MAX_UNDER_WAY:
                order = Order(self.sensors[message["to"]], None, message["id"])
                self.under_way.setdefault(key, order)

    def advance(self, key: str, state: str) -> None:
        order = self.under_way.get(key)
        if order is None:
            return
        self.report(order, state, id=order.message_id)
        if state in SETTLED:
            del self.under_way[key]

    def expire(self, order: Order, why: str) -> None:
        log.warning("dropped a command for %s: %s", order.sensor.address, why)
        self.report(order, "expired", error=why)

    def refuse(self, order: Order, why: str) -> None:
        log.warning("refused a command for %s: %s", order.sensor.address, why)
        self.report(order, "refused", error=why)

    def report(self, order: Order, state: str, **more: str) -> None:
        fields = {"command": order.text, "state": state, "delivered": state in PROVEN}
        payload = json.dumps(fields | more).encode()
        self.broker.add_note(Message(order.sensor.topic("delivery"), payload))
