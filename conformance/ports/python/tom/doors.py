"""Open ports, blocked keys, and the shares of a port (chapter "Ports": Who may, Admission)."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from . import tuning
from .above.names import port_of
from .above.strict import require
from .drops import Drop, Reason
from .identity import handle_of
from .memory import BLOCK_ROOM, blocks_of, remember
from .message import Message

if TYPE_CHECKING:
    from .node import Node

PORTS = 64
LISTED = 1_024
BLOCKED = 4_096
QUIET = 4_096
RECORD = b"doors"


def application_port(name: str) -> bytes:
    require(not name.startswith("tom."), "names that begin with tom. belong to the protocol")
    return port_of(name)


@dataclass(frozen=True)
class Door:
    name: str
    allow: tuple[bytes, ...] = ()
    public: bool = False
    require_hybrid: bool = False

    def __post_init__(self) -> None:
        require(len(self.allow) <= LISTED, "too many addresses")

    def lets_in(self, pk: bytes) -> bool:
        """PRT-12."""
        return self.public or pk in self.allow


class Doors:
    def __init__(self, node: Node) -> None:
        self._node = node
        self.ports: dict[bytes | None, Door] = {}  # by number; port 0, which is None, never has an entry
        self.blocked: set[bytes] = set()
        self._quiet: dict[bytes, None] = {}  # by handle

    def open(self, door: Door) -> None:
        number = application_port(door.name)
        require(number in self.ports or len(self.ports) < PORTS, "too many ports")
        require(self.ports.get(number, door).name == door.name, "another port has that number")
        require(self._node.hybrid is not None or not door.require_hybrid, "this node is classical")
        self.ports[number] = door
        self._save()

    def close(self, name: str) -> None:
        require(application_port(name) in self.ports, "no such port is open")
        del self.ports[port_of(name)]
        self._save()

    def block(self, pk: bytes) -> None:
        require(pk in self.blocked or len(self.blocked) < BLOCKED, "too many blocks")
        self.blocked.add(pk)
        self._save()

    def unblock(self, pk: bytes) -> None:
        self.blocked.discard(pk)
        self._save()

    # PRT-4

    def set_quiet(self, pk: bytes, is_quiet: bool) -> None:
        if is_quiet:
            remember(self._quiet, handle_of(pk), None, QUIET)
        else:
            self._quiet.pop(handle_of(pk), None)

    def is_quiet(self, handle: bytes) -> bool:
        return handle in self._quiet

    # Shares

    def check_inbox(self, door: Door, pk: bytes) -> None:
        """PRT-7."""
        node = self._node
        unread = [it for it in node.inbox.waiting.values() if it.port == door.name]
        own = [it for it in unread if it.sender == pk]
        entries = max(int(node.config.room("inbox") * tuning.PORT_INBOX_SHARE.entries), 1)
        for messages, quarters in ((unread, 4 if node.contacts.is_friend(pk) else 3), (own, 2)):
            blocks = sum(blocks_of(it.body) for it in messages)
            if 4 * len(messages) >= quarters * entries or 4 * blocks >= quarters * BLOCK_ROOM * tuning.PORT_INBOX_SHARE.size:
                raise Drop(Reason.INBOX_FULL)

    def check_outbox(self, message: Message) -> None:
        """PRT-8."""
        sizes = [it.blocks for it in self._node.outbox.to_peer(message.to) if it.port == message.port]
        has_entry = len(sizes) < max(int(self._node.config.room("outbox") * tuning.PORT_OUTBOX_SHARE.entries), 1)
        has_blocks = sum(sizes) + message.blocks <= BLOCK_ROOM * tuning.PORT_OUTBOX_SHARE.size
        require(has_entry and has_blocks, "the port's share of the outbox is full")

    # Restart

    def _save(self) -> None:
        ports = [[it.name, [pk.hex() for pk in it.allow], it.public, it.require_hybrid] for it in self.ports.values()]
        self._node.records.save_decision(RECORD, {"ports": ports, "blocked": sorted(pk.hex() for pk in self.blocked)})

    def restore(self, record: dict[str, Any]) -> None:
        self.blocked = set(map(bytes.fromhex, record["blocked"]))
        for name, allow, public, require_hybrid in record["ports"]:
            self.ports[port_of(name)] = Door(name, tuple(map(bytes.fromhex, allow)), public, require_hybrid)
