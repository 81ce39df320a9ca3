"""Transfers of files and folders."""

from __future__ import annotations

import asyncio
import os
from abc import ABC, abstractmethod
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from . import api
from ._bridge import as_millis, deadline_after
from ._errors import InvalidError, RefusedError, UnprovenError
from ._watches import has_ended

if TYPE_CHECKING:
    from ._client import Client

# The most that a node can be asked to wait: seven weeks.
_LONGEST_WAIT_MS = 2**32 - 1
# A wait whose time is up asks once more, but an attached node may be away.
_LAST_LOOK_S = 2


def absolute(path: str | os.PathLike[str]) -> str:
    return os.path.abspath(os.path.expanduser(path))


def wait_for_room_ms(timeout: float | None) -> int:
    return _LONGEST_WAIT_MS if timeout is None else as_millis(timeout)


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

    One that you have sent or accepted learns of its end by itself, and keeps it. The node carries on whether or not
    this object is kept, and with a data folder also after a restart.
    """

    def __init__(self, node: Client, last: api.Transfer) -> None:
        self._node, self._last = node, last
        self._end: asyncio.Task[api.Transfer] | None = None

    def _view(self) -> api.Transfer:
        end = self._end
        if end is not None and end.done() and not end.cancelled() and end.exception() is None:
            return end.result()
        return self._last

    def _update(self, view: api.Transfer) -> None:
        """Only `done` is final: a transfer that has failed can be resumed."""
        if self.state != "done":
            self._last = view
            if self._end is not None and self._end.done():
                self._end = None

    def _watch(self) -> asyncio.Task[api.Transfer]:
        self._last = self._view()
        self._end = self._node._watches.end_of(self._node, self._last["id"])
        return self._end

    async def accept(self, into: str | os.PathLike[str], *, rename: bool = False, timeout: float | None = None) -> None:
        """Starts to write an offer into an existing folder, or resumes a transfer that has failed.

        It never overwrites anything. If a name is taken, the transfer fails, unless it may `rename`.
        While too many transfers are under way it waits, and after `timeout` raises with the code `limit`.
        """
        request: api.GetFileRequest = {
            "do": "get_file",
            "transfer": self._last["id"],
            "into": absolute(into),
            "rename": rename,
            "wait_ms": wait_for_room_ms(timeout),
        }
        self._update(await self._node.call(request))
        self._watch()

    async def cancel(self) -> None:
        """Declines the offer, or ends the transfer at both ends."""
        self._update(await self._node.call({"do": "cancel_transfer", "transfer": self._last["id"]}))

    async def refresh(self) -> None:
        """Asks the node for the `state` and the `progress`."""
        if self.state == "done":
            return
        try:
            self._update(await self._node.call({"do": "transfer_status", "transfer": self._last["id"]}))
        except InvalidError as error:
            if error.code != "not_found" or not has_ended(self._view()):
                raise

    async def wait_delivered(self, *, timeout: float | None = None) -> Path:
        """Waits until the recipient has all of it, verified and on disk. Returns its path on this machine.

        Raises `RefusedError` if it fails or is cancelled, and `UnprovenError` after `timeout`, while it goes on.
        """
        deadline = deadline_after(timeout)
        if self.state != "done":
            await self._wait_for_end(deadline)
        view = self._view()
        if not has_ended(view):
            raise UnprovenError(f"the transfer is not complete yet; its state is {self.state!r}")
        if view["state"] != "done":
            why = view["error"] or f"the transfer's state is {self.state!r}"
            raise RefusedError(why, "other", view["code"] or "failed")
        return Path(view["path"] or "")

    async def _wait_for_end(self, deadline: float | None) -> None:
        now = asyncio.get_running_loop().time
        end = self._watch()
        await asyncio.wait([end], timeout=None if deadline is None else deadline - now())
        if not end.done() or end.cancelled():
            with suppress(asyncio.TimeoutError):
                await asyncio.wait_for(self.refresh(), _LAST_LOOK_S)
            return
        try:
            end.result()
        except InvalidError:
            # This raises if the node has forgotten a transfer whose end is not known here.
            await self.refresh()


class Offers:
    """Hands out each unanswered offer once. It asks before each, since one may be withdrawn meanwhile."""

    def __init__(self, node: Client) -> None:
        self._node = node
        self._seen: set[str] = set()

    async def next(self) -> Transfer:
        while True:
            present = await self._node.call({"do": "offers"})
            self._seen.intersection_update(offer["id"] for offer in present)
            for offer in present:
                if offer["id"] not in self._seen:
                    self._seen.add(offer["id"])
                    return Transfer(self._node, offer)
            news = self._node._watches.news_of_offers(self._node, list(self._seen))
            # Others share it, so it outlives a cancellation.
            await asyncio.wait([news])
            if not news.cancelled():
                news.result()
