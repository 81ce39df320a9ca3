"""The lines of the local API: one value of JSON in each."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from .._errors import InvalidError, RefusedError

# The node closes a connection that sends a longer line.
_MAX_REQUEST_BYTES = 256 << 10
_REASONS = {"busy": "busy", "no_clock": "no_clock", "outbox_full": "full"}


class Lost(Exception):
    """A request will get no answer, because its connection has ended or the node is stopping."""

    def __init__(self, *, was_sent: bool) -> None:
        super().__init__("the connection has ended")
        self.was_sent = was_sent


def encode(request: Mapping[str, object]) -> bytes:
    """Refuses what the node could not read, since its error would then name no request."""
    line = json.dumps(request, separators=(",", ":"), ensure_ascii=False, allow_nan=False).encode() + b"\n"
    if len(line) > _MAX_REQUEST_BYTES:
        raise InvalidError("the request is too long", "too_large")
    return line


def failure_in(answer: Any) -> Exception | None:
    # A transfer has an `error` too, but no `input`.
    if not (isinstance(answer, dict) and "error" in answer and "input" in answer):
        return None
    code = answer.get("code", "failed")
    if code == "node_stopped":
        return Lost(was_sent=True)
    if answer["input"]:
        return InvalidError(answer["error"], code)
    return RefusedError(answer["error"], _REASONS.get(code, "other"), code)


def checked(answer: Any) -> Any:
    if failure := failure_in(answer):
        raise failure
    return answer
