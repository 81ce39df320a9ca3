"""The pairs of homes, and what must hold for each."""

from dataclasses import dataclass, replace
from enum import Enum, auto

from .network import Nat, Ports

RESTRICTED = (Nat(),)
SYMMETRIC = (Nat(Ports.RANDOM),)
SEQUENTIAL = (Nat(Ports.SEQUENTIAL),)
CARRIER = (Nat(timeout=30, inside="100.64"), Nat(timeout=30))
ACCEPTING = (Nat(accepts=True),)
BLOCKED = (Nat(blocks_udp=True),)
IPV6 = (Nat(ipv6=True),)
SYMMETRIC_AND_IPV6 = (Nat(Ports.RANDOM, dual_stack=True),)


class Change(Enum):
    """What happens to one home after the first messages."""

    RESTART = "router restarts"
    FORGET = "mappings time out"
    MOBILE = "to mobile data"
    WIFI = "back to Wi-Fi"
    SLEEP = "sleeps 40 s"
    UNBLOCK = "UDP unblocked"
    OUTAGE = "the line fails"
    REPAIR = "the line is back"


class Story(Enum):
    """What happens to two homes that have only an invite and the DHT."""

    MEET = auto()
    NEW_ADDRESSES = auto()
    NEED_RELAY = auto()
    NO_DHT = auto()
    AWAY = auto()
    NOT_CHOSEN = auto()
    ABSENT = auto()
    MOVES = auto()
    FIVE_FRIENDS = auto()
    JUST_LEFT = auto()
    OLD_PROGRAM = auto()


@dataclass(frozen=True)
class Row:
    """Node a sends to node b. Each sits behind its routers; without any, b shares those of a."""

    a: tuple[Nat, ...] = RESTRICTED
    b: tuple[Nat, ...] = RESTRICTED
    # Seconds from the first proof to a direct link. None if the relay is enough.
    goal: float | None = 0.4
    low_ports: bool = False
    # The homes stay out of the open network.
    closed: bool = False
    # The homes that run tom-smol, which has only the Noise link.
    noise: str = ""
    changes: tuple[tuple[str, Change], ...] = ()
    # The homes meet by a's invite, and know no seed.
    invite: bool = False
    story: Story | None = None
    # The DHT is the model of real size, and not libtorrent's nodes.
    model: bool = False
    # The commands that run this row when none is named.
    default_for: tuple[str, ...] = ("measure", "check")
    # Whether it has an outcome that `check` can expect.
    has_outcome: bool = True

    @property
    def has_random_ports(self) -> bool:
        """Whether a node is ever behind a NAT that draws its ports at random, as that of mobile data does."""
        is_mobile = any(change is Change.MOBILE for _, change in self.changes)
        return is_mobile or any(nat.ports is Ports.RANDOM for nat in self.a + self.b)


def meeting(story: Story, a: tuple[Nat, ...] = RESTRICTED, b: tuple[Nat, ...] = RESTRICTED) -> Row:
    return Row(a, b, goal=None, invite=True, story=story)


def on_model(story: Story) -> Row:
    return replace(meeting(story), model=True)


ROWS = {
    "restricted": Row(),
    "symmetric-restricted": Row(SYMMETRIC, RESTRICTED, 3),
    "restricted-symmetric": Row(RESTRICTED, SYMMETRIC, 3),
    "symmetric": Row(SYMMETRIC, SYMMETRIC, None),
    "symmetric-low-ports": Row(SYMMETRIC, SYMMETRIC, 10, low_ports=True),
    "sequential": Row(SEQUENTIAL, SEQUENTIAL, 10),
    # In the open network, these would link through their peer records before any message.
    "same-nat": Row(RESTRICTED, (), 0.2, closed=True),
    "same-nat-hairpin": Row((Nat(hairpin=True),), (), 0.2, closed=True),
    "double": Row(RESTRICTED * 2, RESTRICTED * 2),
    "carrier": Row(CARRIER, CARRIER),
    "carrier-closed": Row(CARRIER, CARRIER, closed=True),
    "accepting": Row(ACCEPTING, RESTRICTED, 10),
    "both-accepting": Row(ACCEPTING, ACCEPTING, None),
    "udp-blocked": Row(BLOCKED, RESTRICTED, None),
    "nat64": Row(IPV6, RESTRICTED, 3),
    "ipv6": Row(IPV6, IPV6),
    "noise": Row(noise="ab"),
    "noise-symmetric": Row(SYMMETRIC, RESTRICTED, 3, noise="ab"),
    "noise-mixed": Row(SYMMETRIC, RESTRICTED, 3, noise="b"),
    "noise-nat64": Row(IPV6, RESTRICTED, 3, noise="ab"),
    "invite-mapped": Row((Nat(maps=True),), goal=None, invite=True),
    "invite-relayed": Row(goal=None, invite=True),
    "udp-unblocked": Row(BLOCKED, RESTRICTED, None, changes=(("a", Change.UNBLOCK),)),
    "restart": Row(changes=(("a", Change.RESTART), ("b", Change.RESTART))),
    "timeout": Row(changes=(("a", Change.FORGET), ("b", Change.FORGET))),
    "mobile": Row(changes=(("a", Change.MOBILE), ("a", Change.WIFI), ("b", Change.MOBILE), ("b", Change.WIFI))),
    "sleep": Row(changes=(("a", Change.SLEEP),)),
    "meet": meeting(Story.MEET),
    "meet-carrier": meeting(Story.MEET, CARRIER, CARRIER),
    "meet-ipv6": meeting(Story.MEET, SYMMETRIC_AND_IPV6, SYMMETRIC_AND_IPV6),
    "meet-random-maker": meeting(Story.MEET, a=SYMMETRIC),
    "meet-random-joiner": meeting(Story.MEET, b=SYMMETRIC),
    "meet-accepting": replace(meeting(Story.MEET, a=ACCEPTING), default_for=("measure",), has_outcome=False),
    "meet-off": meeting(Story.NOT_CHOSEN),
    "meet-no-dht": meeting(Story.NO_DHT),
    "meet-away": meeting(Story.AWAY),
    "meet-random-both": meeting(Story.NEED_RELAY, SYMMETRIC, SYMMETRIC),
    "meet-restart": meeting(Story.NEW_ADDRESSES),
    "meet-old": replace(meeting(Story.OLD_PROGRAM), default_for=()),
    "meet-absent": replace(meeting(Story.ABSENT), default_for=(), has_outcome=False),
    "meet-model": on_model(Story.MEET),
    "meet-model-five": on_model(Story.FIVE_FRIENDS),
    "meet-model-moves": on_model(Story.MOVES),
    "meet-model-left": replace(on_model(Story.JUST_LEFT), default_for=("measure",), has_outcome=False),
}
