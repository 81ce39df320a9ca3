"""The public service `echo`: it answers a call with its request, and copies a stream back."""

from __future__ import annotations

import asyncio

from .udp import Udp

NAME = "echo"


async def _copy(udp: Udp, stream: int) -> None:
    while "error" not in (chunk := await udp.request(do="stream_read", stream=stream)):
        written = await udp.request(do="stream_write", stream=stream, hex=chunk["hex"], end=chunk["ended"])
        if chunk["ended"] or "error" in written:
            break
    await udp.request(do="stream_close", stream=stream)


async def serve(udp: Udp) -> None:
    copies: set[asyncio.Task[None]] = set()  # the loop keeps no task alive; the node's table of streams bounds them
    await udp.request(do="serve", service=NAME, public=True)
    while "error" not in (accepted := await udp.request(do="accept", service=NAME)):
        if accepted["request"] is not None:
            await udp.request(do="reply", stream=accepted["stream"], hex=accepted["request"])
            continue
        copy = asyncio.create_task(_copy(udp, accepted["stream"]))
        copies.add(copy)
        copy.add_done_callback(copies.discard)
