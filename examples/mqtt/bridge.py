"""Publishes the readings of listed sensors to an MQTT broker, and carries commands back.

See README.md.
"""

import argparse
import logging
import os
import select
import sys
import time
from contextlib import ExitStack, closing
from pathlib import Path

from announcer import Announcer
from broker import Broker
from commands import Commands
from connection import BrokerLost, Settings
from expiry import Expiry
from marks import Marks, pause_for
from names import name_sensors
from node import Node, NodeLost, NodeRefuses
from notices import complain, forget_complaints, log
from readings import Readings
from sensors import Sensors, read_sensors

# The version of the local API in release 0.7.
OLDEST_API = 6
FIRST_RETRY_S = 1
RETRY_S = 10


class Bridge:
    """Lasts as long as its connections to the node."""

    def __init__(self, data: Path, commands: Commands, stack: ExitStack) -> None:
        self.commands = commands
        self.broker = commands.broker
        sensors = commands.sensors
        self.requests = stack.enter_context(closing(Node(data)))
        self.events = stack.enter_context(closing(Node(data)))
        # Without the node, the will is due, and commands are safer with the broker.
        stack.callback(self.broker.disconnect)
        if self.requests.ask(do="version")["api"] < OLDEST_API:
            sys.exit("error: the bridge needs a node of release 0.7 or later; upgrade it, and restart it")
        self.address: str = self.requests.ask(do="status")["address"]
        self.announcer = Announcer(self.broker, sensors, self.address)
        self.broker.on_other = self.announcer.on_message
        name_sensors(self.requests, sensors)
        self.events.ask(do="events")
        self.readings = stack.enter_context(closing(Readings(data, self.broker, sensors)))
        commands.catch_up(self.requests)
        commands.expiry.look_again()
        log.info("connected to the node %s", self.address)

    def run(self) -> None:
        pause_s = FIRST_RETRY_S
        while True:
            began = time.monotonic()
            try:
                self.connect()
                self.carry()
            except BrokerLost as why:
                complain(f"{why}; readings wait at the node")
            self.broker.disconnect()
            if time.monotonic() - began > RETRY_S:
                pause_s = FIRST_RETRY_S
            self.wait_without_broker(pause_s)
            pause_s = min(2 * pause_s, RETRY_S)

    def connect(self) -> None:
        marks = Marks(self.address, pause_for(self.commands.sensors))
        # The broker finds the session by this name, which MQTT limits to 23 letters.
        has_will = self.broker.connect(self.address[:23], self.announcer.will(), marks)
        forget_complaints()
        log.info("connected to the broker")
        # First, so that a command in answer to `online` has a known age.
        self.broker.send_mark_if_due()
        self.announcer.begin(has_will)
        self.readings.retry_now()

    def carry(self) -> None:
        is_subscribed = False
        subscribe_at = 0.0
        while True:
            if not is_subscribed and time.monotonic() >= subscribe_at:
                is_subscribed = self.broker.subscribe_to_commands()
                subscribe_at = time.monotonic() + RETRY_S
            self.announcer.work()
            self.broker.send_mark_if_due()
            self.follow_node()
            # One of each in turn, so that neither kind holds up the other.
            self.commands.take_next(self.requests)
            self.readings.work()
            self.broker.publish_notes()
            wait_s = 0 if self.has_work() else min(1, self.broker.marks.due_in_s())
            self.broker.link.exchange(wait_s, [self.events.socket, *self.readings.sockets()])

    def has_work(self) -> bool:
        if self.broker.commands or self.announcer.has_work():
            return True
        return bool(self.readings.ready()) or self.events.has_line()

    def follow_node(self) -> None:
        if not self.commands.expiry.is_alive():
            sys.exit("error: expired commands are no longer recalled")
        while self.events.has_line():
            self.commands.on_event(self.requests, self.events.read())

    def wait_without_broker(self, pause_s: float) -> None:
        end = time.monotonic() + pause_s
        while (left_s := end - time.monotonic()) > 0:
            select.select([self.events.socket], [], [], left_s)
            self.follow_node()


def run(data: Path, sensors: Sensors, settings: Settings) -> None:
    for sensor in sensors.values():
        if sensor.command_life == 1:
            log.warning("%s gets no commands: give command_life 2 or more", sensor.name)
    expiry = Expiry(data)
    expiry.start()
    commands = Commands(Broker(settings), sensors, expiry)
    while True:
        try:
            with ExitStack() as stack:
                Bridge(data, commands, stack).run()
        except NodeLost as why:
            complain(f"{why}; commands wait at the broker")
        except NodeRefuses as why:
            complain(f"the node refuses the bridge: {why}")
        expiry.look_again()
        time.sleep(FIRST_RETRY_S)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__,
        epilog="MQTT_USER and MQTT_PASSWORD are read from the environment, "
        "and SSL_CERT_FILE for a private CA.",
    )
    parser.add_argument("data", type=Path, help="the data directory of the node")
    parser.add_argument(
        "sensors", type=Path, help="a file with an address and a name on each line"
    )
    parser.add_argument("--broker", default="localhost")
    parser.add_argument("--port", type=int, help="default: 1883, or 8883 with --tls")
    parser.add_argument("--tls", action="store_true")
    return parser.parse_args()


def main() -> None:
    args = parse_arguments()
    logging.basicConfig(format="%(asctime)s %(message)s", level=logging.INFO)
    port = args.port or (8883 if args.tls else 1883)
    user = os.environ.get("MQTT_USER")
    password = os.environ.get("MQTT_PASSWORD")
    settings = Settings(args.broker, port, args.tls, user, password)
    try:
        run(args.data, read_sensors(args.sensors), settings)
    except (OSError, ValueError) as why:
        sys.exit(f"error: {why}")
    except KeyboardInterrupt:
        pass


if __name__ == "__main__":
    main()
