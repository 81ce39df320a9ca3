"""The bridge to MQTT and the update server. The friend is their device."""

import getpass
import sys

from checks.process import Process

from ..history import Handled, Message
from ..node import program
from ..plan import FRIEND, Fault
from ..streams import Output
from .reader import ROOT, Reader, Setting


class Mqtt(Reader):
    """A reading is handled when a subscriber has it from a real mosquitto."""

    takes = frozenset({FRIEND})

    def __init__(self, setting: Setting) -> None:
        super().__init__(setting)
        self._port = str(setting.spare_tcp_port)
        self._start_broker()
        self._start_subscriber()
        (self.folder / "sensors").write_text(f"{setting.friend.address} Sensor\n")

    def _start_broker(self) -> None:
        settings = [
            f"user {getpass.getuser()}",
            "allow_anonymous true",
            "set_tcp_nodelay true",
            # Otherwise the broker would drop what a slow subscriber has not taken.
            "max_queued_messages 0",
            "log_type information",
            "log_type subscribe",
            f"listener {self._port} 127.0.0.1",
        ]
        (self.folder / "broker.conf").write_text("\n".join(settings) + "\n")
        log = self.folder / "broker.log"
        self._broker = Process("mosquitto", "-c", self.folder / "broker.conf", log=log, errors=log)
        self.setting.cleanup.enter_context(self._broker)
        self._broker.wait_for_line(" running")

    def _start_subscriber(self) -> None:
        self._readings = Output(self.folder / "readings")
        self.setting.cleanup.callback(self._readings.close)
        words = ["mosquitto_sub", "-h", "127.0.0.1", "-p", self._port, "-V", "5", "-q", "1", "-t", "tom/+/reading"]
        self.setting.cleanup.enter_context(Process(*words, "-F", "%t\t%P\t%p", log=self._readings.path))
        self._broker.wait_for_line("/reading$")

    def command(self) -> list[str]:
        bridge = [program("MQTT_PYTHON"), "-B", str(ROOT / "examples/mqtt/bridge.py")]
        return [*bridge, str(self.node.folder), "sensors", "--broker", "127.0.0.1", "--port", self._port]

    def poll(self) -> list[Handled]:
        return [self._parse_reading(line) for line in self._readings.read()]

    def _parse_reading(self, line: str) -> Handled:
        topic, properties, text = line.split("\t")
        labels = dict(label.split(":", 1) for label in properties.split())
        return Handled(Message(topic.split("/")[1], text), labels["id"], "late" in labels)


class UpdateServer(Reader):
    """The device reports other things during its update. None of them is for the server."""

    takes = frozenset()
    # Nobody reads until the update is over, so all has to fit the node.
    exempt = (Fault.SMALL_DISK,)
    max_messages = 1_000

    def command(self) -> list[str]:
        image = self.folder / "image"
        image.write_bytes(bytes(2_000))
        server = [sys.executable, "-BS", str(ROOT / "examples/firmware/update_server.py")]
        return [*server, str(self.node.folder), self.setting.friend.address, str(image)]

    def parse(self, line: str) -> Handled | None:
        return None
