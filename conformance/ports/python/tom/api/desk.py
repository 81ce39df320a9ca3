"""Gives each request exactly one reply, at once or when there is one."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from ..above.strict import require
from ..drops import Refused
from ..outputs import Reply
from . import access, streams
from .request import Failed, Fields, Later, Request

if TYPE_CHECKING:
    from ..node import Node

WAITING = 1_024

HANDLERS: dict[str, Callable[[Node, Request], Fields | Later]] = {
    "encryption": access.encryption,
    "prepare": access.prepare,
    "unpin": access.unpin,
    "open_port": access.open_port,
    "close_port": access.close_port,
    "block": access.block,
    "unblock": access.unblock,
    "grant": access.grant,
    "revoke": access.revoke,
    "serve": streams.serve,
    "unserve": streams.unserve,
    "accept": streams.accept,
    "reply": streams.reply,
    "connect": streams.connect,
    "call": streams.call,
    "stream_read": streams.read,
    "stream_write": streams.write,
    "stream_wait": streams.wait,
    "stream_close": streams.close,
}
MAY_WAIT = ("accept", "connect", "call", "stream_read", "stream_write", "stream_wait")


class Api:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._waiting: list[tuple[int, Later]] = []

    def request(self, number: int, fields: object) -> None:
        try:
            answer = self._begin(Request(fields))
        except (Refused, Failed) as why:
            answer = {"error": str(why), "input": isinstance(why, Refused)}
        if isinstance(answer, dict):
            self._node.emit(Reply(number, answer))
        else:
            self._waiting.append((number, answer))

    def _begin(self, request: Request) -> Fields | Later:
        name = request.text("do")
        require(name in HANDLERS, "no such request")
        if name in MAY_WAIT and len(self._waiting) >= WAITING:
            raise Failed("the node is busy")
        return HANDLERS[name](self._node, request)

    def poll(self) -> None:
        for number, later in list(self._waiting):
            try:
                answer = later()
            except (Refused, Failed) as why:
                answer = {"error": str(why), "input": False}
            if answer is not None:
                self._waiting.remove((number, later))
                self._node.emit(Reply(number, answer))
