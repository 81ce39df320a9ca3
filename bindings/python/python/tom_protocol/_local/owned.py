"""The services and subscriptions of a program. They end with its connection, so each new one asks for them again."""

from __future__ import annotations

import asyncio
from collections import Counter
from typing import Any

from .._errors import CodedError, GoneError, InvalidError, coded
from .link import PAUSE, Session, log

# A node that has not restarted may still be ending the services of the last connection.
_TRIES = 20

Request = dict[str, Any]


class Owned:
    """The node's own limits bound the tables."""

    def __init__(self) -> None:
        self._requests: dict[tuple[str, str], list[Request]] = {}
        """For each service and topic, the requests that it has granted."""
        self._refused: dict[tuple[str, str], CodedError] = {}
        self._not_held: Counter[tuple[str, str]] = Counter()
        """How many of a key's requests the node has not granted again."""

    def note(self, request: Request, answer: Any) -> None:
        if request["do"] == "serve":
            key = "service", request["service"]
            self._requests[key] = [request]
            del self._not_held[key]
        else:
            key = "topic", answer["topic"]
            self._requests.setdefault(key, []).append(request)
        self._refused.pop(key, None)

    def release(self, request: Request) -> bool:
        """Takes an `unserve` or `unsubscribe`. Returns whether the node needs it, or else would end somebody else's."""
        key = _key(request)
        if key not in self._requests:
            raise InvalidError(f"this program has no such {key[0]}", "not_found")
        self._requests[key].pop()
        is_held = not self._not_held[key]
        self._not_held -= Counter([key])
        if not self._requests[key]:
            del self._requests[key]
            self._refused.pop(key, None)
        return is_held

    def check(self, request: Request) -> None:
        """Takes a request that uses a service or a topic."""
        key = _key(request)
        if refusal := self._refused.get(key):
            raise coded(GoneError(f"the {key[0]} has ended with the node's restart: {refusal}"), refusal.code)
        if key not in self._requests:
            raise InvalidError(f"this program has no such {key[0]}", "not_found")

    async def restore(self, session: Session) -> None:
        for key, requests in self._requests.items():
            if key in self._refused:
                continue
            self._not_held[key] = len(requests)
            try:
                for request in requests:
                    await _ask_again(session, request)
                    self._not_held[key] -= 1
            except CodedError as refusal:
                log.error("the node has not taken the %s %s again: %s", *key, refusal)
                self._refused[key] = refusal


def _key(request: Request) -> tuple[str, str]:
    kind = "service" if request["do"] in ("accept", "unserve") else "topic"
    return kind, request.get(kind, "")


async def _ask_again(session: Session, request: Request) -> None:
    for tries_left in reversed(range(_TRIES)):
        try:
            await session.main.ask(request)
            return
        except CodedError as refusal:
            if not (tries_left and (refusal.retry or refusal.code == "service_taken")):
                raise
        await asyncio.sleep(PAUSE)
