"""The envelopes that wait for guests (chapter "Sleep": Mail)."""

from __future__ import annotations

from collections.abc import Container
from dataclasses import dataclass

from ..envelope import MAX_HOP
from .wire import Routed

ROOM = (768, 112 * 1_024)  # envelopes, and bytes (SLP-9)
ROOM_OF_OTHERS = (ROOM[0] * 3 // 4, ROOM[1] * 3 // 4)
SHARE = (8, 3_584)  # for one guest: of the own node, and of all others together
HANDOVERS = 4


@dataclass
class Mail:
    item: Routed
    sender: bytes | None = None  # none if it came from the node
    over_channel: bool = False  # the node sent it over the channel's link, not the guest's
    copies: int = 0
    handovers: int = 0

    @property
    def own(self) -> bool:
        return self.sender is None and self.item.hop == MAX_HOP

    @property
    def spent(self) -> bool:
        return self.handovers >= (1 if self.item.commit is None else HANDOVERS)


def _fits(mails: list[Mail], room: tuple[int, int]) -> bool:
    return len(mails) <= room[0] and sum(len(it.item.raw) for it in mails) <= room[1]


class Mailbox:
    def __init__(self) -> None:
        self.all: dict[bytes, Mail] = {}  # by `ref`, the oldest first

    def keep(self, mail: Mail) -> Mail | None:
        """The entry of this envelope, which a retry does not renew, or none if there is no room."""
        known = self.all.get(mail.item.ref)
        if known is not None:
            if known.sender is not None and mail.sender is not None:
                known.sender = mail.sender  # RAD-27
            return known
        after = [*self.all.values(), mail]
        share = [it for it in after if it.own == mail.own and it.item.dst == mail.item.dst]
        if not (_fits(after, ROOM) and _fits([it for it in after if not it.own], ROOM_OF_OTHERS) and _fits(share, SHARE)):
            return None
        self.all[mail.item.ref] = mail
        return mail

    def next_for(self, handle: bytes) -> Mail | None:
        """SLP-10."""
        waiting = (it for it in self.all.values() if it.item.dst == handle)
        return min(waiting, key=lambda it: (not it.own, it.handovers), default=None)

    def sweep(self, unix: int, guests: Container[bytes | None]) -> None:
        self.all = {ref: it for ref, it in self.all.items() if (it.item.expiry or 0) > unix and it.item.dst in guests}
