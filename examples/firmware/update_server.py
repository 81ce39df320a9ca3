"""Offers an image to a device that runs c/update.c, and serves its pieces through the owner's running node.

It ends with the device's verdict, and may be stopped and started again meanwhile. It takes all of that device's messages.
"""

import argparse
import asyncio
import hashlib
import json
import secrets
import struct
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

# c/update.c describes the messages.
HEAD = struct.Struct("<cII")
PIECE_LEN = 960
OFFER, PIECE, IDLE, FETCHING, READY = b"O", b"P", b"I", b"F", b"R"
FAILURES = {b"H": "the image in the slot has another hash", b"L": "the image is too large for the slot"}
LIFETIME_MS = 86_100_000


class Ready(Exception):
    """The device has the image."""


class UpdateFailed(Exception):
    pass


class Api:
    """One connection to the node's local API."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter):
        self.reader = reader
        self.writer = writer

    def write(self, **request: Any) -> None:
        self.writer.write(json.dumps(request).encode() + b"\n")

    async def read(self) -> Any:
        line = await self.reader.readline()
        if not line:
            raise UpdateFailed("the node has stopped")
        answer = json.loads(line)
        if "error" in answer:
            raise UpdateFailed(answer["error"])
        return answer


@asynccontextmanager
async def connect(data: Path) -> AsyncIterator[Api]:
    reader, writer = await asyncio.open_unix_connection(data / "control")
    try:
        yield Api(reader, writer)
    finally:
        writer.close()


class Update:
    def __init__(self, data: Path, device: str, image: bytes):
        self.data = data
        self.device = device
        self.image = image
        # It tells the reports of this run from those of an earlier one.
        self.job = 1 + secrets.randbelow(2**32 - 1)
        self.under_way: set[int] = set()

    async def send(self, payload: bytes) -> None:
        async with connect(self.data) as api:
            api.write(do="send", to=self.device, hex=payload.hex(), wait_ms=LIFETIME_MS)
            await api.read()  # accepted
            outcome = await api.read()
        if not outcome["delivered"]:
            raise UpdateFailed("the device has been away for a day; run this again to go on")

    async def send_piece(self, offset: int) -> None:
        await self.send(HEAD.pack(PIECE, self.job, offset) + self.image[offset : offset + PIECE_LEN])
        self.under_way.remove(offset)

    async def reports(self) -> AsyncIterator[tuple[bytes, int]]:
        """The status and the offset in each report about this job. One that is lost comes again, so each is confirmed at once."""
        async with connect(self.data) as api:
            api.write(**{"do": "listen", "from": self.device, "confirm": True})
            await api.read()  # listening
            while True:
                payload = bytes.fromhex((await api.read())["message"]["hex"])
                api.write(do="taken")
                if len(payload) != HEAD.size:
                    continue
                status, job, offset = HEAD.unpack(payload)
                if job == self.job:
                    yield status, offset

    async def serve(self, sha256: bytes) -> None:
        """Always ends by raising, which also cancels the sends that still wait for their proofs."""
        offer = HEAD.pack(OFFER, self.job, len(self.image)) + sha256
        async with asyncio.TaskGroup() as tasks:
            offering = tasks.create_task(self.send(offer))
            async for status, offset in self.reports():
                if status == READY:
                    raise Ready
                if status in FAILURES:
                    raise UpdateFailed(FAILURES[status])
                # The device has restarted before its READY arrived. Another offer makes it hash the slot again.
                if status == IDLE and offering.done():
                    offering = tasks.create_task(self.send(offer))
                # The node repeats a piece until its proof comes. A second copy would only cost airtime.
                if status == FETCHING and offset not in self.under_way:
                    print(f"{offset} of {len(self.image)} bytes", flush=True)
                    self.under_way.add(offset)
                    tasks.create_task(self.send_piece(offset))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("data", type=Path, help="the node's data directory")
    parser.add_argument("device", help="the device's address")
    parser.add_argument("image", type=Path, help="the file, as `imgtool sign` wrote it")
    parser.add_argument("--sha256", type=bytes.fromhex, help="the hash that its release states (default: that of the file)")
    options = parser.parse_args()
    if options.sha256 is not None and len(options.sha256) != 32:
        parser.error("--sha256 takes 64 digits")
    failure = None
    try:
        image = options.image.read_bytes()
        if not image:
            raise UpdateFailed("the image is empty")
        sha256 = options.sha256 or hashlib.sha256(image).digest()
        asyncio.run(Update(options.data, options.device, image).serve(sha256))
    except* Ready:
        print("ready")
    except* (UpdateFailed, OSError) as failures:
        failure = f"error: {failures.exceptions[0]}"
    # Within `except*`, Python 3.11.2 would wrap the exit in a group, and print a traceback.
    sys.exit(failure)


if __name__ == "__main__":
    main()
