"""Offers an image to a device that runs c/update.c, and serves its pieces through the owner's running node.

It ends with the device's verdict, and may be stopped and started again meanwhile.
The device's other messages stay in the node, and another listener gets them within seconds.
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
# No slot is this large, while the last bytes of a text read as a larger offset.
MAX_OFFSET = 1 << 24
# The node may hand over no more of one sender until some are confirmed.
MAX_HELD, MAX_HELD_BYTES = 64, 128 << 10
# How long other messages are held while no report comes, and how long another listener then has to take them.
HOLD_S = 2
HAND_BACK_S = 0.3
MAX_LINE = 1 << 20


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
    reader, writer = await asyncio.open_unix_connection(data / "control", limit=MAX_LINE)
    try:
        yield Api(reader, writer)
    finally:
        writer.close()


class Reports:
    """The device's reports. A listener for one sender takes precedence, so this one pauses to let others have the rest."""

    def __init__(self, api: Api, device: str, job: int):
        self.api = api
        self.device = device
        self.job = job
        # The sizes of the other messages that are held, by id, and the ids that were held before the last pause.
        self.held: dict[str, int] = {}
        self.handed_back: set[str] = set()

    async def listen(self) -> None:
        self.api.write(**{"do": "listen", "from": self.device, "confirm": True, "window": MAX_HELD})
        await self.api.read()  # listening

    async def hand_back(self) -> None:
        is_full = len(self.held) >= MAX_HELD or sum(self.held.values()) >= MAX_HELD_BYTES
        if is_full and self.holds_news():
            print("the reports may wait behind the device's other messages; read those with `tom listen`", flush=True)
        self.api.write(do="stop")
        while "listening" not in await self.api.read():
            pass
        self.handed_back = set(self.held)
        self.held.clear()
        await asyncio.sleep(HAND_BACK_S)
        await self.listen()

    def holds_news(self) -> bool:
        return not self.held.keys() <= self.handed_back

    def is_report(self, payload: bytes) -> bool:
        if len(payload) != HEAD.size:
            return False
        status, job, offset = HEAD.unpack(payload)
        return status in (IDLE, FETCHING, READY, *FAILURES) and (job == self.job or offset < MAX_OFFSET)

    async def next(self) -> tuple[bytes, int]:
        """The status and the offset in the next report about this job. One that is lost comes again, so each is confirmed at once."""
        while True:
            try:
                answer = await asyncio.wait_for(self.api.read(), HOLD_S if self.held else None)
            except TimeoutError:
                await self.hand_back()
                continue
            message = answer["message"]
            payload = bytes.fromhex(message["hex"])
            if not self.is_report(payload):
                self.held[message["id"]] = len(payload)
                continue
            self.api.write(**{"do": "taken", "from": message["from"], "id": message["id"]})
            status, job, offset = HEAD.unpack(payload)
            if job == self.job:
                # The device waits for an answer now, so the other listener takes no report away.
                if self.holds_news():
                    await self.hand_back()
                return status, offset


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

    async def serve(self, sha256: bytes) -> None:
        """Always ends by raising, which also cancels the sends that still wait for their proofs."""
        offer = HEAD.pack(OFFER, self.job, len(self.image)) + sha256
        async with connect(self.data) as api, asyncio.TaskGroup() as tasks:
            reports = Reports(api, self.device, self.job)
            await reports.listen()
            offering = tasks.create_task(self.send(offer))
            while True:
                status, offset = await reports.next()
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
