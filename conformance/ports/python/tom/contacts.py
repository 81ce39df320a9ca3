"""Identities dealt with (chapter "Memory": Contacts)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from . import tuning

if TYPE_CHECKING:
    from .node import Node


class Contacts:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._used: dict[bytes, int] = {}
        self._sent_to: set[bytes] = set()  # by the application: no strangers
        self.restored: set[bytes] = set()  # those with a session from before a restart

    def __contains__(self, pk: bytes) -> bool:
        return pk in self._used

    def sends_to(self, pk: bytes) -> None:
        self._sent_to.add(pk)

    def is_friend(self, pk: bytes) -> bool:
        return pk in self._sent_to

    def is_chosen(self, pk: bytes) -> bool:
        """Whether a relay earns by its messages (ACC-4)."""
        return pk in self._sent_to or pk in self.restored

    def know(self, pk: bytes, own: bool = False) -> bool:
        """False where there is no room. A stranger unused for longest goes; for a message of this node's own anybody
        with nothing under way. Those with open messages stay."""
        if pk not in self._used and len(self._used) >= self._node.config.room("contacts"):
            strangers = len(self._used) - len(self._sent_to)
            few_strangers = strangers < len(self._used) * tuning.STRANGER_SHARE  # FLW-35
            idle = [other for other in self._used if not self._busy(other, own or few_strangers)]
            if not idle:
                return False
            gone = min(idle, key=lambda other: self._used[other])
            del self._used[gone]
            self._sent_to.discard(gone)
            self._node.prekeys.forget(gone)
            self._node.renewals.forget(gone)
            for session in self._node.sessions.of(gone):
                self._node.sessions.drop(session)
        is_new = pk not in self._used
        self._used[pk] = self._node.now
        if is_new:
            self._node.prekeys.met(pk)
        return True

    def _busy(self, pk: bytes, own: bool) -> bool:
        node = self._node
        return (
            any(m.to == pk for m in node.outbox.messages.values())
            or any(w.sender == pk for w in node.inbox.waiting.values())
            or (not own and pk in self._sent_to)
        )
