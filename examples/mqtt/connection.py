"""One connection to the broker, within the limits that the broker has stated.

It has a paho client of its own, whose queue ends with it, so paho never repeats a
message. One message is in flight at a time, which suits any Receive Maximum.
"""

import select
import socket
import ssl
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import paho.mqtt.client as mqtt
from paho.mqtt.enums import CallbackAPIVersion
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from paho.mqtt.reasoncodes import ReasonCode
from paho.mqtt.subscribeoptions import SubscribeOptions

PATIENCE_S = 30
SESSION_S = 86_400
MAX_UNACKNOWLEDGED = 20
LARGEST_PACKET = 2**28
PACKET_TOO_LARGE = 0x95
PAYLOAD_INVALID = 0x99


class BrokerLost(Exception):
    """The connection is of no more use."""


class NotAdmitted(BrokerLost):
    """The broker has answered, and refuses the connection."""


class Refused(Exception):
    """The broker refuses a message or a subscription, at least for now."""


class Unfit(Refused):
    """The fault lies in this very message, so trying again is of no use."""


@dataclass
class Settings:
    host: str
    port: int
    tls: bool
    user: str | None
    password: str | None = field(repr=False)
    keep_alive_s: int = 30


@dataclass(frozen=True)
class Message:
    topic: str
    payload: bytes
    labels: tuple[tuple[str, str], ...] = ()
    expiry_s: int | None = None
    is_retained: bool = True


def properties(packet: int, **values: object) -> Any:
    # paho's class has no types, and gets its attributes at run time.
    untyped: Any = Properties
    made = untyped(packet)
    for name, value in values.items():
        if value:
            setattr(made, name, value)
    return made


def packet_size(message: Message, extras: Any, qos: int) -> int:
    size = 2 + len(message.topic.encode())
    size += 2 if qos else 0
    size += len(extras.pack())
    size += len(message.payload)
    length_bytes = (size.bit_length() + 6) // 7
    return 1 + length_bytes + size


