"""How a message ends that the node has accepted."""

from __future__ import annotations

import asyncio
import weakref
from typing import Any, Literal, get_args

from .._errors import ClosedError, CodedError, UnknownOutcomeError, coded
from .._types import State
from .link import PAUSE, Link, resolve
from .requests import Requests

_STATES: tuple[State, ...] = get_args(State)
_ENDS = ("delivered", "read", "expired")
# After a look at the outbox, which may be long, the next one waits for so many times as long as it took.
_REST_PER_WORK = 2
# The node takes 16,384 waiting requests of one connection.
_PATHS_AT_ONCE = 512


class Sent:
    """The progress of one message."""

    def __init__(self, link: Link, id: str) -> None:
        self.id = id
        self.holders = 0
        self.heard_end: State | None = None
        """What an event has said. It counts only if the answer is lost, since that has the protection too."""
        self._link = link
        self._state: State = "pending"
        self._protection: Literal["classical", "hybrid"] | None = None
        self._ended: asyncio.Future[None] = link.loop.create_future()

    def now(self) -> tuple[bytes, State, int]:
        return bytes.fromhex(self.id), self._state, self.holders

    def protection(self) -> Literal["classical", "hybrid"] | None:
        return self._protection

    async def settled(self, deadline: float | None) -> None:
        await self._link.wait(self._ended, deadline)
        if self._state not in _ENDS:
            text = "the node has restarted, and no longer knows the message: it may have been delivered"
            raise coded(UnknownOutcomeError(text), "node_stopped")

    def has_ended(self) -> bool:
        return self._ended.done()

    def update(self, report: Any) -> None:
        """Takes an answer to `send` or `path`, or an entry of the outbox."""
        if self.has_ended():
            return
        self.holders = report.get("holders", self.holders)
        if report["state"] in _STATES:
            self._state = max(self._state, report["state"], key=_STATES.index)
        if self._state in _ENDS:
            self._protection = report.get("protection")
            resolve(self._ended)

    def forget(self) -> None:
        """The node knows nothing of it any more."""
        self.update({"state": self.heard_end})
        resolve(self._ended)


def _reference(id: str) -> str:
    """An id without its second half, which changes if the node is upgraded from 0.7."""
    return id[:16]


class Outcomes:
    """Follows each message for as long as the program keeps its `Sending`. The node's outbox bounds them."""

    def __init__(self, link: Link, requests: Requests) -> None:
        self._link, self._requests = link, requests
        self._by_reference: weakref.WeakValueDictionary[str, Sent] = weakref.WeakValueDictionary()
        self._unanswered: weakref.WeakSet[Sent] = weakref.WeakSet()
        """Those whose last answer will not come."""
        self._due: list[Sent] = []
        self._must_look = False
        self._asking: asyncio.Task[None] | None = None
        link.on_return.append(self._look_again)

    def follow(self, id: str) -> Sent:
        sent = self._by_reference[_reference(id)] = Sent(self._link, id)
        return sent

    def hear(self, event: Any) -> None:
        """Events bring a state up to date. For a message without an answer they say when to ask, as does their loss."""
        if event["event"] == "missed":
            self._look_again()
        if event["event"] not in ("message", "kept") or not (sent := self._by_reference.get(_reference(event["id"]))):
            return
        if event["event"] == "kept":
            sent.holders = event["holders"]
        elif event["state"] not in _ENDS:
            sent.update(event)
        else:
            sent.heard_end = event["state"]
            if sent in self._unanswered:
                self._due.append(sent)
                self._begin_asking()

    def ask_for(self, sent: Sent) -> None:
        """Its answer is lost."""
        if not sent.has_ended():
            self._unanswered.add(sent)
            self._look_again()

    def _look_again(self) -> None:
        if self._unanswered:
            self._must_look = True
            self._begin_asking()

    def _begin_asking(self) -> None:
        if self._asking is None or self._asking.done():
            self._asking = self._link.spawn(self._ask())

    async def _ask(self) -> None:
        now, next_look = self._link.loop.time, 0.0
        while self._must_look or self._due:
            try:
                if self._must_look and now() >= next_look:
                    await self._link.connected()
                    self._must_look, began = False, now()
                    await self._look_at_outbox()
                    next_look = now() + _REST_PER_WORK * (now() - began)
                await self._ask_about_due()
            except ClosedError:
                return
            except CodedError:
                # The node is busy. The next look finds the same messages.
                self._must_look = True
            await asyncio.sleep(PAUSE)

    async def _look_at_outbox(self) -> None:
        unanswered = list(self._unanswered)
        under_way = {_reference(it["id"]): it for it in await self._requests.call({"do": "outbox"})}
        for sent in unanswered:
            if entry := under_way.get(_reference(sent.id)):
                sent.update(entry)
            if not entry or sent.has_ended():
                self._due.append(sent)

    async def _ask_about_due(self) -> None:
        while batch := self._due[:_PATHS_AT_ONCE]:
            del self._due[:_PATHS_AT_ONCE]
            paths = await asyncio.gather(*(self._requests.call({"do": "path", "id": it.id}) for it in batch))
            for sent, path in zip(batch, paths, strict=True):
                if path is None:
                    sent.forget()
                else:
                    sent.update(path)
                if sent.has_ended():
                    self._unanswered.discard(sent)
