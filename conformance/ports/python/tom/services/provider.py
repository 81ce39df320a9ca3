"""The services of this node, and whom they let in (chapters "Services and grants"; "Streams": Opening)."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from ..above.names import service_of
from ..above.streams import ABORTED, BUSY, GONE, NOT_ALLOWED, OVERTAKEN, STALE, Ask, Credit, Open, Reset, Segment
from ..above.strict import require
from ..conventions import earliest, un_le
from ..doors import Door
from ..memory import remember
from .buffers import FIRST_LIMIT
from .post import Post
from .rights import Rights
from .stream import Stream
from .table import STREAMS, Table
from .tokens import GivenTokens

if TYPE_CHECKING:
    from ..node import Node

SERVICES = 64
OF_CALLERS = 192
OF_STRANGERS = 128
CALLS = 128


@dataclass(frozen=True)
class Service:
    door: Door
    owner: bytes
    deferred: bool


class Provider:
    def __init__(self, node: Node, post: Post, table: Table) -> None:
        self._node = node
        self._post = post
        self._table = table
        self._services: dict[bytes, Service] = {}  # by id
        self._tokens = GivenTokens(node)
        self._turns: dict[bytes, None] = {}  # callers, the last one served last
        self.rights = Rights(node, lambda: {it.owner for it in self._services.values()})

    def serve(self, service: Service) -> None:
        id_ = service_of(service.door.name)
        require(not service.door.name.startswith("tom."), "names that begin with tom. belong to the protocol")
        require(len(self._services) < SERVICES, "too many services")
        self._services[id_] = service

    def serves(self, id_: bytes) -> bool:
        return id_ in self._services

    def unserve(self, id_: bytes) -> None:
        require(self.serves(id_), "no such service")
        del self._services[id_]
        for stream in self._waiting(id_):
            stream.abort(NOT_ALLOWED)

    def _streams(self) -> list[Stream]:
        return [it for it in self._table.all() if not it.is_caller and it.reset is None]

    def _waiting(self, id_: bytes) -> list[Stream]:
        return [it for it in self._streams() if not it.handed and it.opening.service == id_]

    def accept(self, id_: bytes) -> Stream | None:
        """SRV-2, SRV-20."""
        require(self.serves(id_), "no such service")
        ready = [it for it in self._waiting(id_) if not it.opening.call or it.incoming.is_whole]
        if not ready:
            return None
        places = {pk: place for place, pk in enumerate(self._turns)}
        stream = min(ready, key=lambda it: (places.get(it.peer, -1), it.number))
        remember(self._turns, stream.peer, None, STREAMS)
        stream.handed = True
        return stream

    # Frames

    def on_ask(self, pk: bytes, ask: Ask, in_session: bool) -> None:
        token = self._tokens.answer(pk, ask, {it.peer for it in self._streams()})
        self._post.send(pk, token, quiet=True, in_session=in_session)

    def on_open(self, pk: bytes, frame: Open) -> None:
        given = self._tokens.by_caller.get(pk)
        if given is None or not given.fits(frame.stream):
            self._post.refuse(pk, frame.stream, STALE, unseen=False, age=self._tokens.age)  # STR-6
            return
        if not given.spend(frame.stream):
            return
        stream = Stream(self._node, self._post, pk, frame, is_caller=False)
        reason = self._admit(stream)
        if reason is None and self._has_room(stream):
            self._table.add(stream)
        else:
            self._post.refuse(pk, frame.stream, BUSY if reason is None else reason, unseen=True)  # STR-8

    def _admit(self, stream: Stream) -> int | None:
        """Notes by what right the caller comes, or returns why it has none (SRV-1)."""
        opening = stream.opening
        service = self._services.get(opening.service)
        if service is None:
            return NOT_ALLOWED
        stream.deferred = service.deferred and not opening.call
        if stream.peer in service.door.allow:
            return None
        grant = self.rights.read(opening.grant, {service.owner})
        reason = NOT_ALLOWED if grant is None else self.rights.objection(grant, opening.service, stream.peer)
        if reason is None:
            stream.grant = grant
        stream.of_stranger = stream.grant is None
        return None if service.door.public else reason

    def _has_room(self, stream: Stream) -> bool:
        table, pk = self._table, stream.peer
        if stream.of_stranger and not table.has_room(pk, OF_STRANGERS, lambda it: it.of_stranger):
            return False
        if stream.opening.call and not table.has_room(pk, CALLS, lambda it: it.opening.call and not it.is_caller):
            return False
        return table.has_room(pk) and table.has_room(pk, OF_CALLERS, lambda it: not it.is_caller)

    def on_stray(self, pk: bytes, frame: Segment | Credit | Reset) -> None:
        """A frame of a stream that this node does not have. Its OPEN will not run if it comes later."""
        given = self._tokens.by_caller.get(pk)
        is_early = given is not None and given.spend(frame.stream)
        if isinstance(frame, Reset):
            return
        if isinstance(frame, Segment) and is_early:
            self._post.refuse(pk, frame.stream, OVERTAKEN, unseen=True)  # STR-10
        elif isinstance(frame, Credit) or un_le(frame.offset) >= FIRST_LIMIT:
            self._post.refuse(pk, frame.stream, GONE, unseen=False)  # STR-16

    # Time

    @staticmethod
    def _patient_until(stream: Stream) -> int | None:
        return stream.since + stream.opening.patience if stream.opening.patience and not stream.handed else None

    def deadline(self) -> int | None:
        streams = self._streams()
        expiries = [self._node.moment(it.grant.links[-1].terms.expiry) for it in streams if it.grant is not None]
        return earliest([*expiries, *map(self._patient_until, streams)])

    def run(self) -> None:
        for stream in self._streams():
            until = self._patient_until(stream)
            if until is not None and until <= self._node.now:
                stream.abort(ABORTED)  # STR-9
            elif stream.grant and (reason := self.rights.objection(stream.grant, stream.opening.service, stream.peer)):
                stream.abort(reason)  # SRV-8
