"""A carrier of a running node: a connection whose bytes are the carrier's."""

from __future__ import annotations

import asyncio
import socket
from contextlib import suppress

from .._errors import ClosedError, InvalidError
from .._types import Carrier
from .dial import ask_once
from .lines import Lost
from .link import Link

_READ_BYTES = 2 << 10


class SocketLine:
    def __init__(self, connected: socket.socket) -> None:
        self._socket = connected

    async def read(self) -> bytes:
        try:
            return await asyncio.get_running_loop().sock_recv(self._socket, _READ_BYTES)
        except OSError:
            return b""

    async def write(self, data: bytes) -> None:
        # `read` reports the end, after the node's last output.
        with suppress(OSError):
            await asyncio.get_running_loop().sock_sendall(self._socket, data)

    async def detach(self) -> None:
        self._socket.close()


async def attach(link: Link, carrier: Carrier) -> SocketLine:
    if carrier.medium not in ("bytes", "bus"):
        raise InvalidError("a stream does not keep packets apart; use the medium bytes, or an Engine")
    if (carrier.medium == "bus") != (carrier.longest is not None):
        raise InvalidError("a bus needs its `longest` packet, and a running node takes that for nothing else")
    has_round_trip = carrier.round_trip or carrier.bytes_per_second is not None
    request = {
        "do": "attach",
        "bytes_per_s": carrier.bytes_per_second,
        "round_trip_ms": round(carrier.round_trip * 1000) if has_round_trip else None,
        "metered": carrier.metered,
        "peer": carrier.peer,
        "bus": carrier.longest,
        "gateway": carrier.gateway,
    }
    connected = await link.open_socket()
    try:
        await ask_once(connected, request)
    except BaseException as error:
        connected.close()
        if isinstance(error, OSError | Lost):
            raise ClosedError("the node has stopped") from None
        raise
    return SocketLine(connected)
