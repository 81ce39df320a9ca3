"""Probes, scores and silent links (chapter "The ring": Relays that drop)."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from .. import content, handshake, link, tuning
from ..chores import Embargo
from ..conventions import HOUR, same_secret
from ..drops import Drop, Reason
from ..envelope import NORMAL
from ..memory import remember
from ..neighbour import ENVELOPES, FIRST, MINUTE, Link, smoothed

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

SUSPECT, FAILED = 2, 4  # lost probes in a row (RNG-28, RNG-29)
COUNTED, PERCENT = 6, 60  # RNG-30
HISTORY = 16  # copies in a score
PING_EVERY, SLOW = 1_000, 500  # RNG-31
MOST = 256


@dataclass
class Record:
    """What is known of a relay. It outlasts the link."""

    lost: int = 0
    passed: bool = False
    suspect: bool = False
    has_failed: bool = False  # and has not passed since
    score: tuple[bool, ...] = ()  # whether each counted copy was proven
    lost_from: int | None = None  # the in-link of the last loss


@dataclass
class Probe:
    """The probing of one neighbour."""

    due: int = 0
    sealed: handshake.Sealed | None = None  # in flight
    sent: int | None = None  # until TAKEN
    pause: int = tuning.RELAY_PROBE_WAIT  # while no recipient is known


class Trust:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self.failed = Embargo(node)
        self._records: dict[bytes, Record] = {}  # by key
        self._copies: dict[bytes, dict[int, bytes]] = {}  # by ref and attempt: the next hop's key

    def is_suspect(self, k: Link) -> bool:
        return (k.pk in self._records and self._records[k.pk].suspect) or self._company.orders.is_suspect(k)

    def established(self) -> list[Link]:
        """The neighbours that audits prefer (MRT-1, MRT-2)."""
        company = self._company
        members = [k for k in company.near() if company.view(k).position]
        return [k for k in members if not company.ledger.payer(k).probation and not self.is_suspect(k)]

    def has_passed(self, k: Link) -> bool:
        return self._company.members.small or (k.pk in self._records and self._records[k.pk].passed)

    def _record(self, pk: bytes) -> Record:
        remember(self._records, pk, self._records.get(pk, Record()), MOST)
        return self._records[pk]

    def _fail(self, pk: bytes, time: int) -> None:
        self._records[pk] = Record(suspect=True, has_failed=True)
        self.failed.add(pk, time)
        self._company.changed()

    # Probes

    def review(self) -> None:
        """RNG-27 to RNG-29."""
        company, now = self._company, self._node.now
        for k in company.near():
            probe, position = company.bonds[k.number].probe, company.view(k).position
            if probe.sealed is not None and probe.due <= now:
                probe.sealed = None
                self._lost(k)
            if position and company.routes(k) and not company.members.small and k.pk not in self.failed:
                if probe.due <= now:
                    self._probe(k, probe, position)
                company.chores.soon(self.review, probe.due - now)

    def probe_all(self) -> None:
        """Brings the hourly probes forward, spread over the next minute (ACC-19)."""
        for bond in self._company.bonds.values():
            bond.probe.due = min(bond.probe.due, self._node.now + tuning.RELAY_PROBE_WAIT + self._company.jitter(MINUTE))

    def _lost(self, k: Link) -> None:
        record = self._record(k.pk)
        record.lost += 1
        if record.lost >= FAILED:
            self._fail(k.pk, HOUR if record.has_failed else MINUTE)
            self._company.validator.probed(k, passed=False)
        elif record.lost >= SUSPECT:
            record.passed, record.suspect = False, True
            self._company.changed()

    def _probe(self, k: Link, probe: Probe, position: int) -> None:
        node, company = self._node, self._company
        listed = company.view(k).positions
        keys = [pk for pk, it in company.members.known.items() if it.position in listed and pk != k.pk]
        if not keys or node.unix is None:
            company.requests.near(position, k)
            probe.due, probe.pause = node.now + probe.pause, min(2 * probe.pause, HOUR)
            return
        payload = content.SealPayload(node.me.sign_bit, None, node.config.traits, bytes([content.PAD | content.ASKS_ACK]))
        to, expiry = company.any_of(keys), node.unix + node.config.skew + 60
        probe.sealed = handshake.seal(node.me, to, node.entropy.secret(), payload, expiry=expiry, class_=NORMAL, hedged=True)
        probe.sent, probe.due = node.now, node.now + max(tuning.RELAY_PROBE_WAIT, 4 * (k.round_trip or 0))
        node.put(k, ENVELOPES, link.EnvelopeFrame(probe.sealed.env.raw))
        company.silence.expect(k)

    def on_receipt(self, k: Link, ref: bytes) -> bool:
        """Whether a TAKEN or PASSED is for a probe. The first one measures the link's round trip."""
        probe = self._company.bonds[k.number].probe
        if probe.sealed is None or probe.sealed.env.ref != ref:
            return False
        if probe.sent is not None:
            k.round_trip, probe.sent = smoothed(k.round_trip, self._node.now - probe.sent), None
            self._company.members.measured(self._company.view(k).locator, k.round_trip)
        return True

    def on_proof(self, ref: bytes, secret: bytes) -> bool:
        """Whether it proves a probe. It may come over any link (DLV-21)."""
        for number, bond in self._company.bonds.items():
            sealed = bond.probe.sealed
            if sealed is not None and sealed.env.ref == ref:
                if not same_secret(secret, sealed.ack_secret):
                    raise Drop(Reason.BAD_PROOF)
                bond.probe = Probe(self._node.now + tuning.RELAY_PROBE_INTERVAL)
                record = self._record(self._node.links[number].pk)
                record.lost, record.passed, record.suspect, record.has_failed = 0, True, False, False
                self._company.validator.probed(self._node.links[number], passed=True)
                self._company.changed(urgent=False)
                return True
        return False

    # Scores (RNG-30)

    def copy_left(self, k: Link, ref: bytes, attempt: int) -> None:
        remember(self._copies, ref, self._copies.get(ref, {}) | {attempt: k.pk}, MOST)

    def copy_proven(self, k: Link, ref: bytes, in_link: int | None = None) -> None:
        copies = self._copies.pop(ref, {})
        if k.pk not in copies.values() or max(copies) > 2:
            return
        proven = max(attempt for attempt, pk in copies.items() if pk == k.pk)
        for pk in dict.fromkeys(pk for attempt, pk in copies.items() if attempt <= proven):
            record = self._record(pk)
            if pk != k.pk:
                if in_link is not None and in_link == record.lost_from:
                    continue
                record.lost_from = in_link
            score = record.score = (*record.score, pk == k.pk)[-HISTORY:]
            if len(score) >= COUNTED and 100 * sum(score) < PERCENT * len(score) and not self._company.members.small:
                self._fail(pk, HOUR)


class Silence:
    """RNG-31."""

    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._owing: dict[int, tuple[int, int]] = {}  # by link: since when, and when the next PING leaves

    def expect(self, k: Link) -> None:
        if self._company.routes(k) and (k.round_trip or 0) < SLOW:
            self._owing.setdefault(k.number, (self._node.now, self._node.now + tuning.SILENCE_TIME))

    def end(self, k: Link) -> None:
        self._owing.pop(k.number, None)

    def is_silent(self, k: Link) -> bool:
        return k.number in self._owing and self._node.now - self._owing[k.number][0] >= tuning.SILENCE_TIME

    def deadline(self) -> int | None:
        return min((due for _, due in self._owing.values()), default=None)

    def run(self) -> None:
        node = self._node
        for number, (since, due) in list(self._owing.items()):
            k = node.links[number]
            if k.blocked:
                self.end(k)
            elif due <= node.now and due - since >= tuning.DEAD_LINK_TIME:
                node.close(k)
            elif due <= node.now:
                self._owing[number] = since, node.now + PING_EVERY
                node.put(k, FIRST, link.Ping(node.now % (1 << 32), False))
