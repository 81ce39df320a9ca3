"""The codes of groups."""

from ..scene import Scene
from ..verdicts import until
from .codes import raises


def join_friends_group(scene: Scene) -> str:
    door, friend = scene.door, scene.friend
    group: str = friend.ask("create_group", name="club")["group"]
    friend.ask("invite_member", group=group, address=door.address)
    until("the invitation", lambda: door.ask("groups"))
    door.ask("accept_invitation", group=group)
    until("the membership", lambda: door.ask("groups")[0]["state"] == "member")
    return group


@raises("limit")
def too_many_groups(scene: Scene) -> None:
    for number in range(65):
        scene.door.ask("create_group", name=f"club{number}")


@raises("unproven_posts")
def leaving_after_a_post(scene: Scene) -> None:
    group = join_friends_group(scene)
    scene.friend.kill()
    scene.door.ask("post", group=group, hex="00")
    scene.door.ask("leave_group", group=group)
