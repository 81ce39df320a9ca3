"""The requests about services, calls and streams."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..above.names import service_of
from ..above.strict import require
from ..doors import Door
from ..drops import Refused
from ..identity import address_of
from ..services.caller import Errand
from ..services.provider import Service
from ..services.rights import ALL_RIGHTS
from ..services.stream import CALL, Stream
from .access import LONGEST_GRANT
from .request import OK, Failed, Fields, Later, Request

if TYPE_CHECKING:
    from ..node import Node

DEADLINE = 10_000
PROVIDERS = 64
ROOMY = 65_536  # a writer waits while more bytes than this are unsent
MOST_UNSENT = 8 * CALL  # for one that does not wait


def _service_id(request: Request) -> bytes:
    name, _ = request.service()
    return service_of(name)


def serve(node: Node, request: Request) -> Fields:
    name, owner = request.service()
    require(not request.flag("list"), "this node has no directory")
    door = Door(name, request.addresses("allow"), request.flag("public"))
    provider = node.services.provider
    if provider.serves(service_of(name)):
        raise Failed("that is served here already")
    provider.serve(Service(door, owner or node.me.pk, request.flag("deferred")))
    return OK


def unserve(node: Node, request: Request) -> Fields:
    node.services.provider.unserve(_service_id(request))
    return OK


def accept(node: Node, request: Request) -> Later:
    provider, id_ = node.services.provider, _service_id(request)
    require(provider.serves(id_), "no such service")

    def later() -> Fields | None:
        stream = provider.accept(id_)
        if stream is None:
            return None
        patience = stream.opening.patience
        return {
            "stream": stream.number,
            "from": address_of(stream.peer),
            "rights": ALL_RIGHTS if stream.grant is None else stream.grant.links[-1].terms.rights,
            "request": stream.incoming.read(CALL).hex() if stream.opening.call else None,
            "deadline_ms": stream.since + patience - node.now if patience else None,
        }

    return later


def _begin(node: Node, request: Request, payload: bytes | None) -> Errand:
    providers = list(request.addresses("to"))
    require(0 < len(providers) <= PROVIDERS, f"this node has no directory: name 1 to {PROVIDERS} providers")
    require(node.me.pk not in providers, "nobody sends to itself")
    until = node.now + request.number("deadline_ms", DEADLINE)
    repeatable = payload is None or request.flag("idempotent")
    errand = Errand(_service_id(request), providers, request.hex("grant", LONGEST_GRANT, ""), until, payload, repeatable)
    node.services.caller.begin(errand)
    return errand


def call(node: Node, request: Request) -> Later:
    errand = _begin(node, request, request.hex("hex", CALL))

    def later() -> Fields | None:
        if not errand.is_over:
            return None
        return {
            "outcome": errand.outcome,
            "hex": (errand.reply or b"").hex(),
            "provider": None if errand.may_have_run is None else address_of(errand.may_have_run),
            "reason": errand.reason if errand.reply is None else None,
        }

    return later


def connect(node: Node, request: Request) -> Later:
    errand = _begin(node, request, None)

    def later() -> Fields | None:
        if not errand.is_over:
            return None
        if errand.stream is None:
            raise Failed(errand.reason)
        return {"stream": errand.stream.number, "provider": address_of(errand.stream.peer)}

    return later


def _stream(node: Node, request: Request) -> Stream:
    stream = node.services.table.by_number.get(request.number("stream", most=2**64))
    if stream is None or not stream.handed or stream.closed:
        raise Refused("no such stream")
    return stream


def _check_alive(stream: Stream) -> None:
    if stream.reset is not None:
        raise Failed(f"the stream was reset: {stream.reset.words}")


def _append(stream: Stream, data: bytes, is_last: bool) -> None:
    outgoing = stream.outgoing
    _check_alive(stream)
    require(not outgoing.ended, "the stream's end is written")
    most = CALL - outgoing.offset if stream.opening.call else MOST_UNSENT
    require(len(outgoing.unsent) + len(data) <= most, "too many bytes")
    outgoing.unsent += data
    outgoing.ended = is_last
    stream.deferred = False


def reply(node: Node, request: Request) -> Fields:
    stream, data = _stream(node, request), request.hex("hex", CALL)
    try:
        _append(stream, data, is_last=True)
    finally:
        stream.close()
    return OK


def read(node: Node, request: Request) -> Later:
    stream = _stream(node, request)
    stream.deferred = False

    def later() -> Fields | None:
        require(not stream.closed, "the stream is closed")
        if stream.incoming.readable or stream.incoming.is_whole:  # STR-14
            data = stream.incoming.read(CALL)
            return {"hex": data.hex(), "ended": stream.incoming.end_read}
        _check_alive(stream)
        return None

    return later


def write(node: Node, request: Request) -> Later:
    stream = _stream(node, request)
    _append(stream, request.hex("hex", CALL), request.flag("end"))

    def later() -> Fields | None:
        _check_alive(stream)
        return OK if len(stream.outgoing.unsent) <= ROOMY else None

    return later


def wait(node: Node, request: Request) -> Later:
    stream = _stream(node, request)

    def later() -> Fields | None:
        if stream.outgoing.done:
            return OK
        _check_alive(stream)
        return None

    return later


def close(node: Node, request: Request) -> Fields:
    _stream(node, request).close()
    return OK
