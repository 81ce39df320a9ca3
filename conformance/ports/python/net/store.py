"""The records of a durable node in one file, which is written whole: it has all of a moment, or all of the one before."""

from __future__ import annotations

import fcntl
import json
import os
from pathlib import Path
from typing import Any

FORMAT = "tom-records"
STAMP = 64  # bytes, always as many, so that a stamp covers the one before


class Store:
    """Records hold keys, so only its owner reads the file. One node at a time uses it: two would send under the same keys."""

    def __init__(self, file: Path, pk: bytes) -> None:
        self._file, self._pk = file, pk
        self.time: Any = None
        self._is_stamped = False  # whether the file was written with a stamp beside it
        self._lock = os.open(_beside(file, ".lock"), os.O_RDWR | os.O_CREAT, 0o600)
        try:
            fcntl.flock(self._lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            os.close(self._lock)
            raise ValueError(f"another node uses {file}") from None

    def close(self) -> None:
        os.close(self._lock)

    def read(self) -> list[Any]:
        """None at first. What cannot be read is left as it is."""
        try:
            held = json.loads(self._file.read_text(encoding="ascii"))
            if held["format"] == FORMAT and held["pk"] == self._pk.hex():
                self.time = held.get("time")
                self._is_stamped = held.get("stamped", False)
                return list(held["records"])
        except FileNotFoundError:
            return []
        except (ValueError, KeyError, TypeError):
            pass
        raise ValueError(f"{self._file} holds no records of this identity")

    def is_copy(self) -> bool:
        """Whether the file is another than the one that a node wrote last (HRD-6). A crash just after a write can make it
        seem so, which costs a handshake. A snapshot of the whole file system cannot be told."""
        self.read()
        return self._is_stamped and os.pread(self._lock, STAMP, 0) != self._stamp()

    def _stamp(self) -> bytes:
        """No program that copies can keep these two. They are known only after the write, so the lock file has them."""
        status = self._file.stat()
        return f"{status.st_ino} {status.st_ctime_ns}".encode().ljust(STAMP)

    def write(self, records: list[Any]) -> bool:
        """Whether they are durable."""
        new = _beside(self._file, ".new")
        held = {"format": FORMAT, "pk": self._pk.hex(), "time": self.time, "stamped": True, "records": records}
        try:
            with open(os.open(new, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="ascii") as file:
                json.dump(held, file)
                file.flush()
                os.fsync(file.fileno())
            os.replace(new, self._file)
            os.pwrite(self._lock, self._stamp(), 0)
            folder = os.open(self._file.parent, os.O_RDONLY)
            try:
                os.fsync(folder)  # the new name, too
            finally:
                os.close(folder)
        except OSError:
            return False
        return True


def _beside(file: Path, suffix: str) -> Path:
    return file.with_name(file.name + suffix)
