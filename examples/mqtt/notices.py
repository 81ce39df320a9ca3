"""The log. A fault that lasts is named at once, and then once a minute."""

import logging
import threading
import time

REPEAT_S = 60
MAX_REMEMBERED = 1_024

log = logging.getLogger("bridge")
said_at: dict[str, float] = {}
lock = threading.Lock()


def complain(text: str) -> None:
    now = time.monotonic()
    with lock:
        if text in said_at and now - said_at[text] < REPEAT_S:
            return
        said_at[text] = now
        if len(said_at) > MAX_REMEMBERED:
            del said_at[next(iter(said_at))]
    log.warning("%s", text)


def forget_complaints() -> None:
    """After a recovery, the same fault is news again."""
    with lock:
        said_at.clear()
