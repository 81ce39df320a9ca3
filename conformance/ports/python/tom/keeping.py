"""Envelopes that a node keeps for others (chapter "Custody": Keeping it)."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field, replace
from fractions import Fraction
from typing import TYPE_CHECKING

from . import custody, link, tuning
from .accounts.ledger import BLOCK_WEIGHT, Payer
from .conventions import LIFE, LIFE_MS, same_secret
from .custody import NOT_HERE, Check, Store, Stored
from .drops import Drop, Reason
from .envelope import MAX_HOP, NO_KEY, Envelope, NackBody, SealBody, commit_of, encode, parse, with_path
from .memory import remember
from .neighbour import FIRST, Link, Outgoing, queue_of
from .ring.requests import Answer
from .rounds import Rounds
from .routing import Query

if TYPE_CHECKING:
    from .company import Company
    from .node import Node

SHORT = 1_200  # CUS-16
OWN = b"own"  # the giver of this node's letters
UNREADABLE, UNREADABLE_PER_RECIPIENT = 1_024, 64  # LET-5


@dataclass
class Kept:
    env: Envelope
    giver: bytes  # a random alias of its payer (ACC-9)
    at: int
    due: int | None = None  # when it is handed over again
    pause: int = tuning.HAND_OVER_INTERVAL.first
    tries: int = 0
    payer: Payer | None = None  # as it was when it last gave one; unknown after a restart
    holders: set[bytes] = field(default_factory=set)  # the others that its rounds found

    def __post_init__(self) -> None:
        self.place = custody.place_of(self.env.dst, self.env.expiry)


@dataclass
class Proven:
    """What is left of one that its recipient has: enough to tell whoever asks (CUS-8)."""

    place: bytes
    secret: bytes
    expiry: int
    payer: bytes = b""  # who gave the envelope; those that were read back share one name
    is_recall: bool = False  # its sender gave the secret, which then proves nothing (CUS-23)

    def ack(self, ref: bytes) -> link.EnvelopeFrame:
        return link.EnvelopeFrame(encode(Envelope(custody.ack_of(ref, self.secret, self.is_recall), self.expiry)))


class Keeping:
    def __init__(self, node: Node, company: Company, rounds: Rounds, room: int) -> None:
        self._node = node
        self._company = company
        self._leaves: set[Link] = set()
        self._rounds = rounds
        self._room = room
        self.kept: dict[bytes, Kept] = {}  # by ref, the oldest first
        self.proven: dict[bytes, Proven] = {}
        self._looks: dict[bytes, int] = {}  # by place: when its next round runs
        self._unreadable: dict[bytes, tuple[bytes, int]] = {}  # recipient and expiry, by ref

    # Letters (LET-1)

    def has_room_for_own(self) -> bool:
        """CUS-10."""
        return len(self.kept) < self._room and sum(it.giver == OWN for it in self.kept.values()) < self._room // 2

    def hold_own(self, env: Envelope) -> None:
        it = self.kept[env.ref] = Kept(env, OWN, self._node.now, due=self._node.now)
        self._node.records.save_kept(env.ref, it)
        self._looks[it.place] = self._node.now

    def spread_own(self) -> None:
        for it in self.kept.values():
            if it.giver == OWN:
                self._look_within(it.place, 0)

    # What others ask

    def on_request(self, k: Link, frame: Check | Store, routed: Answer | None = None) -> None:
        """`routed` answers a request that came in a ROUTE."""
        refs = self._on_check(k, frame) if isinstance(frame, Check) else self._on_store(k, frame, routed is not None)
        answer: Answer = routed or (lambda it: self._node.put(k, FIRST, it))
        for ref in refs:
            if isinstance(frame, Check) and ref in self._unreadable and ref not in self.proven:
                _, expiry = self._unreadable[ref]
                answer(link.EnvelopeFrame(encode(Envelope(NackBody(ref, NO_KEY, 0), expiry))))  # LET-5
            answer(self._answer(frame.nonce, ref))

    def _on_check(self, k: Link, frame: Check) -> tuple[bytes, ...]:
        for it in (self.kept[ref] for ref in frame.refs if ref in self.kept):
            if k in self._leaves and not self._rounds.is_nearest(it.env.dst):
                self._looks[it.place] = self._node.now + self._again()  # CUS-9
        return frame.refs

    def _on_store(self, k: Link, frame: Store, routed: bool) -> tuple[bytes, ...]:
        env = self.admit(k, frame.envelope)
        self.store(k, env, spreads=routed or not self._company.routes(k))
        return (env.ref,)

    def admit(self, k: Link, raw: bytes) -> Envelope:
        """Checks and charges the envelope of a STORE or CARRY (CUS-2, ACC-3)."""
        parse(raw)  # its path may be faulty like any other's
        env = parse(with_path(raw, 0, 0))
        self._company.ledger.charge(k, len(env.raw))
        return env

    def store(self, k: Link, env: Envelope, spreads: bool) -> bool:
        """Whether it is new and was stored (CUS-6). With `spreads`, a round follows soon at any holder (CUS-9)."""
        payer = self._company.ledger.payer(k)
        if not payer.probation:
            payer = replace(payer, weight=max(payer.weight, BLOCK_WEIGHT))  # CUS-17
        if env.ref in self.kept or env.ref in self.proven or not self._wants(env) or not self._makes_room(payer, env):
            return False
        self._take(env, payer)
        if spreads or self._rounds.asks_leaves(env.dst):
            self._look_within(self.kept[env.ref].place, tuning.ROUND_DELAY.after_envelope)
        return True

    def _answer(self, nonce: int, ref: bytes) -> Stored | link.EnvelopeFrame:
        """The proof that it is here or that its recipient has it, or that it is not here (CUS-6, CUS-8)."""
        known, kept = self.proven.get(ref), self.kept.get(ref)
        if known is not None:
            return known.ack(ref)
        return Stored(nonce, ref, NOT_HERE if kept is None else custody.proof_of(nonce, kept.env.raw))

    def _wants(self, env: Envelope) -> bool:
        """CUS-6."""
        node = self._node
        if not isinstance(env.body, SealBody) or env.commit is None or env.dst == node.me.handle:
            return False
        return node.unix is None or node.unix < env.expiry <= node.unix + LIFE + node.config.skew

    def _makes_room(self, payer: Payer, env: Envelope) -> bool:
        """CUS-10: what an envelope says never counts, but for whom it is."""
        place = custody.place_of(env.dst, env.expiry)
        same = [len(it.env.raw) for it in self.kept.values() if it.place == place]
        if len(same) >= tuning.PLACE_QUOTA.envelopes:
            return False
        is_long = len(env.raw) > SHORT
        used = sum(size for size in same if (size > SHORT) == is_long)
        if used + len(env.raw) > (tuning.PLACE_QUOTA.long_bytes if is_long else tuning.PLACE_QUOTA.short_bytes):
            return False
        return len(self.kept) < self._room or self._evict_for(payer)

    def _given_by(self, payer: Payer) -> list[Kept]:
        return [it for it in self.kept.values() if it.payer and it.payer.name == payer.name]

    def _evict_for(self, payer: Payer) -> bool:
        """CUS-17. The room of this port is a number of entries, with no limit on bytes."""
        shares, own = Counter(it.giver for it in self.kept.values()), self._given_by(payer)

        def load(it: Kept) -> Fraction:
            return Fraction(shares[it.giver], it.payer.weight if it.payer else BLOCK_WEIGHT)

        lost = max((it for it in reversed(self.kept.values()) if it.giver != OWN), key=load, default=None)
        if lost is None or lost in own or load(lost) <= Fraction(len(own) + 1, payer.weight):
            return False
        self._wipe(lost.env.ref)
        return True

    def _take(self, env: Envelope, payer: Payer) -> None:
        earlier = self._given_by(payer)
        for it in earlier:
            it.payer = payer
        alias = earlier[0].giver if earlier else self._company.draw(8)
        self.kept[env.ref] = Kept(env, alias, self._node.now, due=self._node.now, payer=payer)
        self._company.ledger.carried(len(env.raw))
        self._node.records.save_kept(env.ref, self.kept[env.ref])
        self._looks.setdefault(self.kept[env.ref].place, self._node.now + self._again())

    def _again(self) -> int:
        return tuning.ROUND_INTERVAL * 3 // 4 + self._company.below(tuning.ROUND_INTERVAL // 2)

    def restored(self, ref: bytes, it: Kept | Proven) -> None:
        if isinstance(it, Proven):
            self.proven[ref] = it
        else:
            self.kept[ref] = it
            self._looks.setdefault(it.place, self._node.now + self._again())

    # The recipient

    def way_to(self, handle: bytes) -> None:
        """Its link greeted, or a way to it was found (CUS-7)."""
        for it in self.kept.values():
            if it.env.dst == handle:
                it.due, it.pause = self._node.now, tuning.HAND_OVER_INTERVAL.first

    def _hand_over(self, it: Kept) -> None:
        """As it is, under one attempt after the other: relays pass each on once (RTE-4)."""
        k = self._way(it.env)
        if k is None:
            it.due = None
            return
        frame = link.EnvelopeFrame(with_path(it.env.raw, it.tries % 16, MAX_HOP))
        k.put(queue_of(it.env.class_), Outgoing(link.encode(frame), it))
        it.tries += 1
        it.due, it.pause = self._node.now + it.pause, min(2 * it.pause, tuning.HAND_OVER_INTERVAL.longest)

    def _way(self, env: Envelope) -> Link | None:
        """A link to it that greeted or, with wall time, a neighbour that is known to lead there (CUS-11)."""
        node = self._node
        direct = next((k for k in node.links.values() if k.handle == env.dst), None)
        if direct is not None:
            return direct if direct.greeted and direct.carries(len(env.raw), node.config.max_frame) else None
        listed = any(self._company.view(k).names(env.dst) for k in self._company.near())
        if node.unix is None or not (listed or node.routes.leads(env.dst)):
            return None
        chosen = node.routes.choose(Query(env.dst, len(env.raw), 0), may_ask=False)
        return chosen if isinstance(chosen, Link) else None

    def on_proof(self, k: Link, ref: bytes, secret: bytes, is_recall: bool = False) -> bool:
        """Whether it ended the keeping of an envelope (CUS-8)."""
        it = self.kept.get(ref)
        if it is None:
            return False
        env = it.env
        if env.commit is None or not same_secret(env.commit, commit_of(env.expiry, env.dst, secret)):
            raise Drop(Reason.BAD_PROOF)
        self._wipe(ref, forget=False)
        if is_recall or it.tries or self._rounds.is_nearest(env.dst):
            self._rounds.tell(env, custody.ack_of(ref, secret, is_recall), it.holders, is_sender=False)
        if len(self.proven) >= self._node.config.room("proofs"):
            self._evict_proof()
        payer = it.giver if it.payer is None else it.payer.name
        self.proven[ref] = Proven(it.place, secret, env.expiry, payer, is_recall)
        self._node.records.save_kept(ref, self.proven[ref])
        return True

    def _evict_proof(self) -> None:
        """The oldest of the payer that has most, so that nobody flushes the proofs of others (CUS-18)."""
        shares = Counter(it.payer for it in self.proven.values())
        self._forget_proof(max(self.proven, key=lambda ref: shares[self.proven[ref].payer]))

    def on_no_key(self, k: Link, ref: bytes) -> bool:
        """Whether it ended the keeping of an envelope whose prekey is gone (PRE-6)."""
        it = self.kept.get(ref)
        if it is not None and it.tries and self._node.hybrid is not None:
            self._note_unreadable(it.env)
        if it is None or k.handle != it.env.dst:
            return False
        if k.speed:
            return False  # on the air, anybody can speak for the recipient
        self._wipe(ref)
        return True

    def _note_unreadable(self, env: Envelope) -> None:
        unix = self._node.unix or 0
        self._unreadable = {ref: (dst, expiry) for ref, (dst, expiry) in self._unreadable.items() if unix < expiry}
        if sum(dst == env.dst for dst, _ in self._unreadable.values()) < UNREADABLE_PER_RECIPIENT:
            remember(self._unreadable, env.ref, (env.dst, env.expiry), UNREADABLE)

    def _wipe(self, ref: bytes, forget: bool = True) -> None:
        it = self.kept.pop(ref)
        if all(other.place != it.place for other in self.kept.values()):
            del self._looks[it.place]
        for k in self._node.links.values():
            k.withdraw(it)
        self._rounds.forget(ref)
        if forget:
            self._node.records.forget_kept(ref)

    def _forget_proof(self, ref: bytes) -> None:
        del self.proven[ref]
        self._node.records.forget_kept(ref)

    # Time

    def deadline(self) -> int | None:
        node = self._node
        times = [it.due for it in self.kept.values()]
        times += self._looks.values()
        times += [it.at + LIFE_MS for it in self.kept.values()]
        if node.unix is not None and self.kept:
            times.append(node.moment(min(it.env.expiry for it in self.kept.values())))
        return min((t for t in times if t is not None), default=None)

    def run(self) -> None:
        self._purge()
        for it in list(self.kept.values()):
            if it.due is not None and it.due <= self._node.now:
                self._hand_over(it)
        for place in [place for place, at in self._looks.items() if at <= self._node.now]:
            self._look(place)

    def _purge(self) -> None:
        """To the second, and after a day whatever the wall clock does (CUS-11)."""
        unix, now = self._node.unix, self._node.now
        for ref, it in list(self.kept.items()):
            if now - it.at >= LIFE_MS or (unix is not None and unix >= it.env.expiry):
                self._wipe(ref)
        if unix is not None:
            for ref in [ref for ref, it in self.proven.items() if unix > it.expiry + LIFE]:
                self._forget_proof(ref)

    # Rounds (CUS-9)

    def review(self) -> None:
        leaves = set(self._company.standing.linked(self._company.standing.leaves))
        if leaves != self._leaves:
            self._leaves = leaves
            self._move()
            self._company.chores.postpone(self._move, tuning.ROUND_DELAY.until_second_round)

    def _move(self) -> None:
        for n, place in enumerate(self._looks):
            self._look_within(place, tuning.ROUND_DELAY.after_change + n * tuning.ROUND_DELAY.between_places)

    def _look_within(self, place: bytes, wait: int) -> None:
        self._looks[place] = min(self._looks[place], self._node.now + wait)

    def _look(self, place: bytes) -> None:
        here = [it.env for it in self.kept.values() if it.place == place]
        self._looks[place] = self._node.now + self._again()
        if self._node.unix is not None:
            self._rounds.begin(here, self._found, is_sender=any(self.kept[env.ref].giver == OWN for env in here))

    def _found(self, ref: bytes, holder: bytes) -> None:
        it = self.kept.get(ref)
        if it is not None:
            it.holders = (it.holders | {holder}) & {k.handle for k in self._node.links.values()}
