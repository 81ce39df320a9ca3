"""The requests about calls and streams, which end with the connection that carries them."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from typing import Any

from .._backend import NUMBERS_PER_RUN
from .._errors import CodedError, RefusedError
from .connection import Asked
from .lines import Lost
from .link import Link, Session
from .owned import Request

_WAITS = ("stream_read", "stream_wait")


def stream_lost() -> RefusedError:
    return RefusedError("the stream has ended with the connection to the node", "other", "stream_lost")


class Streams:
    def __init__(self, link: Link) -> None:
        self._link = link
        self._abandoned: dict[tuple[str, int], Asked] = {}
        """The node cannot cancel these, and refuses a second one. So the next such request takes them over."""
        link.on_return.append(self._abandoned.clear)

    def check(self, request: Request) -> None:
        """A number from before a restart may be that of another program's stream now."""
        if isinstance(stream := request.get("stream"), int) and stream // NUMBERS_PER_RUN != self._link.run:
            raise stream_lost()

    def begin(self, session: Session, request: Request) -> Asked:
        self.check(request)
        if isinstance(stream := request.get("stream"), int):
            if earlier := self._abandoned.pop((request["do"], stream), None):
                return earlier
            if request["do"] in ("stream_close", "reply"):
                for name in _WAITS:
                    self._abandoned.pop((name, stream), None)
            request = {**request, "stream": stream % NUMBERS_PER_RUN}
        return session.multiplexed.begin(request, tagged=True)

    async def ask(self, session: Session, request: Request) -> Any:
        def close_late_stream(_: object) -> None:
            with suppress(CodedError, Lost):
                session.multiplexed.begin({"do": "stream_close", "stream": asked.result()["stream"]}, tagged=True)

        def forget_if_failed(_: object) -> None:
            try:
                asked.result()
            except (CodedError, Lost):
                self._abandoned.pop((request["do"], request["stream"]), None)

        opens = request["do"] in ("accept", "connect")
        asked = self.begin(session, request)
        try:
            answer = await asked.answer()
        except asyncio.CancelledError:
            if opens:
                asked.answered.add_done_callback(close_late_stream)
            elif request["do"] in _WAITS and "stream" in request:
                self._abandoned[request["do"], request["stream"]] = asked
                asked.answered.add_done_callback(forget_if_failed)
            raise
        return {**answer, "stream": session.run * NUMBERS_PER_RUN + answer["stream"]} if opens else answer
