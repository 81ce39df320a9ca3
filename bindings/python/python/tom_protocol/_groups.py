"""Groups, and their posts."""

from __future__ import annotations

import os
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Iterable
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from . import api
from ._backend import Backend
from ._errors import InvalidError, UnprovenError, coded
from ._files import absolute
from ._loops import InHand, Loop, Resumed
from ._pages import Feed, Page, Pages, Position
from ._waiting import Stream, until

if TYPE_CHECKING:
    from ._client import Client


@dataclass(frozen=True, slots=True, kw_only=True)
class Member:
    """Somebody in a group, or whom this node has invited to it."""

    address: str
    role: api.MemberRole


@dataclass(frozen=True, slots=True, kw_only=True)
class Post:
    """A post in a group, from an authenticated author."""

    id: bytes
    author: str
    data: bytes = field(repr=False)
    """Empty if the post offers a file."""
    written: int
    """In Unix seconds, by its author's clock."""
    order: bytes = field(repr=False)
    """Sorting by it gives every member the same order of posts."""
    file_name: str | None = None
    """The name of the file or folder that the post offers, if any. `Group.fetch_file` fetches it."""
    file_size: int | None = None
    _place: int = field(default=0, repr=False, compare=False)

    @property
    def text(self) -> str:
        """The data as text. Invalid UTF-8 becomes U+FFFD."""
        return self.data.decode(errors="replace")


def _post(entry: api.Post) -> Post:
    file = entry["file"]
    return Post(
        id=bytes.fromhex(entry["id"]),
        author=entry["author"],
        data=bytes.fromhex(entry["hex"]),
        written=entry["written"],
        order=bytes.fromhex(entry["order"]),
        file_name=file["name"] if file else None,
        file_size=file["size"] if file else None,
        _place=entry["place"],
    )


async def _fetch_posts(backend: Backend, group: str, after: Position, wait: bool) -> Page[Post]:
    entries = await backend.call(
        {"do": "posts", "group": group, "after": after.place, "handled": after.handled, "wait": wait}
    )
    return [(Position(it["place"]), _post(it)) for it in entries]


def _unhandled_places(in_hand: InHand[Post], ahead: Iterable[Post]) -> list[int]:
    return [post._place for post in (*in_hand.unhandled(), *ahead)]


class GroupView(ABC):
    """What the node has last said about a group, for both clients."""

    @abstractmethod
    def _view(self) -> api.Group: ...

    def __repr__(self) -> str:
        return f"<Group {self.name!r}: {self.state}>"

    @property
    def id(self) -> bytes:
        """The same for every member. Unlike the name, it is unique."""
        return bytes.fromhex(self._view()["group"])

    @property
    def name(self) -> str:
        """The name that the owner gave the group."""
        return self._view()["name"]

    @property
    def inviter(self) -> str | None:
        """The authenticated address that has invited this node."""
        return self._view()["inviter"]

    @property
    def state(self) -> api.GroupState:
        """This node's membership, as this object has last seen it. `Client.groups` has the present one."""
        return self._view()["state"]


