"""What a node says of itself, when it signs it anew, and how it comes to serve (chapter "The open network")."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from . import overlay
from .beat import EPOCH, MAX_ADDRESSES, MAX_RELAYS, Beat, parse_beat, sign_beat
from .beats import place
from .conventions import MS
from .neighbour import FIRST
from .reader import Contact

if TYPE_CHECKING:
    from .company import Company
    from .node import Node

SETTLE = 1_000  # OVL-4
HALF = EPOCH // 2
SERVES = 2 * EPOCH * MS  # OVL-12
FEEL_FIRST, FEEL_LAST = 1_000, 600_000
PUBLISH_FIRST, PUBLISH_AGAIN = 5_000, 30_000  # OVL-21
RELAYS_STAY = EPOCH * MS * 3 // 4


class OwnBeat:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self.raw = b""  # none before somebody greeted
        self._said: Beat | None = None
        self._named: tuple[Contact, ...] = ()  # its relays
        self._named_at = 0
        self._reached: int | None = None
        self._published: int | None = None
        self._felt = 0
        self._stepped = False  # its time did, since the last beat

    def time_stepped(self) -> None:
        self._stepped = True
        self.changed()

    def changed(self) -> None:
        """What it says may have."""
        self._company.chores.soon(self.sign, SETTLE)

    def sign(self) -> None:
        """OVL-4; the same again only when it grows old."""
        unix, chores = self._node.unix, self._company.chores
        if unix is None:
            chores.soon(self.sign, HALF * MS)
            return
        self._node.prekeys.renew(unix)
        beat = self._now_said()
        old = None if not self.raw else parse_beat(self.raw).time
        news = beat != self._said
        if old is not None and not self._stepped and (old >= unix or (not news and unix < old + HALF)):
            chores.soon(self.sign, MS * max(1, (old + HALF - unix) if not news else 1))
            return
        moved = self._said is not None and self._said.addresses != beat.addresses
        self._stepped = False
        self.raw, self._said = sign_beat(self._node.me, replace(beat, time=unix)), beat
        chores.soon(self.sign, HALF * MS)
        for k in self._company.near() if moved else ():
            self._company.hearsay.tell(k, True)
        if news:
            least = PUBLISH_FIRST if self._published is None else self._published + PUBLISH_AGAIN - self._node.now
            chores.soon(self.publish, max(least, SETTLE))

    def _now_said(self) -> Beat:
        """All but its time."""
        node, service = self._node, self._company.rules.service
        serves = service > 0 and self._is_reached()
        addresses = node.meeting.own_candidates()
        named, observed = addresses[: len(node.meeting.named)], addresses[len(node.meeting.named) :]
        if node.punches is not None and observed:
            named = named[: MAX_ADDRESSES - 1]  # NAT-30
        addresses = (named + observed)[:MAX_ADDRESSES]
        relays = None if serves else self._relays() or None
        return Beat(node.me.pk, 0, service, serves, addresses, prekey=node.prekeys.told(), relays=relays)

    def _relays(self) -> tuple[Contact, ...]:
        """Neighbours that hand on to this node and can be dialled, the nearest first; two that are left stay (OVL-21)."""
        now, near = self._node.now, [k for k in self._company.near() if k.forwards]
        left = tuple(it for it in self._named if any(k.pk == it.pk for k in near))
        if len(left) >= 2 and now - self._named_at < RELAYS_STAY:
            return left
        near.sort(key=lambda k: (k.round_trip is None, k.round_trip, k.order))
        beats = self._company.beats.known
        serving = [beats[k.handle].beat for k in near if k.handle in beats and beats[k.handle].beat.serves]
        self._named = tuple(Contact(beat.pk, place(beat.addresses)) for beat in serving[: MAX_RELAYS])
        self._named_at = now
        return self._named

    def publish(self) -> None:
        """OVL-21."""
        self._company.chores.soon(self.publish, EPOCH * MS)
        if self.raw:
            self._published = self._node.now
            self._company.searches.publish()

    # Serving

    def reached(self) -> None:
        """A stranger dialled it."""
        self._reached = self._node.now
        self.changed()

    def _is_reached(self) -> bool:
        """Of late (OVL-12)."""
        return self._reached is not None and self._node.now < self._reached + SERVES

    def feel(self) -> None:
        """Until a stranger dials it, it asks for that: six times within a minute, then ever more seldom (OVL-12)."""
        near, chores = self._company.near(), self._company.chores
        if self._company.rules.service == 0 or not near:
            return
        if self._reached is not None and self._is_reached():
            self._felt = 0
            chores.soon(self.feel, self._reached + SERVES - self._node.now)
            return
        if self._reached is not None:  # it serves no longer, and says so
            self._reached = None
            self.changed()
        chores.soon(self.feel, min(FEEL_FIRST << min(self._felt, 20), FEEL_LAST))
        if self.raw:
            self._felt += 1
            self._node.put(self._company.any_of(near), FIRST, overlay.Meet(bytes(8), self.raw))
