"""The codecs of ports, streams, services and files (chapter "Requests for a member": Ports)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import is_dataclass
from typing import Any

from tom.above import directory, files, grants, merkle, names, ports, streams
from tom.identity import Identity, check_pk

Fields = dict[str, Any]

raw = bytes.fromhex


def _shown(it: Any) -> Any:
    if is_dataclass(it):
        return {name: _shown(value) for name, value in vars(it).items()}
    if isinstance(it, tuple):
        return [_shown(one) for one in it]
    return it.hex() if isinstance(it, bytes) else it


def _with_type(parse: Callable[[bytes], object]) -> Callable[[Fields], Fields]:
    """For the layouts that begin with their type."""

    def answer(request: Fields) -> Fields:
        data = raw(request["bytes"])
        fields: Fields = _shown(parse(data))
        return {"type": data[0]} | fields

    return answer


def _names(request: Fields) -> Fields:
    owner = None if request.get("owner") is None else raw(request["owner"])
    if owner is not None:
        check_pk(owner)
    service = names.service_of(request["name"])
    return {"port": names.port_of(request["name"]).hex(), "service": service.hex(), "points": _shown(names.points_of(service, owner))}


def _port_content(request: Fields) -> Fields:
    fields: Fields = _shown(ports.parse(raw(request["bytes"])))
    fields["asksAck"] = fields.pop("asks_ack")
    return fields


def _sign_grant(request: Fields) -> Fields:
    terms = grants.Terms(raw(request["holder"]), raw(request["service"]), request["rights"], request["expiry"], request["depth"])
    return {"bytes": grants.extend(Identity(raw(request["seed"])), raw(request["grant"]), terms).hex()}


def _grant(request: Fields) -> Fields:
    grant = grants.parse(raw(request["bytes"]))
    return {"issuer": grant.issuer.hex(), "links": [{"id": link.id.hex()} | _shown(link.terms) for link in grant.links]}


def _manifest(request: Fields) -> Fields:
    return {"entries": _shown(files.parse_manifest(raw(request["bytes"])))}


def _file_tree(request: Fields) -> Fields:
    pattern, size = raw(request["pattern"]), request["size"]
    # Long enough for a piece that begins anywhere in the pattern.
    repeated = pattern * (merkle.PIECE // len(pattern) + 2)
    pieces = (repeated[at % len(pattern) :][: min(merkle.PIECE, size - at)] for at in range(0, size, merkle.PIECE))
    return {"root": merkle.root_of([merkle.leaf_of(piece) for piece in pieces]).hex()}


def _file_group(request: Fields) -> Fields:
    pieces, groups = merkle.grouping(request["size"])
    return {"pieces": pieces, "groups": groups}


WHAT: dict[str, Callable[[Fields], Fields]] = {
    "names": _names,
    "portContent": _port_content,
    "streamFrame": _with_type(streams.parse),
    "signGrant": _sign_grant,
    "grant": _grant,
    "directoryFrame": _with_type(directory.parse),
    "manifest": _manifest,
    "fileTree": _file_tree,
    "fileGroup": _file_group,
    "fileNotice": _with_type(files.parse_notice),
}
