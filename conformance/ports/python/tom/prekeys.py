"""Keys for one-shots that do not live long (chapter "Prekeys"): those of this node, and those that others told."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from .beat import Beat, Prekey
from .conventions import MS
from .identity import handle_of, x_public
from .outputs import NoPrekey

if TYPE_CHECKING:
    from .node import Node

FRESH, LIFE = 23 * 3_600, 48 * 3_600  # PRE-1, PRE-3
AHEAD = 600  # made later than now by more, by a clock that was ahead, it does not count (PRE-1)
LAST_KID = 255


@dataclass
class Own:
    kid: int
    created: int
    secret: bytes
    since: int  # when this node began to hold it
    durable: bool = False


@dataclass
class Theirs:
    """The newest that a contact told (PRE-4)."""

    prekey: Prekey
    told_at: int = 0  # the time of its owner's newest peer record
    gone: bool = False  # its owner says that it has it no more (HRD-12)
    missed: bool = False  # the application knows that something went to the identity key instead (PRE-7)


class Prekeys:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._uses = node.config.open is not None and node.config.open.prekeys
        self._has = self._uses and node.config.durable  # else it could not open what waits for it after a restart
        self._own: list[Own] = []  # the oldest first
        self._last = 0  # the newest `kid`
        self._theirs: dict[bytes, Theirs] = {}  # by pk, of contacts alone

    # Own ones

    def told(self) -> Prekey | None:
        """What the own beat says."""
        unix = self._node.unix or 0
        newest = next((it for it in reversed(self._own) if it.durable and it.created <= unix + AHEAD), None)
        return None if newest is None else Prekey(newest.kid, newest.created, x_public(newest.secret))

    def secret(self, kid: int) -> bytes | None:
        return next((it.secret for it in self._own if it.kid == kid), None)

    def restored(self, it: Own) -> None:
        self._own = sorted([*self._own, it], key=lambda it: it.created)
        self._last = self._own[-1].kid

    def renew(self, unix: int) -> None:
        """The own beat is being signed (PRE-1)."""
        if not self._has or any(unix - FRESH < it.created <= unix + AHEAD for it in self._own):
            return
        self._last = self._last % LAST_KID + 1
        while self.secret(self._last) is not None:  # one of a clock that was ahead
            self._last = self._last % LAST_KID + 1
        it = Own(self._last, unix, self._node.entropy.secret(), self._node.now)
        self._own = sorted([*self._own, it], key=lambda it: it.created)
        self._node.records.save_prekey(it, lambda: self._written(it))

    def _written(self, it: Own) -> None:
        it.durable = True
        self._says_another()

    def _says_another(self) -> None:
        if self._node.company is not None:
            self._node.company.own.changed()

    # Those of contacts

    def hear(self, beat: Beat) -> None:
        """From a good beat."""
        said = beat.prekey
        self._follow(beat)
        if not self._uses or said is None or said.kid == 0 or said.created > beat.time or beat.pk not in self._node.contacts:
            return
        known = self._theirs.get(beat.pk)
        if known is None or known.prekey.created < said.created:
            self._theirs[beat.pk] = Theirs(said, beat.time)
            self._node.outbox.prekey_known(beat.pk)

    def _follow(self, beat: Beat) -> None:
        """Only its owner's signature takes a known prekey away, or brings it back (HRD-12)."""
        known = self._theirs.get(beat.pk)
        if known is None or beat.time <= known.told_at:
            return
        known.told_at = beat.time
        if beat.prekey is None:
            known.gone = True
        elif known.gone and beat.prekey == known.prekey:
            known.gone = False
            self._node.outbox.prekey_known(beat.pk)

    def met(self, pk: bytes) -> None:
        """A new contact: its beat may have come before."""
        company = self._node.company
        known = None if company is None else company.beats.known.get(handle_of(pk))
        if known is not None:
            self.hear(known.beat)

    def forget(self, pk: bytes) -> None:
        self._theirs.pop(pk, None)

    def to_seal_to(self, pk: bytes, expiry: int) -> Prekey | None:
        """None: the identity key it is (PRE-5), of which the application hears where there was a prekey."""
        it = self._theirs.get(pk)
        if it is None:
            return None
        if not it.gone and expiry + self._node.config.skew < it.prekey.created + LIFE:
            return it.prekey
        if not it.missed:
            it.missed = True
            self._node.emit(NoPrekey(pk))
        return None

    def give_up_before(self, pk: bytes, created: int) -> None:
        """LET-1."""
        it = self._theirs.get(pk)
        if it is not None and it.prekey.created < created:
            it.gone = True

    # Time

    def deadline(self) -> int | None:
        moments = [self._node.moment(it.created + LIFE) for it in self._own] + [it.since + LIFE * MS for it in self._own]
        return min((at for at in moments if at is not None), default=None)

    def run(self) -> None:
        unix = self._node.unix
        for it in [it for it in self._own if self._is_over(it, unix)]:
            self._own.remove(it)
            self._node.records.forget_prekey(it.kid)

    def _is_over(self, it: Own, unix: int | None) -> bool:
        """Whatever the wall clock does, none lives longer."""
        return self._node.now - it.since >= LIFE * MS or (unix is not None and unix >= it.created + LIFE)
