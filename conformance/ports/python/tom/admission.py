"""What is decided about an authentic content before it leaves a trace (chapter "Ports": Admission)."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, NoReturn

from . import content
from .above import ports
from .content import Content
from .drops import Drop, Reason
from .hybrid import pads
from .identity import handle_of
from .neighbour import Link

if TYPE_CHECKING:
    from .node import Node


@dataclass(frozen=True)
class Arrival:
    """An envelope that has authenticated."""

    link: Link
    ref: bytes
    sender: bytes
    plain: bytes
    hybrid: bool
    in_session: bool
    fills_gap: bool = False  # its counter is below the highest (FLW-4)

    @property
    def is_marked(self) -> bool:
        """HYB-26."""
        return self.hybrid and bool(self.plain) and bool(self.plain[0] & content.MARK)


class Admission:
    def __init__(self, node: Node) -> None:
        self._node = node

    def parse(self, arrival: Arrival) -> Content:
        plain = arrival.plain
        if arrival.is_marked:
            plain = bytes([plain[0] & ~content.MARK]) + plain[1:]
        if not plain or plain[0] & content.TYPE != ports.PORT:
            return content.parse(plain)
        parsed = ports.parse(plain)
        return replace(ports.content_of(parsed.flags, parsed.port, parsed.bytes), asks_ack=parsed.asks_ack, orig=parsed.orig)

    def _usable(self, arrival: Arrival) -> Content | None:
        try:
            return self.parse(arrival)
        except Drop:
            return None  # it is dropped later, when it has left its trace (CNT-3)

    def _shut_out(self, link: Link, ref: bytes) -> NoReturn:
        """PRT-6."""
        self._node.receipt(link, ref)
        raise Drop(Reason.UNKNOWN_CONTENT)

    def check_sender(self, link: Link, ref: bytes, sender: bytes) -> None:
        """PRT-14."""
        if self._node.blocks(sender):
            self._shut_out(link, ref)

    def is_of_exchange(self, arrival: Arrival) -> bool:
        it = self._usable(arrival)
        return self._node.hybrid is not None and it is not None and it.type == content.PAD and pads.is_of_exchange(it.body)

    def check(self, arrival: Arrival) -> None:
        node = self._node
        it = self._usable(arrival)
        if it is None:
            return
        if it.type == content.PAD and node.hybrid is not None and not arrival.in_session:
            node.hybrid.admit_pad(arrival.sender, it.body)
        if it.type not in (content.BYTES, ports.PORT):
            return
        if not self._is_open(arrival, it):
            self._shut_out(arrival.link, arrival.ref)
        if ports.number_of(it) not in ports.OF_THE_NODE:
            self._check_room(arrival, it)
        if ports.flags_of(it) & ports.QUIET:
            node.doors.set_quiet(arrival.sender, True)

    def _is_open(self, arrival: Arrival, it: Content) -> bool:
        node = self._node
        number, flags = ports.number_of(it), ports.flags_of(it)
        if flags & ports.SESSION and not arrival.in_session:
            return False  # PRT-5
        if bool(flags & ports.LIVE) != (number == ports.STREAMS):
            return False  # PRT-6
        if number in (None, ports.STREAMS):
            return True
        if number == ports.REVOCATIONS:
            return node.services.rights.revocation(arrival.sender, ports.bytes_of(it)) is not None
        door = node.door(number)
        return door is not None and door.lets_in(arrival.sender)

    def _check_room(self, arrival: Arrival, it: Content) -> None:
        node = self._node
        key = (handle_of(arrival.sender), node.inbox.id_of(arrival, it))
        if key in node.inbox.waiting or node.inbox.delivered.message(key):
            return  # a duplicate takes none
        door = node.door(ports.number_of(it))
        if door is not None:
            node.doors.check_inbox(door, arrival.sender)
        node.flow.shares.check_inbox(arrival.sender, it.body, door is not None, arrival.fills_gap)

    def check_protection(self, arrival: Arrival, it: Content) -> None:
        """HYB-20."""
        hybrid = self._node.hybrid
        if hybrid is not None and not arrival.hybrid and self._node.requires_hybrid(ports.number_of(it)):
            hybrid.ask_for_lost_key(arrival.sender, is_own=False)
            raise Drop(Reason.UNKNOWN_CONTENT)
