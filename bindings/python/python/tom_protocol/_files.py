"""Transfers of files and folders."""

from __future__ import annotations

import os
from abc import ABC, abstractmethod
from pathlib import Path
from typing import TYPE_CHECKING

from . import api
from ._errors import InvalidError, RefusedError, UnprovenError
from ._waiting import until

if TYPE_CHECKING:
    from ._client import Client


def absolute(path: str | os.PathLike[str]) -> str:
    return os.path.abspath(os.path.expanduser(path))


class TransferView(ABC):
    """What the node has last said about a transfer, for both clients."""

    @abstractmethod
    def _view(self) -> api.Transfer: ...

    def __repr__(self) -> str:
        return f"<Transfer {self.name!r}: {self.state}>"

    @property
    def id(self) -> bytes:
        """The transfer's id at this node."""
        return bytes.fromhex(self._view()["id"])

    @property
    def peer(self) -> str:
        """The authenticated address of the other end."""
        return self._view()["peer"]

    @property
    def outgoing(self) -> bool:
        """Whether this node is the sender."""
        return self._view()["outgoing"]

    @property
    def name(self) -> str:
        """The name that the sender gave the file or folder."""
        return self._view()["name"]

    @property
    def size(self) -> int:
        """The bytes of all its files."""
        return self._view()["size"]

    @property
    def progress(self) -> int:
        """The bytes that were hashed, sent or written so far."""
        return self._view()["done"]

    @property
    def state(self) -> api.TransferState:
        """Only `done` proves delivery."""
        return self._view()["state"]


class Transfer(TransferView):
    """A file or a folder on its way, in either direction. Each method brings its properties up to date.

    The node carries on whether or not this object is kept, and with a data folder also after a restart.
    """

    def __init__(self, node: Client, last: api.Transfer) -> None:
        self._node, self._last = node, last

    def _view(self) -> api.Transfer:
        return self._last

    async def accept(self, into: str | os.PathLike[str], *, rename: bool = False) -> None:
        """Starts to write an offer into an existing folder, or resumes a transfer that has failed.

        It never overwrites anything. If a name is taken, the transfer fails, unless it may `rename`.
        """
        self._last = await self._node.call(
            {"do": "get_file", "transfer": self._last["id"], "into": absolute(into), "rename": rename}
        )

    async def cancel(self) -> None:
        """Declines the offer, or ends the transfer at both ends."""
        self._last = await self._node.call({"do": "cancel_transfer", "transfer": self._last["id"]})

    async def refresh(self) -> None:
        """Asks the node for the `state` and the `progress`."""
        for transfer in await self._node.call({"do": "transfers"}):
            if transfer["id"] == self._last["id"]:
                self._last = transfer
                return
        raise InvalidError("that transfer is not known here any more", "not_found")

    async def wait_delivered(self, *, timeout: float | None = None) -> Path:
        """Waits until the recipient has all of it, verified and on disk. Returns its path on this machine.

        Raises `RefusedError` if it fails or is cancelled, and `UnprovenError` after `timeout`, while it goes on.
        """

        async def has_ended() -> bool:
            await self.refresh()
            return self.state in ("done", "failed", "cancelled")

        if self.state != "done" and not await until(self._node, has_ended, timeout, notice="Transfer"):
            raise UnprovenError(f"the transfer is not complete yet; its state is {self.state!r}")
        if self.state != "done":
            why = self._last["error"] or f"the transfer's state is {self.state!r}"
            raise RefusedError(why, "other", self._last["code"] or "failed")
        return Path(self._last["path"] or "")
