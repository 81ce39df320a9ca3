"""`tom ui` in a pseudo-terminal. Its user comes whenever nothing more arrives, and has got what the history holds."""

import json
import os
import termios
import time

from ..history import Handled, Message
from ..streams import Lines
from .reader import Reader, Setting

ROWS_AND_COLUMNS = (24, 80)
QUIET_S = 1


class Ui(Reader):
    # Each message costs it a pass over its history.
    max_messages = 3_000

    def __init__(self, setting: Setting) -> None:
        super().__init__(setting)
        screen, terminal = os.openpty()
        setting.cleanup.callback(os.close, screen)
        setting.cleanup.callback(os.close, terminal)
        termios.tcsetwinsize(terminal, ROWS_AND_COLUMNS)
        os.set_blocking(screen, False)
        self._screen = Lines(screen)
        self._terminal = os.ttyname(terminal)
        self._history = self.node.folder / "history"
        self._size = 0
        self._changed_at = 0.0

    def command(self) -> list[str]:
        # In a session of its own, it cannot find the terminal of whoever runs the check.
        return ["setsid", "sh", "-c", 'exec "$@" <"$0" >"$0"', self._terminal, *self.node.tom("ui")]

    def keep_running(self) -> None:
        size = self._history.stat().st_size if self._history.exists() else 0
        if size != self._size:
            self._size, self._changed_at = size, time.monotonic()
        elif size and self._process and time.monotonic() > self._changed_at + QUIET_S:
            # With the window closed, nothing can arrive between reading the history and clearing it.
            self.stop(is_sudden=False)
            self._handled += self._read_history()
            self._history.unlink()
            self.start()
        super().keep_running()

    def poll(self) -> list[Handled]:
        self._screen.read()
        return super().poll()

    def _read_history(self) -> list[Handled]:
        """A later line replaces an earlier one of the same entry, or removes it."""
        lines = self._history.read_text().split("\n")[:-1]
        entries = {entry["id"]: entry for entry in map(json.loads, lines)}
        return [
            Handled(Message(entry["author"], entry["text"]), entry["id"], bool(entry.get("late")))
            for entry in entries.values()
            if not entry.get("trimmed")
        ]
