"""The requests that wait in a node for the ends of transfers, and for offers."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

from . import api
from ._streams import spawn

if TYPE_CHECKING:
    from ._client import Client


def has_ended(transfer: api.Transfer) -> bool:
    return transfer["state"] in ("done", "failed", "cancelled")


class Watches:
    """All who wait for the same thing share one request, since an attached node cannot cancel a single one."""

    def __init__(self) -> None:
        # Only transfers under way are in here, so the node's limit of those bounds it.
        self._ends: dict[str, asyncio.Task[api.Transfer]] = {}
        self._offers: asyncio.Task[list[api.Transfer]] | None = None

    def end_of(self, node: Client, id: str) -> asyncio.Task[api.Transfer]:
        def forget(task: asyncio.Task[api.Transfer]) -> None:
            if self._ends.get(id) is task:
                del self._ends[id]

        if id not in self._ends or self._ends[id].done():
            request: api.TransferStatusRequest = {"do": "transfer_status", "transfer": id, "wait": True}
            self._ends[id] = spawn(node.call(request))
            self._ends[id].add_done_callback(forget)
        return self._ends[id]

    def news_of_offers(self, node: Client, known: list[str]) -> asyncio.Task[list[api.Transfer]]:
        """Ends when the unanswered offers may be others than these."""
        if self._offers is None or self._offers.done():
            self._offers = spawn(node.call({"do": "offers", "known": known, "wait": True}))
        return self._offers
