"""Publishes the readings of listed sensors to an MQTT broker, and carries commands back. See README.md."""

import argparse
import itertools
import json
import logging
import os
import queue
import re
import socket
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from paho.mqtt.subscribeoptions import SubscribeOptions

ADDRESS = re.compile(r"tom1[02-9ac-hj-np-z]{59}")
DAY_S = 86_400
RETRY_S = 10
MAX_COMMAND_BYTES = 1_000

log = logging.getLogger("bridge")


def read_sensors(path: Path) -> dict[str, str]:
    """The name of each address."""
    raw = path.read_bytes()
    text = raw.decode("utf-16" if raw[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig")
    sensors = {}
    for number, line in enumerate(text.splitlines(), 1):
        words = line.strip().split(maxsplit=1)
        if not words or words[0].startswith("#"):
            continue
        if not ADDRESS.fullmatch(words[0].lower()):
            raise ValueError(f"{path}, line {number}: write an address, a space and a name")
        sensors[words[0].lower()] = words[-1]
    if not sensors:
        raise ValueError(f"{path} lists no sensor")
    return sensors


def discovery(address: str, name: str) -> str:
    """Home Assistant's description of one device."""
    topic = f"tom/{address}"
    components = {
        "reading": {"platform": "sensor", "state_topic": f"{topic}/reading"},
        "command": {"platform": "text", "command_topic": f"{topic}/command"},
        "delivery": {"platform": "sensor", "state_topic": f"{topic}/delivery", "value_template": "{{ value_json.state }}"},
    }
    for key, component in components.items():
        component.update(name=key.capitalize(), unique_id=f"{address}_{key}")
    device = {"identifiers": [address], "name": name}
    return json.dumps({"device": device, "origin": {"name": "ToM"}, "components": components, "qos": 1})


class Node:
    """A connection to the local API."""

    def __init__(self, data: Path):
        self.socket = socket.socket(socket.AF_UNIX)
        try:
            self.socket.connect(str(data / "control"))
        except OSError as why:
            raise OSError(f"no node answers in {data}: {why}") from why
        self.answers = self.socket.makefile("rb")

    def write(self, **request: Any) -> None:
        self.socket.sendall(json.dumps(request).encode() + b"\n")

    def read(self) -> Any:
        line = self.answers.readline()
        if not line:
            raise OSError("the node has stopped")
        return json.loads(line)


class Bridge:
    def __init__(self, data: Path, sensors: dict[str, str]):
        self.sensors = sensors
        self.readings = Node(data)
        self.commands = Node(data)
        self.tags = itertools.count()
        # The commands under way by their tags, each with its sensor's address.
        self.under_way: dict[int, tuple[str, mqtt.MQTTMessage]] = {}
        # The broker's latest verdict for each of MQTT's 65,535 message ids.
        self.verdicts: dict[int, Any] = {}
        self.readings.write(do="status")
        name = self.readings.read()["address"][:23]
        # Only MQTT 5 says when the broker refuses a reading.
        self.client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, name, protocol=mqtt.MQTTv5, manual_ack=True)
        self.client.on_connect = self.on_connect
        self.client.on_message = self.on_command
        self.client.on_publish = self.on_verdict
        self.client.on_connect_fail = lambda *_: log.warning("the broker does not answer; readings wait at the node")
        self.client.reconnect_delay_set(max_delay=RETRY_S)

    def connect(self, host: str, port: int) -> None:
        """The broker keeps commands for a day while the bridge is away."""
        session = Properties(PacketTypes.CONNECT)
        session.SessionExpiryInterval = DAY_S
        self.client.connect_async(host, port, clean_start=False, properties=session)

    def on_connect(self, client: mqtt.Client, _data: Any, _flags: Any, reason: Any, _properties: Any) -> None:
        if reason.is_failure:
            log.error("the broker refuses the bridge: %s", reason)
            return
        # A retained command would be carried out again at each connection.
        client.subscribe("tom/+/command", options=SubscribeOptions(1, retainHandling=SubscribeOptions.RETAIN_DO_NOT_SEND))
        for address, name in self.sensors.items():
            client.publish(f"homeassistant/device/{address}/config", discovery(address, name), qos=1, retain=True)

    def on_verdict(self, _client: mqtt.Client, _data: Any, message_id: int, reason: Any, _properties: Any) -> None:
        self.verdicts[message_id] = reason

    def publish_reading(self, address: str, payload: bytes) -> None:
        """Returns once the broker has accepted it, however long that takes."""
        while True:
            if not self.client.is_connected():
                time.sleep(0.2)
                continue
            sent = self.client.publish(f"tom/{address}/reading", payload, qos=1, retain=True)
            if sent.rc == mqtt.MQTT_ERR_SUCCESS:
                sent.wait_for_publish()
                if not self.verdicts[sent.mid].is_failure:
                    return
                log.error("the broker refuses a reading of %s: %s", address, self.verdicts[sent.mid])
            time.sleep(RETRY_S)

    def carry_readings(self) -> None:
        self.readings.write(do="listen", confirm=True)
        self.readings.read()
        while True:
            message = self.readings.read()["message"]
            if message["from"] not in self.sensors:
                log.warning("dropped a message from %s, which is not listed", message["from"])
            elif message["hex"]:
                self.publish_reading(message["from"], bytes.fromhex(message["hex"]))
            self.readings.write(do="taken")

    def on_command(self, client: mqtt.Client, _data: Any, command: mqtt.MQTTMessage) -> None:
        address = command.topic.split("/")[1]
        if address not in self.sensors:
            log.warning("dropped a command for %r, which is not listed", address)
        elif not 0 < len(command.payload) <= MAX_COMMAND_BYTES:
            self.report(address, command, {"error": f"a command has 1 to {MAX_COMMAND_BYTES} bytes"})
        else:
            tag = next(self.tags)
            self.under_way[tag] = (address, command)
            self.commands.write(do="send", to=address, hex=command.payload.hex(), wait_ms=1_000 * (DAY_S + 60), tag=tag)
            return
        client.ack(command.mid, command.qos)

    def report(self, address: str, command: mqtt.MQTTMessage, answer: dict[str, Any]) -> None:
        text = command.payload[:MAX_COMMAND_BYTES].decode(errors="replace")
        fields = {"command": text, "state": "refused", "delivered": False}
        fields.update((key, answer[key]) for key in ("id", "state", "delivered", "error") if key in answer)
        self.client.publish(f"tom/{address}/delivery", json.dumps(fields), qos=1, retain=True)

    def carry_proofs(self) -> None:
        """The node answers a command when it has stored it, and again with its proof or expiry."""
        accepted: set[int] = set()
        while True:
            answer = self.commands.read()
            tag = answer["tag"]
            address, command = self.under_way[tag]
            self.report(address, command, answer)
            if tag not in accepted:
                self.client.ack(command.mid, command.qos)
            if tag in accepted or "error" in answer:
                accepted.discard(tag)
                del self.under_way[tag]
            else:
                accepted.add(tag)

    def run(self) -> None:
        """Ends with the first of its threads that fails."""
        failures: queue.Queue[BaseException | None] = queue.Queue()
        threading.excepthook = lambda failure: failures.put(failure.exc_value)
        jobs: list[Callable[[], None]] = [self.carry_readings, self.carry_proofs]
        for job in jobs:
            threading.Thread(target=job, daemon=True).start()
        self.client.loop_start()
        raise failures.get() or RuntimeError("a thread has failed")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, epilog="MQTT_USER and MQTT_PASSWORD are read from the environment.")
    parser.add_argument("data", type=Path, help="the data directory of the running node")
    parser.add_argument("sensors", type=Path, help="a file with an address and a name on each line")
    parser.add_argument("--broker", default="localhost")
    parser.add_argument("--port", type=int, help="default: 1883, or 8883 with --tls")
    parser.add_argument("--tls", action="store_true")
    args = parser.parse_args()
    logging.basicConfig(format="%(asctime)s %(message)s")
    try:
        bridge = Bridge(args.data, read_sensors(args.sensors))
        bridge.client.username_pw_set(os.environ.get("MQTT_USER"), os.environ.get("MQTT_PASSWORD"))
        if args.tls:
            bridge.client.tls_set()
        bridge.connect(args.broker, args.port or (8883 if args.tls else 1883))
        bridge.run()
    except (OSError, ValueError) as why:
        sys.exit(f"error: {why}")
    except KeyboardInterrupt:
        pass


if __name__ == "__main__":
    main()
