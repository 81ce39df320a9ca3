"""What a durable node asks its driver to keep, and what waits for it (chapter "The node and its driver": Records)."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from . import doors, stored
from .conventions import MS
from .delivered import Was
from .drops import Refused
from .identity import handle_of
from .memory import REQUIRE
from .inbox import OneShot, Waiting
from .keeping import Kept, Proven
from .message import Message
from .outputs import Forget, Persist
from .prekeys import Own
from .presence.entry import Entry
from .sessions import GONE_MS, Session

if TYPE_CHECKING:
    from .node import Node

SESSION, OUTBOX, INBOX, OPENED, CUSTODY, PREKEY, ACCOUNTS, PRESENCE, ANCHOR, PAIR, DECISION = range(1, 12)
KEY = 16  # bytes that name a record
GONE = 1 << 62  # in place of a version: nothing waits for what is gone
OFFERED_AGAIN = 10_000  # not at once, but within a minute (DRV-15)

Where = tuple[int, bytes]
Version = tuple[int, bytes, int]


def _key(name: bytes) -> bytes:
    return name.ljust(KEY, b"\0")


@dataclass
class Record:
    version: int  # the newest put out
    written: dict[int, Any] = field(default_factory=dict)  # by version, until the disk has it or a later one
    durable: int = 0
    again: int | None = None


class Records:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._version = 0
        self._records: dict[Where, Record] = {}
        self._after: list[tuple[Version, Callable[[], None]]] = []
        self.disk: dict[Where, Any] = {}

    @property
    def _on(self) -> bool:
        return self._node.config.durable

    def _save(self, kind: int, key: bytes, value: Any) -> Version:
        """A version that grows with each change (DRV-14)."""
        self._version += 1
        record = self._records.setdefault((kind, key), Record(0))
        record.version = self._version
        record.written[self._version] = json.loads(json.dumps(value))
        record.again = None
        self._node.emit(Persist(kind, key, self._version))
        return kind, key, self._version

    def _forget(self, kind: int, key: bytes) -> None:
        if self._records.pop((kind, key), None) is not None:
            self.disk.pop((kind, key), None)
            self._node.emit(Forget(kind, key))
            self._satisfied(kind, key, GONE)

    def _open(self, kind: int, key: bytes) -> Version | None:
        record = self._records.get((kind, key))
        if record is None or record.durable >= record.version:
            return None
        return kind, key, record.version

    def _when(self, version: Version | None, action: Callable[[], None]) -> None:
        if version is None:
            action()
        else:
            self._after.append((version, action))

    # The kinds

    def save_session(self, s: Session) -> None:
        if self._on and self._node.unix is not None:
            made = self._node.unix - (self._node.now - s.made) // MS
            value = stored.session_out(s, made, self._node.inbox.delivered.newest_of(s.peer))
            value["friend"] = self._node.contacts.is_friend(s.peer)
            self._save(SESSION, _key(s.sid_in), value)

    def open_version(self, s: Session) -> Version | None:
        return self._open(SESSION, _key(s.sid_in))

    def save_message(self, m: Message) -> Version:
        """One record under one key, however often it is sealed again (DRV-19)."""
        if not m.is_stored:
            return OUTBOX, m.id, GONE
        return self._save(OUTBOX, m.id, stored.message_out(m))

    def forget_message(self, m: Message) -> None:
        self._forget(OUTBOX, m.id)

    def save_waiting(self, w: Waiting) -> None:
        """Persisted, then ACK; the application may have it any time (DLV-15)."""
        version = self._save(INBOX, handle_of(w.sender) + w.id, stored.waiting_out(w))
        self._when(version, lambda: self._node.inbox.safe(w))

    def forget_waiting(self, w: Waiting) -> None:
        """Its session's windows first, else a copy would be delivered again after a restart."""
        if not self._on:
            return
        waited: Version | None = None
        for sid, n in w.spent:
            session = self._node.sessions.by_sid.get(sid)
            if session is not None:
                session.window.spend(n, self._node.now)
                self.save_session(session)
                waited = self.open_version(session)
        self._when(waited, lambda: self._forget_waiting(handle_of(w.sender) + w.id))

    def _forget_waiting(self, key: bytes) -> None:
        """Taken before it was durable: what its one-shot opened is put out before it goes (DRV-18)."""
        self._satisfied(INBOX, key, GONE)
        self._forget(INBOX, key)

    def save_opened(self, ref: bytes, o: OneShot) -> None:
        """Put out once the inbox record is durable, so that it never says more than the disk holds."""
        if self._on:
            waited = self._open(INBOX, handle_of(o.sender) + o.id) if o.id else None
            self._when(waited, lambda: self._save_opened(ref, o))

    def _save_opened(self, ref: bytes, o: OneShot) -> None:
        if ref in self._node.inbox.opened:
            self._save(OPENED, _key(ref), stored.opened_out(o, self._node.now, self._node.unix))

    def forget_opened(self, ref: bytes) -> None:
        self._forget(OPENED, _key(ref))

    def save_kept(self, ref: bytes, it: Kept | Proven) -> None:
        """An envelope of somebody else's, or the proof that took its place. Nothing waits for it."""
        if self._on:
            self._save(CUSTODY, _key(ref), stored.kept_out(it))

    def forget_kept(self, ref: bytes) -> None:
        self._forget(CUSTODY, _key(ref))

    def save_prekey(self, it: Own, then: Callable[[], None]) -> None:
        """Told when it is durable (PRE-2)."""
        self._when(self._save(PREKEY, _key(bytes([it.kid])), stored.prekey_out(it)), then)

    def forget_prekey(self, kid: int) -> None:
        self._forget(PREKEY, _key(bytes([kid])))

    def forget_session(self, s: Session) -> None:
        self._forget(SESSION, _key(s.sid_in))

    def save_accounts(self, value: stored.Fields) -> None:
        if self._on:
            self._save(ACCOUNTS, _key(b""), value)

    def save_presence(self, it: Entry) -> None:
        if self._on:  # PRS-12, MRT-4
            self._save(PRESENCE, it.pk[:KEY], stored.presence_out(it))

    def forget_presence(self, pk: bytes) -> None:
        self._forget(PRESENCE, pk[:KEY])

    def save_anchor(self, version: int, state: bytes, then: Callable[[], None]) -> None:
        """It is signed only once it is durable (PRS-6)."""
        self._when(self._save(ANCHOR, _key(b""), [version, state.hex()]) if self._on else None, then)

    def save_pair(self, pk: bytes, value: stored.Fields) -> None:
        if self._on:
            self._save(PAIR, pk[:KEY], value)

    def forget_pair(self, pk: bytes) -> None:
        self._forget(PAIR, pk[:KEY])

    def save_decision(self, name: bytes, value: stored.Fields, then: Callable[[], None] = lambda: None) -> None:
        self._when(self._save(DECISION, _key(name), value) if self._on else None, then)

    # Feedback

    def persisted(self, kind: int, key: bytes, version: int, ok: bool) -> None:
        record = self._records.get((kind, key))
        if record is None or version not in record.written:
            return  # an older version makes nothing leave (DRV-14)
        if not ok:
            if version == record.version:
                record.again = self._node.now + OFFERED_AGAIN
            return
        self.disk[kind, key] = record.written[version]
        record.durable = version
        record.written = {v: value for v, value in record.written.items() if v > version}
        self._satisfied(kind, key, version)

    def _satisfied(self, kind: int, key: bytes, version: int) -> None:
        due = [a for v, a in self._after if v[:2] == (kind, key) and v[2] <= version]
        self._after = [(v, a) for v, a in self._after if not (v[:2] == (kind, key) and v[2] <= version)]
        for action in due:
            action()
        for m in list(self._node.outbox.messages.values()):
            met = {b for b in m.barrier if b[:2] == (kind, key) and b[2] <= version}
            if met:
                m.barrier -= met
                if not m.barrier:
                    self._node.outbox.schedule.dispatch(m)

    def deadline(self) -> int | None:
        return min((r.again for r in self._records.values() if r.again is not None), default=None)

    def run(self) -> None:
        """What could not be written is offered again (DRV-15)."""
        for (kind, key), record in list(self._records.items()):
            if record.again is not None and record.again <= self._node.now:
                record.again = None
                self._node.emit(Persist(kind, key, record.version))

    # Restart

    def newest(self) -> list[Any]:
        """What the disk will have when it has done all it was asked."""
        return [
            [kind, key.hex(), record.written.get(record.version, self.disk.get((kind, key)))]
            for (kind, key), record in self._records.items()
        ]

    def snapshot(self) -> list[Any]:
        return [[kind, key.hex(), value] for (kind, key), value in self.disk.items()]

    def restore(self, rows: list[Any]) -> None:
        """A record that cannot be read back is refused and does not stop the node (DRV-17)."""
        for kind, key, value in sorted(rows, key=lambda row: int(row[0])):
            where = (kind, bytes.fromhex(key))
            try:
                self._restore(kind, where[1], value)
            except (KeyError, ValueError, TypeError, IndexError, Refused):
                continue
            self._version += 1
            self._records[where] = Record(self._version, durable=self._version)
            self.disk[where] = value
        for w in self._node.inbox.waiting.values():
            self._node.order.arrive(w)  # only now is it known which messages they may follow
        if self._node.config.copied:
            self._distrust()
        self._node.renewals.resume()
        for m in list(self._node.outbox.messages.values()):
            self._node.outbox.resume(m)

    def _distrust(self) -> None:
        """The original may have published these secrets (HRD-6). The records are written again, because the next start may
        not know that they were a copy."""
        for m in self._node.outbox.messages.values():
            if self._node.outbox.discard_deposits(m):
                self.save_message(m)

    def _restore(self, kind: int, key: bytes, value: Any) -> None:
        node = self._node
        if kind == SESSION:
            if node.unix is None:
                raise ValueError("a session's record needs the wall time")  # DRV-16
            age = (node.unix - value["made"]) * MS
            if not 0 <= age < GONE_MS:
                raise ValueError("gone")
            session = stored.session_in(value, node.now - age, node.now, node.config.parked_epochs)
            node.sessions.restored(session)
            node.contacts.restored.add(session.peer)
            if value.get("friend") and node.contacts.know(session.peer):
                node.contacts.sends_to(session.peer)
            for id_ in value.get("known", []):
                was = Was.SILENT if id_ in value.get("silent", []) else Was.MESSAGE
                node.inbox.delivered.add((handle_of(session.peer), bytes.fromhex(id_)), was)
        elif kind == OUTBOX:
            m = stored.message_in(value, node.sessions.by_sid)
            if m.policy == REQUIRE and node.hybrid is None:
                raise ValueError("it must not leave classically")
            if m.visible and node.requires_hybrid(None):
                m.policy = REQUIRE
            node.outbox.restored(m)
        elif kind == INBOX:
            w = stored.waiting_in(value)
            node.inbox.waiting[handle_of(w.sender), w.id] = w
        elif kind == OPENED:
            o = node.inbox.opened[key[:8]] = stored.opened_in(value, node.now, node.unix)
            if o.id and (handle_of(o.sender), o.id) not in node.inbox.waiting:
                node.inbox.delivered.add((handle_of(o.sender), o.id), Was.MESSAGE)
        elif kind == CUSTODY:
            if node.company is None or node.company.absent is None:
                raise ValueError("it takes no part in custody")
            node.company.absent.keeping.restored(key[:8], stored.kept_in(value, node.now))
        elif kind == PREKEY:
            node.prekeys.restored(stored.prekey_in(key[0], value, node.now))
        elif kind == ACCOUNTS and node.company is not None:
            node.company.ledger.restore(value)
        elif kind == PRESENCE and node.company is not None:
            entry = stored.presence_in(value, node.now)
            node.company.observer.entries[entry.pk] = entry
        elif kind == ANCHOR and node.company is not None:
            node.company.owner.restore(int(value[0]), bytes.fromhex(value[1]))
        elif kind == PAIR and node.hybrid is not None:
            node.hybrid.pairs.restore(value)
        elif kind == DECISION and key == _key(doors.RECORD):
            node.doors.restore(value)
        elif kind == DECISION:
            node.services.rights.restore(value)
