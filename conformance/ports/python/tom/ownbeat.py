"""What a node says of itself, when it signs it anew, and how it comes to serve (chapter "The open network")."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from . import overlay
from .beat import EPOCH, EPOCH_MS, MAX_ADDRESSES, Beat, parse_beat, sign_beat
from .beats import place
from .candidates import Candidate
from .conventions import HOUR, MS
from .neighbour import FIRST, Link
from .reader import Contact
from .ring.members import PHONE, SERVER

if TYPE_CHECKING:
    from .company import Company
    from .node import Node

SETTLE = 1_000  # OVL-4
HALF = EPOCH // 2
SERVES = 2 * EPOCH_MS  # OVL-12
MEET_WAITS = 1_000, 3_000, 12_000, 45_000  # OVL-34
FEW = 32  # members (OVL-34)
RELAYS = 2  # OVL-41
PUBLISH_FIRST, PUBLISH_AGAIN = 5_000, 30_000  # OVL-39


class OwnBeat:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self.raw = b""  # none before somebody greeted
        self._said: Beat | None = None
        self._strangers: set[Link] = set()  # links that strangers dialled at the present addresses
        self._reached: int | None = None  # when the last of them went down
        self._quiet_until = 0  # OVL-39
        self._signed = self._meets = 0
        self._stepped = False  # its time did, since the last beat

    def greeted(self, k: Link) -> None:
        if not self.raw:
            self.sign()
        if self.raw and self._company.routes(k):
            self._node.put(k, FIRST, overlay.Keep(self.raw))  # OVL-21
        if self._meet not in self._company.chores:
            self._company.chores.soon(self._meet, MEET_WAITS[0])

    def time_stepped(self) -> None:
        self._stepped = True
        self.changed()

    def changed(self, urgent: bool = True) -> None:
        """What it says may have."""
        self._company.chores.soon(self.sign, SETTLE)
        self._company.changed(urgent)

    def sign(self) -> None:
        """OVL-4; the same again only when it grows old."""
        unix, chores = self._node.unix, self._company.chores
        if unix is None:
            chores.soon(self.sign, HALF * MS)
            return
        self._node.prekeys.renew(unix)
        if lasts := self._evidence_lasts(SERVES):
            chores.soon(self.changed, lasts)
        beat = self._now_said()
        old = None if not self.raw else parse_beat(self.raw).time
        news = beat != self._said
        if old is not None and not self._stepped and (old >= unix or (not news and unix < old + HALF)):
            chores.soon(self.sign, MS if news else max(MS, self._signed + HALF * MS - self._node.now))
            return
        moved = self._said is not None and self._said.addresses != beat.addresses
        self._stepped, self._signed = False, self._node.now
        self.raw, self._said = sign_beat(self._node.me, replace(beat, time=unix)), beat
        chores.soon(self.sign, HALF * MS)
        if moved:
            self._moved()
        if old is None:
            self._quiet_until = self._node.now + PUBLISH_FIRST
        if news:
            self._publish()
            self._company.changed()

    def addresses(self) -> tuple[Candidate, ...]:
        node = self._node
        addresses = node.meeting.own_candidates()
        named, observed = addresses[: len(node.meeting.named)], addresses[len(node.meeting.named) :]
        if node.punches is not None and observed:
            named = named[: MAX_ADDRESSES - 1]  # NAT-30
        return (named + observed)[:MAX_ADDRESSES]

    def _now_said(self) -> Beat:
        """All but its time."""
        node, service, serves = self._node, self._company.rules.service, self.serves()
        relays = None if serves else self._relays() or None
        return Beat(node.me.pk, 0, service, serves, self.addresses(), None, node.prekeys.told(), relays, routes=True)

    def _relays(self) -> tuple[Contact, ...]:
        """OVL-41."""
        standing, known = self._company.standing, self._company.beats.known
        homes = [known[k.handle].beat for k in standing.linked(standing.homes) if k.handle in known]
        homes.sort(key=lambda it: it.service != SERVER)
        return tuple(Contact(it.pk, place(it.addresses)) for it in homes if it.serves and it.addresses)[:RELAYS]

    def _publish(self) -> None:
        """OVL-21."""
        for k in self._company.near():
            self._node.put(k, FIRST, overlay.Keep(self.raw))
        self._company.chores.soon(self._publish, EPOCH_MS)
        self._company.chores.soon(self._send_along, max(0, self._quiet_until - self._node.now))

    def _send_along(self) -> None:
        self._quiet_until = self._node.now + PUBLISH_AGAIN
        self._company.requests.send(self._node.me.handle, overlay.Keep(self.raw))

    # Serving

    def reached(self, k: Link) -> None:
        """A stranger dialled it."""
        self._strangers.add(k)
        self.changed()

    def link_down(self, k: Link) -> None:
        if k in self._strangers:
            self._strangers.remove(k)
            self._reached = self._node.now

    def _moved(self) -> None:
        for k in list(self._strangers):
            self.link_down(k)
        self._meets = 0
        self._company.chores.soon(self._meet, MEET_WAITS[0])

    def _evidence_lasts(self, life: int) -> int:
        """How much longer the evidence of OVL-12 is younger than `life`."""
        if self._strangers:
            return life
        return 0 if self._reached is None else max(0, self._reached + life - self._node.now)

    def serves(self) -> bool:
        return self._company.rules.service > 0 and self._evidence_lasts(SERVES) > 0

    def _meet(self) -> None:
        """OVL-34."""
        company = self._company
        links = company.near() or [k for k in self._node.links.values() if company.bonds[k.number].part]
        if company.rules.service == 0 or not links:
            return
        if wait := self._evidence_lasts(EPOCH_MS):
            self._meets = 0
        else:
            self._meets += 1
            is_needed = company.members.size < FEW and (company.rules.service != PHONE or company.members.small)
            later = EPOCH_MS if is_needed else HOUR
            wait = MEET_WAITS[self._meets] if self._meets < len(MEET_WAITS) else later
            if self.raw:
                self._node.put(company.any_of(links), FIRST, overlay.Meet(bytes(8), self.raw))
        company.chores.soon(self._meet, wait)
