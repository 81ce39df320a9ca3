"""Stands between a driver and all it touches: its node, its application, its storage and its medium."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any
from unittest.mock import patch

from driver_audit import Audit, Case

from net.clock import Moment
from net.driver import Application, Driver, Place, Storage
from tom.candidates import Candidate
from tom.entropy import Entropy, Fresh
from tom.identity import Identity
from tom.memory import Config
from tom.neighbour import Link
from tom.node import Node
from tom.outputs import Deliver, Dial, Output
from tom.records import Records


class Watch(Case):
    """What makes it hard for the drivers of a check is set here; all of it is legal."""

    def __init__(self, kind: type[Driver], at: Callable[[], Moment], patience: int) -> None:
        super().__init__(at, patience)
        self._kind = kind
        self.dials: dict[bytes, Dial] = {}  # what each node asks for with its next step
        self.ease()

    def ease(self) -> None:
        self.late = 0  # milliseconds by which deadlines are told too late
        self.full: set[bytes] = set()  # to whom nodes have no room for a link
        self.hears: Callable[[], bool] = lambda: True  # whether a node gets a Sent
        self.takes: Callable[[], bool] = lambda: True  # whether the medium takes a packet
        self.writes: Callable[[], bool] = lambda: True  # whether a disk works

    def rested(self) -> None:
        for audit in self.audits.values():
            audit.rested()

    def close(self) -> None:
        for audit in self.audits.values():
            audit.close()

    @contextmanager
    def on(self) -> Iterator[None]:
        """All drivers that start meanwhile are watched."""
        with (
            patch("medium.Driver", self._driver),
            patch("net.udp.Driver", self._driver),
            patch("net.driver.Node", partial(Watched, self)),
            patch("tom.node.Records", WatchedRecords),
        ):
            yield

    def _driver(
        self,
        me: Identity,
        config: Config,
        seed: bytes,
        at: Moment,
        application: Application,
        put: Callable[[Place, bytes], bool],
        storage: Storage | None = None,
        fresh: Fresh | None = None,
    ) -> Driver:
        def put_if_taken(place: Place, packet: bytes) -> bool:
            return self.takes() and put(place, packet)

        disk = None if storage is None else WatchedStorage(self, me.pk, storage)
        return self._kind(me, config, seed, at, WatchedApplication(self, me.pk, application), put_if_taken, disk, fresh)


class Watched(Node):
    """A node that tells its audit of each input and each output."""

    def __init__(self, watch: Watch, me: Identity, config: Config, now: int, unix: int | None, entropy: Entropy) -> None:
        self.watch, self.audit = watch, Audit(watch, self, me.pk)
        self.was_input = True
        if unix is not None:
            self.audit.clock(unix)
        super().__init__(me, config, now, unix, WatchedEntropy(self.audit, entropy))

    def begin(self, now: int) -> None:
        self.audit.begin(now)
        self.was_input = True
        super().begin(now)

    def finish(self) -> list[Output]:
        if self.me.pk in self.watch.dials:
            self.emit(self.watch.dials.pop(self.me.pk))
        out = super().finish()
        self.audit.finish(self.was_input)
        return out

    def emit(self, output: Output) -> None:
        self.audit.put_out(output)
        super().emit(output)

    def deadline(self) -> int | None:
        due = super().deadline()
        due = None if due is None else due + self.watch.late
        self.audit.deadline(due)
        return due

    def clock(self, unix: int) -> None:
        self.was_input = False
        self.audit.clock(unix)
        super().clock(unix)

    def reseed(self, seed: bytes) -> None:
        self.audit.fresh(seed)
        super().reseed(seed)

    def up(self, number: int, pk: bytes, longest: int, dialed: bool, observed: Candidate | None = None) -> None:
        self.audit.up(number)
        if pk in self.watch.full:
            self.no_room(pk, dialed)
        super().up(number, pk, longest, dialed, observed)
        self.audit.is_up(number, pk)

    def close(self, k: Link) -> None:
        self.audit.closed.add(k.number)
        super().close(k)

    def down(self, number: int) -> None:
        self.audit.down(number)
        super().down(number)

    def blocked(self, number: int, is_blocked: bool) -> None:
        self.audit.change(number)
        super().blocked(number, is_blocked)

    def dial_failed(self, pk: bytes) -> None:
        self.audit.dial_failed(pk)
        super().dial_failed(pk)

    def datagram(self, number: int, data: bytes) -> bool:
        self.audit.change(number)
        if number in self.links:
            self.audit.datagram(self.links[number].pk, data)
        return super().datagram(number, data)

    def sent(self, number: int, ticket: int, ok: bool) -> None:
        self.audit.sent(number, ticket, ok)
        if self.watch.hears():
            super().sent(number, ticket, ok)

    def taken(self, sender: bytes, message: bytes) -> None:
        self.audit.taken(sender, message)
        super().taken(sender, message)


class WatchedRecords(Records):
    def __init__(self, node: Watched) -> None:
        super().__init__(node)
        self._watched = node

    def restore(self, rows: list[Any]) -> None:
        self._watched.was_input = False
        super().restore(rows)
        self._watched.audit.restored(rows, self.snapshot())

    def persisted(self, kind: int, key: bytes, version: int, ok: bool) -> None:
        self._watched.audit.persisted((kind, key, version), ok)
        super().persisted(kind, key, version, ok)


class WatchedEntropy(Entropy):
    def __init__(self, audit: Audit, of: Entropy) -> None:
        self._audit, self._of = audit, of

    def secret(self) -> bytes:
        return self._fresh(self._of.secret())

    def id(self) -> bytes:
        return self._fresh(self._of.id())

    def nonce(self) -> int:
        return self._of.nonce()  # so short that one may come twice

    def _fresh(self, drawn: bytes) -> bytes:
        self._audit.fresh(drawn)
        return drawn


class WatchedStorage:
    def __init__(self, watch: Watch, pk: bytes, of: Storage) -> None:
        self._watch, self._pk, self._of = watch, pk, of

    @property
    def time(self) -> Any:
        return self._of.time

    @time.setter
    def time(self, time: Any) -> None:
        self._of.time = time

    def read(self) -> list[Any]:
        return self._of.read()

    def write(self, records: list[Any]) -> bool:
        ok = self._watch.writes() and self._of.write(records)
        if ok:
            self._watch.audits[self._pk].wrote(records)
        return ok


class WatchedApplication:
    def __init__(self, watch: Watch, pk: bytes, of: Application) -> None:
        self._watch, self._pk = watch, pk
        self._of = of
        self.kept, self.no_prekey, self.twin, self.link = of.kept, of.no_prekey, of.twin, of.link

    def message(self, deliver: Deliver) -> None:
        self._of.message(deliver)
        self._watch.audits[self._pk].handed(deliver)

    def state(self, id_: bytes, state: str) -> None:
        self._of.state(id_, state)
        self._watch.audits[self._pk].told(id_, state)
