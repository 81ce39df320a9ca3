"""Carries out requests: each on the connection that suits it, and again after a restart if that does no harm."""

from __future__ import annotations

import asyncio
from collections import deque
from contextlib import closing, suppress
from typing import Any

from .._backend import NUMBERS_PER_RUN
from .._errors import CodedError, InvalidError, RefusedError, UnknownOutcomeError, coded
from .connection import Asked
from .lines import Lost
from .link import PAUSE, Link, Session
from .owned import Owned, Request
from .streams import Streams, stream_lost

_DEFAULT_DEADLINE_MS = 10_000

# These have no answer or many, which would be taken for those of other requests.
_OF_A_CONNECTION = {"attach", "auth", "broadcasts", "events", "follow", "listen", "multiplex", "send", "stop", "taken"}
# `multiplex` refuses these, or they have to come after one that it refuses.
_OF_MAIN = {
    *("meet", "misbehave", "shutdown", "slow_strangers", "status", "version"),
    *("serve", "services", "subscribe", "subscriptions", "unserve", "unsubscribe"),
}
_OF_A_STREAM = {"reply", "stream_close", "stream_read", "stream_wait", "stream_write"}
_WITH_STREAMS = {"accept", "call", "connect", *_OF_A_STREAM}
# Carrying these out twice is the same as once, or the first time has ended with the connection.
_REPEATABLE = {
    *("accept", "anchor", "blocked", "contacts", "dial", "encryption", "find", "grants", "groups", "invite", "join"),
    *("keep", "members", "offers", "open_port", "outbox", "path", "peers", "people", "ports", "posts", "proofs"),
    *("publications", "safety_number", "serve", "services", "status", "subscribe", "subscriptions"),
    *("get_file", "invites", "transfer_status", "transfers", "version"),
}


class Requests:
    def __init__(self, link: Link) -> None:
        self._link = link
        self._owned = Owned()
        self._streams = Streams(link)
        self._told: deque[Request] = deque()
        self._abandoned: dict[str, Asked] = {}
        """For a topic or a group, the request that still waits in the node although its reader has left."""
        link.restore.append(self._owned.restore)
        link.on_return.append(self.flush)

    def tell(self, request: Request) -> None:
        """Any thread may call it, also from a finalizer."""
        if not self._link.is_forked():
            self._told.append(request)
            with suppress(RuntimeError):
                self._link.loop.call_soon_threadsafe(self.flush)

    def flush(self) -> None:
        while self._told and (session := self._link.session):
            request = self._told.popleft()
            with suppress(CodedError):
                if request["do"] in _OF_A_STREAM:
                    self._streams.begin(session, request)
                elif self._owned.release(request):
                    session.main.begin(request)

    async def call(self, request: Request) -> Any:
        name = request.get("do")
        if name in _OF_A_CONNECTION:
            raise InvalidError(f"`{name}` is only for a connection of your own", "unreadable")
        while True:
            session = await self._session_for(request)
            self.flush()
            try:
                return await self._ask(session, request)
            except Lost as lost:
                self._link.check()
                if name in _OF_A_STREAM:
                    raise stream_lost() from None
                if lost.was_sent and name not in _REPEATABLE:
                    raise _cut_off(request) from None
            await asyncio.sleep(PAUSE)

    async def _session_for(self, request: Request) -> Session:
        self._link.check()
        if request.get("do") in _OF_A_STREAM:
            self._streams.check(request)
        if request.get("do") not in ("call", "connect"):
            return await self._link.connected()
        patience_ms = request.get("deadline_ms")
        patience = (_DEFAULT_DEADLINE_MS if patience_ms is None else patience_ms) / 1000
        try:
            return await self._link.connected(self._link.loop.time() + patience)
        except TimeoutError:
            raise RefusedError("the node is not running", "other", "node_stopped") from None

    async def _ask(self, session: Session, request: Request) -> Any:
        name = request.get("do")
        if name in ("accept", "publish", "publications"):
            self._owned.check(request)
        if name in ("unserve", "unsubscribe") and not self._owned.release(request):
            return {"ok": True}
        if name in _OF_MAIN:
            answer = await session.main.ask(request)
            if name in ("serve", "subscribe"):
                self._owned.note(request, answer)
            return answer
        if name in _WITH_STREAMS:
            return await self._streams.ask(session, request)
        if name == "publications":
            return await self._ask_for_publications(session, request)
        if name == "posts":
            return await self._ask_for_page(session, request, request.get("group", ""))
        # Only the end of its connection cancels a request.
        if name == "fetch_file":
            return await self._ask_apart(request)
        return await _ask_with_tag(session, request)

    async def _ask_apart(self, request: Request) -> Any:
        with closing(await self._link.open()) as connection:
            return await connection.ask(request)

    async def _ask_for_publications(self, session: Session, request: Request) -> Any:
        run, after = divmod(request.get("after") or 0, NUMBERS_PER_RUN)
        after = after if run == session.run else 0
        page = await self._ask_for_page(session, {**request, "after": after}, request["topic"])
        for entry in page:
            entry["place"] += session.run * NUMBERS_PER_RUN
        return page

    async def _ask_for_page(self, session: Session, request: Request, key: str) -> Any:
        """Readers that time out again and again must not use up the node's room for waiting requests."""
        if not request.get("wait"):
            return await _ask_with_tag(session, request)
        while earlier := self._abandoned.get(key):
            if page := await _ask_with_tag(session, {**request, "wait": False}):
                return page
            await self._link.wait(earlier.answered)
            self._forget(key, earlier)
        asked = session.multiplexed.begin(request, tagged=True)
        try:
            return await asked.answer()
        except asyncio.CancelledError:
            self._abandoned[key] = asked
            asked.answered.add_done_callback(lambda _: self._forget(key, asked))
            raise

    def _forget(self, key: str, asked: Asked) -> None:
        if self._abandoned.get(key) is asked:
            del self._abandoned[key]


async def _ask_with_tag(session: Session, request: Request) -> Any:
    return await session.multiplexed.begin(request, tagged=True).answer()


def _cut_off(request: Request) -> CodedError:
    """The error of a request that was under way when the node stopped."""
    if request["do"] == "connect":
        return RefusedError("the node has stopped", "other", "node_stopped")
    text = f"the node has stopped before its answer, so `{request['do']}` may have been carried out"
    return coded(UnknownOutcomeError(text), "node_stopped")
