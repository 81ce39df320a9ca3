"""One link with long frames: which datagram goes which way, HELLOs and CLOSED (NLK-43, NLK-44, NLK-48)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from ... import link as frames
from ...drops import Drop
from ...link import MIN_FRAME, Hello
from . import wire
from .greeting import Greeting
from .receiver import Receiver
from .sender import Sender

OPEN, OFFERS = 1, 128  # bits of HELLO's features


class Link:
    """`packet` is the longest datagram that one packet holds. `drain` gives the datagrams for the peer."""

    def __init__(self, packet: int) -> None:
        self._packet = packet
        self._out: list[bytes] = []
        self._peer_offers: bool | None = None  # as its first HELLO says
        self._receiver = Receiver()
        self.sender = Sender(packet, self._out.append)
        self.greeting = Greeting(self._out.append)
        self.down = False  # the peer has closed it

    def send(self, now: int, datagram: bytes) -> bool:
        """False if the link does not accept it."""
        datagram = _edit_hellos(datagram, lambda hello: replace(hello, features=hello.features | OFFERS))
        if _greets_closed(datagram):
            self.greeting.sent(now, datagram)
        if len(datagram) > self._packet and self._peer_offers:
            return self.sender.send(now, datagram)
        if len(datagram) > max(self._packet, MIN_FRAME):
            return False
        self._out.append(datagram)  # a node may send 1,255 bytes whatever HELLO says (LNK-9, LNK-11): the packet grows
        return True

    def receive(self, now: int, datagram: bytes) -> bytes:
        """The datagram for the node, or no bytes."""
        if datagram.startswith(wire.OWN):
            datagram = self._on_own(now, datagram)
        return b"" if datagram.startswith(wire.OWN) else _edit_hellos(datagram, lambda hello: self._on_hello(now, hello))

    def close(self) -> None:
        if self._peer_offers is not False:
            self._out.append(wire.Closed().encode())

    def drain(self) -> list[bytes]:
        out = self._out.copy()
        self._out.clear()
        return out

    def _on_own(self, now: int, datagram: bytes) -> bytes:
        """The datagram that this one completes, or no bytes."""
        it = wire.parse(datagram)
        if isinstance(it, wire.Fragment):
            answer, joined = self._receiver.take(it)
            if answer is not None:
                self._out.append(answer.encode())
            return joined
        if isinstance(it, wire.Missing):
            self.sender.on_missing(now, it)
        elif isinstance(it, wire.Closed):
            self.down = True
        return b""

    def _on_hello(self, now: int, hello: Hello) -> Hello:
        self.greeting.heard(now)
        if self._peer_offers is None:
            self._peer_offers = bool(hello.features & OFFERS)
        max_frame = hello.max_frame if self._peer_offers else min(hello.max_frame, self._packet)
        return replace(hello, max_frame=max_frame, features=hello.features & ~OFFERS)


def _edit_hellos(datagram: bytes, edit: Callable[[Hello], Hello]) -> bytes:
    """All else stays as it is, also a HELLO that cannot be read: the node has to see it and drop it."""
    edited, at = bytearray(), 0
    for item in frames.split(datagram):
        if isinstance(item, Drop):
            break
        ftype, body = item
        end = at + 3 + len(body)
        hello = _hello(body) if ftype == frames.HELLO else None
        edited += datagram[at:end] if hello is None else frames.encode(edit(hello))
        at = end
    return bytes(edited) + datagram[at:]


def _greets_closed(datagram: bytes) -> bool:
    """Whether it starts with the HELLO of a node outside the open network."""
    first = next(iter(frames.split(datagram)), None)
    if not isinstance(first, tuple) or first[0] != frames.HELLO:
        return False
    hello = _hello(first[1])
    return hello is not None and not hello.features & OPEN


def _hello(body: bytes) -> Hello | None:
    try:
        hello = frames.parse(frames.HELLO, body)
    except Drop:
        return None
    assert isinstance(hello, Hello)
    return hello
