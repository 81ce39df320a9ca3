"""The parts together, and which of them gets a frame (chapter "Streams")."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..above import streams
from ..conventions import earliest
from ..drops import Refused
from .caller import Caller
from .post import Post
from .provider import Provider
from .table import Table

if TYPE_CHECKING:
    from ..node import Node


class Services:
    def __init__(self, node: Node) -> None:
        self._node = node
        post = Post(node)
        self.table = Table()
        self.provider = Provider(node, post, self.table)
        self.caller = Caller(node, post, self.table)
        self.rights = self.provider.rights

    def on_frame(self, pk: bytes, data: bytes, in_session: bool) -> None:
        try:
            frame = streams.parse(data)
        except Refused:
            return  # STR-1
        if isinstance(frame, streams.Ask):
            self.provider.on_ask(pk, frame, in_session)
        elif isinstance(frame, streams.Token):
            self.caller.tokens.on_token(pk, frame)
        elif in_session:  # STR-2
            self._of_stream(pk, frame)

    def _of_stream(self, pk: bytes, frame: streams.Open | streams.Segment | streams.Credit | streams.Reset) -> None:
        stream = self.table.find(pk, frame.stream)
        if isinstance(frame, streams.Open):
            if stream is None:
                self.provider.on_open(pk, frame)
        elif stream is None or stream.reset is not None:
            self.provider.on_stray(pk, frame)
        else:
            stream.on_frame(frame)

    def deadline(self) -> int | None:
        return earliest([self.provider.deadline(), self.caller.deadline(), *(it.deadline() for it in self.table.all())])

    def run(self) -> None:
        for stream in self.table.all():
            if self._node.blocks(stream.peer):
                stream.abort(streams.NOT_ALLOWED)  # SRV-8
        self.provider.run()
        self.caller.run()
        self._node.api.poll()  # what is read now makes credit
        self.table.run()
        self._node.api.poll()  # what has left makes room for a writer
