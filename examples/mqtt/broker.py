"""The bridge's session at the broker: what lasts from one connection to the next."""

import time
from collections import deque
from dataclasses import dataclass
from typing import Any

from connection import (
    BrokerLost,
    Connection,
    Message,
    NotAdmitted,
    Refused,
    Settings,
    Unfit,
)
from marks import LEAF, Marks
from notices import complain, log

COMMANDS = "tom/+/command"
MAX_COMMAND_BYTES = 1_000
MAX_WAITING = 4_096
MAX_BREAKS = 3
SHUN_S = 600


@dataclass
class Command:
    address: str
    payload: bytes
    packet_id: int
    qos: int
    is_duplicate: bool
    # By time.monotonic().
    deadline: float | None
    # By marks.clock(). None: it may have waited for any time.
    published_after: float | None

    def fingerprint(self) -> int:
        return hash((self.address, self.payload))


@dataclass
class MarkToAcknowledge:
    """It waits among the commands, since MQTT wants all PUBACKs in order."""

    packet_id: int
    qos: int


class Broker:
    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.connection: Connection | None = None
        self.commands: deque[Command | MarkToAcknowledge] = deque()
        self.marks = Marks("", None)
        # Messages of the bridge's own, which wait for the broker.
        self.notes: deque[Message] = deque()
        # Is given whatever arrives and is no command.
        self.on_other: Any = None
        # By packet id, so at most 65,535: commands whose PUBACK may not have arrived.
        self.handled: dict[int, int] = {}
        self.just_handled: set[int] = set()
        # For each message that was in flight when a connection ended, the times.
        self.breaks: dict[int, list[float]] = {}

    @property
    def link(self) -> Connection:
        if self.connection is None:
            raise BrokerLost("there is no connection to the broker")
        return self.connection

    def connect(self, name: str, will: Message, marks: Marks) -> bool:
        """Returns whether the broker has taken the will."""
        self.marks = marks
        has_will = True
        try:
            self.open(name, will)
        except NotAdmitted as why:
            # A broker without retained messages, or with a strict access list.
            self.open(name, None)
            log.warning("connected without a will, since with one %s", why)
            has_will = False
        if not self.link.resumes_session:
            self.handled.clear()
        if not self.link.limit("RetainAvailable", 1):
            log.warning("the broker retains nothing, so late subscribers see nothing")
        if not self.link.limit("MaximumQoS", 1):
            log.warning("the broker has only QoS 0, so messages can be lost unnoticed")
        return has_will

    def open(self, name: str, will: Message | None) -> None:
        self.disconnect()
        self.connection = Connection(self.settings, name, self.on_message)
        self.connection.open(will)
        wanted_s = self.connection.limit("ServerKeepAlive", 0)
        if 0 < wanted_s < self.settings.keep_alive_s:
            # paho cannot change this while it is connected.
            self.settings.keep_alive_s = wanted_s
            raise BrokerLost(f"the broker wants a keep-alive of {wanted_s} s")

    def disconnect(self) -> None:
        if self.connection:
            self.connection.close()
        self.connection = None
        self.just_handled.clear()
        # The broker sends the others again.
        self.commands = deque(it for it in self.commands if it.qos == 0)

    def subscribe_to_commands(self) -> bool:
        try:
            # A retained command would be carried out again at each connection.
            qos = self.link.subscribe(COMMANDS, qos=1, wants_retained=False)
        except Refused as why:
            complain(f"no commands can come: the broker refuses {COMMANDS}: {why}")
            return False
        if qos == 0:
            log.warning("the broker grants QoS 0, so it may not keep commands")
        return True

    def send_mark_if_due(self) -> None:
        if self.marks.due_in_s() > 0:
            return
        mark = self.marks.make()
        try:
            if not self.marks.is_subscribed:
                self.link.subscribe(mark.topic, qos=1, wants_retained=False)
                self.marks.is_subscribed = True
            # No two marks are equal, but a broker that hangs up on one does on all.
            self.publish(mark, key=hash(mark.topic))
        except Refused as why:
            loss = "commands with a command_life expire"
            complain(f"{loss}: the broker refuses {mark.topic}: {why}")

    def on_mark(self, message: Any) -> None:
        # With a lower QoS than the commands, it could overtake them.
        if message.qos == self.link.qos():
            self.marks.take(message.payload)
        if message.qos > 0:
            self.commands.append(MarkToAcknowledge(message.mid, message.qos))

    def next_command(self) -> Command | None:
        while self.commands:
            oldest = self.commands.popleft()
            if isinstance(oldest, Command):
                return oldest
            self.link.client.ack(oldest.packet_id, oldest.qos)
        return None

    def on_message(self, message: Any) -> None:
        levels = message.topic.split("/")
        if len(levels) == 3 and levels[::2] == ["tom", LEAF]:
            self.on_mark(message)
            return
        if len(levels) != 3 or levels[::2] != ["tom", "command"]:
            self.on_other(message)
            return
        # The broker holds back commands with QoS 1 long before this.
        if len(self.commands) >= MAX_WAITING and message.qos == 0:
            log.warning("dropped a command for %r: too many wait", levels[1])
            return
        expiry_s = getattr(message.properties, "MessageExpiryInterval", None)
        deadline = None if expiry_s is None else time.monotonic() + expiry_s
        # One byte more shows that it is too long.
        payload = bytes(message.payload[: MAX_COMMAND_BYTES + 1])
        command = Command(
            levels[1],
            payload,
            message.mid,
            message.qos,
            message.dup,
            deadline,
            published_after=self.marks.newest,
        )
        self.commands.append(command)

    def was_handled(self, command: Command) -> bool:
        known = self.handled.get(command.packet_id)
        return command.is_duplicate and known == command.fingerprint()

    def acknowledge(self, command: Command) -> None:
        if command.qos > 0:
            self.handled[command.packet_id] = command.fingerprint()
            self.just_handled.add(command.packet_id)
            self.link.client.ack(command.packet_id, command.qos)

    def publish(self, message: Message, key: int | None = None) -> None:
        """Some brokers refuse a message by hanging up. That must not go on for ever."""
        key = hash(message) if key is None else key
        now = time.monotonic()
        breaks = [at for at in self.breaks.get(key, []) if now - at < SHUN_S]
        if len(breaks) >= MAX_BREAKS:
            raise Unfit(f"the connection has ended {MAX_BREAKS} times over it")
        try:
            self.link.publish(message)
        except BrokerLost:
            self.breaks[key] = [*breaks, now]
            if len(self.breaks) > MAX_WAITING:
                del self.breaks[next(iter(self.breaks))]
            raise
        self.breaks.pop(key, None)
        self.forget_acknowledged()

    def forget_acknowledged(self) -> None:
        """An answer shows that the PUBACKs before it have arrived.

        The broker may now give their ids to new commands, with the same words.
        """
        for packet_id in self.just_handled:
            self.handled.pop(packet_id, None)
        self.just_handled.clear()

    def try_to_publish(self, message: Message) -> bool:
        try:
            self.publish(message)
        except Refused as why:
            complain(f"the broker refuses {message.topic}: {why}")
            return False
        return True

    def add_note(self, message: Message) -> None:
        if len(self.notes) == MAX_WAITING:
            oldest = self.notes.popleft()
            log.warning(
                "dropped %r for %s: too many wait", oldest.payload, oldest.topic
            )
        self.notes.append(message)

    def publish_notes(self) -> None:
        while self.notes:
            self.try_to_publish(self.notes[0])
            self.notes.popleft()
