"""The codes of calls and streams."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from ..scene import ABSENT, Scene, restart
from ..table import situation
from ..verdicts import GLANCE_MS, PATIENCE_MS, code_of, expect, until
from .codes import raises

FIXED_LIMIT = "`tom connect` gives up after 10 s, so a slow machine would decide the cell"


def provide(scene: Scene, service: str, use: Callable[[], object], then: Callable[[int], object]) -> None:
    """The friend accepts the stream or call that `use` makes, and gives its number to `then`."""
    friend = scene.friend
    friend.ask("serve", service=service, public=True, deferred=True)
    with ThreadPoolExecutor() as pool:
        using = pool.submit(use)
        then(friend.connect().ask("accept", service=service)["stream"])
        using.result()


@raises("service_taken", shared=True)
def served_twice(scene: Scene) -> None:
    scene.door.ask("serve", service="twice")
    scene.door.ask("serve", service="twice")


@raises("no_provider", shared=True)
def unlisted_service(scene: Scene) -> None:
    scene.door.ask("call", service="unlisted", to=[], hex="", deadline_ms=GLANCE_MS)


@raises("no_answer", shared=True)
def absent_provider(scene: Scene) -> None:
    scene.door.call(ABSENT, "web", deadline_ms=GLANCE_MS)


@raises("no_service", shared=True)
def unknown_service(scene: Scene) -> None:
    scene.door.call(scene.friend.address, "unknown")


@situation("a call that is too large has that code", shared=True)
def long_call(scene: Scene) -> None:
    expect("the code", code_of(lambda: scene.door.call(ABSENT, "web", hex="00" * 120_001)), "too_large")


@raises("grant_revoked", shared=True)
def revoked_grant(scene: Scene) -> None:
    friend = scene.friend
    friend.ask("serve", service="revoked")
    grant = friend.ask("grant", holder=scene.door.address, service="revoked")["grant"]
    friend.ask("revoke", grant=grant)
    scene.door.call(friend.address, "revoked", grant=grant)


@raises("grant_expired", shared=True)
def expired_grant(scene: Scene) -> None:
    friend = scene.friend
    friend.ask("serve", service="expired")
    grant = friend.ask("grant", holder=scene.door.address, service="expired", life_s=1)["grant"]
    until("the grant's end", lambda: all(it["grant"] != grant for it in friend.ask("grants")))
    scene.door.call(friend.address, "expired", grant=grant)


@raises("aborted", shared=True)
def dropped_call(scene: Scene) -> None:
    door, friend, to = scene.door, scene.friend, scene.friend.address
    provide(scene, "drops", lambda: door.call(to, "drops"), lambda stream: friend.ask("stream_close", stream=stream))


@raises("provider_refused", shared=True, command=FIXED_LIMIT)
def refused_stream(scene: Scene) -> None:
    door, friend, to = scene.door, scene.friend, scene.friend.address
    provide(
        scene,
        "refuses",
        lambda: door.ask("connect", service="refuses", to=[to], deadline_ms=PATIENCE_MS),
        lambda stream: friend.ask("stream_close", stream=stream),
    )


@raises("stream_lost", command=FIXED_LIMIT)
def provider_restarts(scene: Scene) -> None:
    door, friend = scene.door, scene.friend
    friend.ask("serve", service="web", public=True)
    stream = door.ask("connect", service="web", to=[friend.address], deadline_ms=PATIENCE_MS)["stream"]
    restart(friend)
    door.ask("stream_write", stream=stream, hex="00")
    door.ask("stream_read", stream=stream)
