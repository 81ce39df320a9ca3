"""A session of the link: its keys and its window (chapter "The Noise link": Data)."""

from __future__ import annotations

from dataclasses import dataclass, field

from .. import tuning
from ..conventions import REKEY, aead_open, aead_seal
from .agreement import Keys
from .packets import Data, Init, LinkDrop, Resp, Why

PER_KEY = 65_536  # NLK-14
LAST_N = 2**20  # NLK-17
WINDOW = 64  # NLK-15
HOUR = 3_600_000
LIFE = 24 * HOUR
WORN_AFTER = {True: 18 * HOUR, False: 21 * HOUR}  # by whether this end is the initiator (NLK-18)
WORN_AT = {True: 786_432, False: 917_504}
AGED_AFTER, AGED_AT = 17 * HOUR, 720_896  # a little before either


class Sending:
    """Numbers from 0, each used once; the key before is gone with the last number under it."""

    def __init__(self, key: bytes) -> None:
        self._key = key
        self.n = 0

    def seal(self, sid: bytes, datagram: bytes) -> Data:
        if self.n and self.n % PER_KEY == 0:
            self._key = REKEY(self._key)
        head = Data(sid, self.n, b"")
        self.n += 1
        return Data(sid, head.n, aead_seal(self._key, head.n, head.head, datagram))


class Receiving:
    """Each number once, and none that lies more than 63 behind the newest."""

    def __init__(self, key: bytes) -> None:
        self._keys = {0: key}  # at most three: the one before, the newest's, and one derived ahead (NLK-16)
        self.top = -1  # the newest number that authenticated
        self._seen = 0  # bit i: the number i below `top` has come

    def open(self, data: Data) -> bytes:
        n, behind = data.n, self.top - data.n
        if n >= LAST_N:
            raise LinkDrop(Why.TOO_FAR)
        if behind >= WINDOW or (behind >= 0 and self._seen >> behind & 1):
            raise LinkDrop(Why.REPLAY)
        epoch, newest = n // PER_KEY, max(self.top, 0) // PER_KEY
        if epoch > newest + 1:
            raise LinkDrop(Why.TOO_FAR)
        if epoch not in self._keys:
            self._keys[epoch] = REKEY(self._keys[newest])
        datagram = aead_open(self._keys[epoch], n, data.head, data.sealed)
        if datagram is None:
            raise LinkDrop(Why.BAD_TAG)
        self._accept(n)
        return datagram

    def _accept(self, n: int) -> None:
        if n > self.top:
            self._seen = (self._seen << n - self.top) & (1 << WINDOW) - 1
            self.top = n
        self._seen |= 1 << self.top - n
        oldest = max(self.top - WINDOW + 1, 0) // PER_KEY
        self._keys = {epoch: key for epoch, key in self._keys.items() if epoch >= oldest}


@dataclass
class Session:
    """`sid` is this end's name for it, `theirs` the other's. `init` and `resp` are there at its responder."""

    initiator: bool
    sid: bytes
    theirs: bytes
    h: bytes
    began: int
    sending: Sending
    receiving: Receiving
    init: Init | None = None
    resp: Resp | None = None
    heard: bool = False  # a DATA of the other end authenticated
    last: int = 0  # when one last did
    knock: int | None = None  # when the first DATA is sent again (NLK-12)
    pause: int = field(default=tuning.HANDSHAKE_PAUSE)

    @property
    def _used(self) -> int:
        return max(self.sending.n, self.receiving.top + 1)

    def worn(self, now: int) -> bool:
        """Whether this end is to begin the next one (NLK-18)."""
        return now >= self.worn_at or self._used >= WORN_AT[self.initiator]

    def aged(self, now: int) -> bool:
        """Whether the other end may be about to, by its own clock and count."""
        return now >= self.began + AGED_AFTER or self._used >= AGED_AT

    @property
    def worn_at(self) -> int:
        return self.began + WORN_AFTER[self.initiator]

    @property
    def ends(self) -> int:
        return self.began + LIFE

    def seal(self, datagram: bytes) -> bytes | None:
        """None where its numbers are used up."""
        return None if self.sending.n >= LAST_N else self.sending.seal(self.theirs, datagram).encode()


def made(initiator: bool, sids: tuple[bytes, bytes], keys: Keys, now: int) -> Session:
    """`sids` are the own name and the other's."""
    send, receive = (keys.i2r, keys.r2i) if initiator else (keys.r2i, keys.i2r)
    return Session(initiator, *sids, keys.h, now, Sending(send), Receiving(receive), last=now)
