"""The handler of the programs in Python. The second word of a text says what it does."""

import json
import time
from pathlib import Path

SLOW_S = 0.1


def handle(sender: str, message_id: str, text: str, is_late: bool) -> None:
    number, deed, _ = text.split(" ")
    # A handler that failed at once could end its program before a wrong confirmation reached the disk.
    if deed in ("slow", "raise"):
        time.sleep(SLOW_S)
    # The mark outlasts the program, so that the next try works.
    mark = Path(f"raised-{number}")
    if deed == "raise" and not mark.exists():
        mark.touch()
        raise RuntimeError("the database is down")
    print(json.dumps({"from": sender, "id": message_id, "text": text, "late": is_late}), flush=True)
