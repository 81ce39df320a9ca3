"""How a situation waits and judges."""

import time
from collections.abc import Callable
from typing import Any, TypeVar

Json = Any
T = TypeVar("T")

# Only a failure waits this long.
PATIENCE_S = 120
PATIENCE_MS = PATIENCE_S * 1000
# The wait for something that must not happen. A slow machine can hide a fault with it, but cannot invent one.
GLANCE_MS = 2000


class Failure(Exception):
    """The door has not done what the situation expects."""


class Coded(Failure):
    """The door has reported an error."""

    def __init__(self, error: Json) -> None:
        super().__init__(str(error))
        self.code: str = error["code"]
        self.retry: bool | None = error.get("retry")


def expect(what: str, seen: object, wanted: object) -> None:
    if seen != wanted:
        raise Failure(f"{what}: {seen!r}, but expected {wanted!r}")


def until(what: str, look: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + PATIENCE_S
    pause_s = 0.02
    while not (found := look()):
        if time.monotonic() > deadline:
            raise Failure(f"waited in vain for {what}")
        time.sleep(pause_s)
        pause_s = min(1.5 * pause_s, 1)
    return found


def code_of(action: Callable[[], object]) -> str | None:
    """None if the action succeeds."""
    try:
        action()
    except Coded as error:
        return error.code
    return None