class Connection:
    def __init__(self, settings: Settings, name: str, on_message: Any) -> None:
        self.settings = settings
        # The broker's answer to the one request that is in flight.
        self.verdict: ReasonCode | None = None
        self.limits: Any = None
        self.resumes_session = False
        self.cause: str | None = None
        # Only MQTT 5 says when the broker refuses a message.
        self.client = mqtt.Client(
            CallbackAPIVersion.VERSION2, name, protocol=mqtt.MQTTv5, manual_ack=True
        )
        self.client.on_connect = self.on_connect
        self.client.on_disconnect = self.on_disconnect
        self.client.on_log = self.on_log
        self.client.on_message = lambda _client, _data, message: on_message(message)
        self.client.on_publish = self.on_publish
        self.client.on_subscribe = self.on_subscribe

    def open(self, will: Message | None) -> None:
        settings = self.settings
        self.client.username_pw_set(settings.user, settings.password)
        if will:
            self.client.will_set(will.topic, will.payload, qos=1, retain=True)
        session = properties(
            PacketTypes.CONNECT,
            SessionExpiryInterval=SESSION_S,
            ReceiveMaximum=MAX_UNACKNOWLEDGED,
        )
        try:
            if settings.tls:
                self.client.tls_set()
            self.client.connect(
                settings.host,
                settings.port,
                settings.keep_alive_s,
                clean_start=False,
                properties=session,
            )
        except ssl.SSLCertVerificationError as why:
            hint = "SSL_CERT_FILE can name a private CA"
            raise BrokerLost(f"the broker's certificate: {why}; {hint}") from why
        except OSError as why:
            place = f"{settings.host}:{settings.port}"
            raise BrokerLost(f"cannot reach the broker at {place}: {why}") from why
        verdict = self.await_verdict()
        if verdict.is_failure:
            raise NotAdmitted(f"the broker refuses the bridge: {verdict}")

    def close(self) -> None:
        """Without a DISCONNECT, so that the broker publishes the will."""
        if link := self.client.socket():
            link.close()

    def limit(self, name: str, default: int) -> int:
        return int(getattr(self.limits, name, default))

    def qos(self) -> int:
        return min(1, self.limit("MaximumQoS", 1))

    def publish(self, message: Message) -> None:
        """Returns once the broker has accepted it."""
        qos = self.qos()
        extras = properties(
            PacketTypes.PUBLISH,
            UserProperty=list(message.labels),
            MessageExpiryInterval=message.expiry_s,
        )
        size = packet_size(message, extras, qos)
        most = self.limit("MaximumPacketSize", LARGEST_PACKET)
        if size > most:
            raise Unfit(f"its packet has {size} bytes, and the broker takes {most}")
        retain = message.is_retained and bool(self.limit("RetainAvailable", 1))
        self.verdict = None
        self.client.publish(message.topic, message.payload, qos, retain, extras)
        verdict = self.await_verdict()
        if verdict.value in (PACKET_TOO_LARGE, PAYLOAD_INVALID):
            raise Unfit(str(verdict))
        if verdict.is_failure:
            raise Refused(str(verdict))

    def subscribe(self, topic: str, qos: int, wants_retained: bool) -> int:
        """Returns the QoS that the broker grants."""
        if "+" in topic and not self.limit("WildcardSubscriptionAvailable", 1):
            raise Refused("it allows no wildcards")
        handling = SubscribeOptions.RETAIN_DO_NOT_SEND
        if wants_retained:
            handling = SubscribeOptions.RETAIN_SEND_ON_SUBSCRIBE
        self.verdict = None
        self.client.subscribe(
            topic, options=SubscribeOptions(qos, retainHandling=handling)
        )
        verdict = self.await_verdict()
        if verdict.is_failure:
            raise Refused(str(verdict))
        return int(verdict.value)

    def await_verdict(self) -> ReasonCode:
        end = time.monotonic() + PATIENCE_S
        while self.verdict is None:
            if time.monotonic() > end:
                raise BrokerLost(f"the broker has not answered for {PATIENCE_S} s")
            self.exchange(1, [])
        return self.verdict

    def exchange(self, wait_s: float, others: list[socket.socket]) -> None:
        """Waits for the broker or one of `others`, and lets paho read and write."""
        link: Any = self.client.socket()
        if link is None:
            raise BrokerLost(f"lost the broker: {self.cause}")
        # TLS may hold bytes that select does not see.
        if isinstance(link, ssl.SSLSocket) and link.pending():
            wait_s = 0
        writers = [link] if self.client.want_write() else []
        select.select([link, *others], writers, [], wait_s)
        steps: list[Callable[[], object]] = [
            self.client.loop_read,
            self.client.loop_write,
            self.client.loop_misc,
        ]
        try:
            for step in steps:
                step()
        except Exception as why:
            # paho raises whatever it meets in a packet that it cannot parse.
            raise BrokerLost(f"cannot read the broker's answer: {why!r}") from why

    def on_connect(
        self, _client: Any, _data: Any, flags: Any, reason: ReasonCode, limits: Any
    ) -> None:
        self.verdict = reason
        self.limits = limits
        self.resumes_session = flags.session_present

    def on_publish(
        self, _client: Any, _data: Any, _id: int, reason: ReasonCode, _extras: Any
    ) -> None:
        self.verdict = reason

    def on_subscribe(
        self, _client: Any, _data: Any, _id: int, reasons: Any, _extras: Any
    ) -> None:
        self.verdict = reasons[0]

    def on_log(self, _client: Any, _data: Any, level: int, text: str) -> None:
        # Errors of the socket and of TLS reach no other callback.
        if level == mqtt.MQTT_LOG_ERR:
            self.cause = text

    def on_disconnect(
        self, client: Any, _data: Any, flags: Any, reason: ReasonCode, _extras: Any
    ) -> None:
        if flags.is_disconnect_packet_from_server:
            # paho 2.1 skips the reason of a DISCONNECT that has no properties.
            if packet := client._in_packet["packet"]:
                reason = ReasonCode(PacketTypes.DISCONNECT, identifier=packet[0])
            self.cause = f"it says: {reason}"
        elif reason == "Keep alive timeout":
            self.cause = "it has stopped answering"
        elif self.cause is None:
            self.cause = "it has closed the connection"