class Group(GroupView):
    """A group, or an invitation to one. The node stays a member whether or not this object is kept.

    It yields the same as `posts`, but a new loop over it goes on where the last has ended. With a store, it begins
    with the post at which an exception has left that one.
    """

    def __init__(self, node: Client, last: api.Group) -> None:
        self._node, self._last, self._group = node, last, last["group"]
        self._posts: Resumed[Post] | None = None

    def __aiter__(self) -> AsyncIterator[Post]:
        return self._resume()

    def _resume(self) -> Loop[Post]:
        self._posts = self._posts or self._new_reader()
        return Loop(self._posts.next)

    def _new_reader(self) -> Resumed[Post]:
        """Its requests confirm the posts that its loops have handled. Spec GRP-31."""
        backend = self._node._started()
        feed = self._node._feeds_of_groups.setdefault(self._group, Feed(partial(_fetch_posts, backend, self._group)))
        in_hand: InHand[Post] = InHand()
        pages = Pages(backend, feed, partial(_unhandled_places, in_hand))
        return Resumed(backend, Stream(pages.next), in_hand)

    def _view(self) -> api.Group:
        return self._last

    async def invite(self, address: str) -> None:
        """Invites somebody, who has a day to answer. Only the owner and admins may."""
        await self._node.call({"do": "invite_member", "group": self._group, "address": address})

    async def accept(self, *, timeout: float | None = 10) -> None:
        """Accepts the invitation, and returns once this node is a member. That takes the inviter's answer.

        Without one it raises `UnprovenError` after `timeout`, but the acceptance stands.
        """

        async def is_answered() -> bool:
            groups = await self._node.call({"do": "groups"})
            known = [it for it in groups if it["group"] == self._group]
            self._last = known[0] if known else {**self._last, "state": "left"}
            return self.state != "joining"

        await self._node.call({"do": "accept_invitation", "group": self._group})
        if not await until(self._node, is_answered, timeout, notice="Group"):
            raise coded(UnprovenError("the inviter has not answered yet; the acceptance stands"), "awaits_peer")
        if self.state != "member":
            raise InvalidError("the invitation has been withdrawn, or has expired", "not_found")

    async def decline(self) -> None:
        """Declines the invitation, and tells the inviter."""
        await self._node.call({"do": "decline_invitation", "group": self._group})
        self._last["state"] = "left"

    async def remove(self, address: str) -> None:
        """Removes a member, or withdraws an invitation."""
        await self._node.call({"do": "remove_member", "group": self._group, "address": address})

    async def leave(self, *, force: bool = False) -> None:
        """Leaves the group. Without `force` it refuses while some of this node's posts are not proven."""
        await self._node.call({"do": "leave_group", "group": self._group, "force": force})
        self._last["state"] = "left"

    async def members(self) -> list[Member]:
        """The members, and those whom this node has invited."""
        members = await self._node.call({"do": "members", "group": self._group})
        return [Member(address=it["address"], role=it["role"]) for it in members]

    async def post(self, data: bytes | bytearray) -> Post:
        """Posts up to 16,384 bytes to the present members. `wait_delivered` waits for their proofs."""
        return _post(await self._node.call({"do": "post", "group": self._group, "hex": data.hex()}))

    async def post_file(self, path: str | os.PathLike[str]) -> Post:
        """Posts a file or a folder. Members fetch it from any member that has it."""
        return _post(await self._node.call({"do": "post_file", "group": self._group, "path": absolute(path)}))

    async def fetch_file(self, post: Post, into: str | os.PathLike[str], *, rename: bool = False) -> Path:
        """Writes a post's file into an existing folder, and returns its path once it is complete.

        It never overwrites anything. If a name is taken, it fails, unless it may `rename`.
        """
        fetched = await self._node.call(
            {"do": "fetch_file", "group": self._group, "post": post.id.hex(), "into": absolute(into), "rename": rename}
        )
        return Path(fetched["path"] or "")

    def posts(self) -> AsyncIterator[Post]:
        """Yields the unread posts and those of the last day, with this node's own, and then each new one.

        Each call starts anew. It ends when the node closes, or has forgotten the group. The node keeps a post beyond
        its day until a loop has handled it and asks the node for more.
        """
        return Loop(self._new_reader().next)

    async def unproven(self, post: Post) -> list[str]:
        """The members that have not proven one of this node's posts yet."""
        proofs = await self._node.call({"do": "proofs", "group": self._group, "post": post.id.hex()})
        return [it["address"] for it in proofs if not it["proven"]]

    async def wait_delivered(self, post: Post, *, timeout: float | None = None) -> None:
        """Waits until every other member has proven one of this node's posts, or raises `UnprovenError`.

        A post for nobody is never delivered, and raises at once. So does one that can get no further proof, with the
        code `expired` or `retired`.
        """

        async def is_delivered() -> bool:
            proofs = await self._node.call({"do": "proofs", "group": self._group, "post": post.id.hex()})
            if not proofs:
                raise coded(UnprovenError("the group had no other member when this was posted"), "failed")
            codes = {it.get("code") or "unproven" for it in proofs if not it["proven"]}
            if codes and "unproven" not in codes:
                error = UnprovenError("some members have not proven the post, and the node has stopped trying")
                raise coded(error, "expired" if "expired" in codes else "retired")
            return not codes

        if not await until(self._node, is_delivered, timeout, notice="Proven"):
            raise UnprovenError("some members have not proven the post yet")
