"""Finds a running node, and opens a socket to it."""

from __future__ import annotations

import asyncio
import ipaddress
import json
import os
import socket
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from .lines import Lost, checked, encode

_MAX_SHORT_LINE = 4 << 10


@dataclass(frozen=True)
class _Access:
    """The contents of `api.json`."""

    host: ipaddress.IPv4Address | ipaddress.IPv6Address
    port: int
    token: str = field(repr=False)
    node_token: str = field(repr=False)


def _read_access(path: str) -> _Access:
    with open(path, "rb") as file:
        if os.fstat(file.fileno()).st_mode & 0o077:
            raise PermissionError("others can read the file with its token")
        text = file.read(_MAX_SHORT_LINE)
    try:
        fields = json.loads(text)
        host, _, port = fields["address"].rpartition(":")
        access = _Access(ipaddress.ip_address(host.strip("[]")), int(port), fields["token"], fields["node_token"])
    except (ValueError, LookupError, TypeError, AttributeError):
        raise OSError("it is not a file that `tom node --api` wrote") from None
    # The connection is not encrypted, so the token must not leave this machine.
    if not (access.host.is_loopback and 0 < access.port < 1 << 16):
        raise OSError("the file names no address on loopback")
    return access


async def dial(path: str) -> socket.socket:
    """`path` is a data folder, or an `api.json`. That file is read each time, since each start of the node renews it."""
    access = None if os.path.isdir(path) else _read_access(path)
    family = socket.AF_UNIX if access is None else {4: socket.AF_INET, 6: socket.AF_INET6}[access.host.version]
    connection = socket.socket(family)
    try:
        connection.setblocking(False)
        if access is None:
            await asyncio.get_running_loop().sock_connect(connection, os.path.join(path, "control"))
        else:
            await _authenticate(connection, access)
    except BaseException:
        connection.close()
        raise
    return connection


async def _authenticate(connection: socket.socket, access: _Access) -> None:
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
    await asyncio.get_running_loop().sock_connect(connection, (str(access.host), access.port))
    answer = await ask_once(connection, {"do": "auth", "token": access.token})
    if not isinstance(answer, dict) or answer.get("node_token") != access.node_token:
        raise ConnectionRefusedError("another program has taken the node's port")


async def ask_once(connection: socket.socket, request: Mapping[str, object]) -> Any:
    """Reads no further than the end of the answer, which has to be short."""
    loop, line = asyncio.get_running_loop(), b""
    await loop.sock_sendall(connection, encode(request))
    while not line.endswith(b"\n") and len(line) < _MAX_SHORT_LINE:
        if not (byte := await loop.sock_recv(connection, 1)):
            raise Lost(was_sent=True)
        line += byte
    try:
        answer = json.loads(line)
    except ValueError:
        raise ConnectionRefusedError("what answers there is no node") from None
    return checked(answer)
