"""All links of one node over one medium (chapter "The Noise link"): whose a packet is, and who may begin one."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable

from ..entropy import Fresh, Stream
from ..identity import Identity, x_public
from .agreement import check_mac1, read_init
from .events import Address, Event, Packet
from .gate import Gate
from .packets import Cookie, Data, Init, Init2, LinkDrop, Resp, Why, parse
from .peer import Peer

REMEMBERED = 4_096  # peers whose newest time is known, beyond those with a link (NLK-11)


class End:
    """Time, packets and datagrams go in; `drain` gives what is to be done. `accepts` says who may dial this end,
    `probes` after how many milliseconds without a word an initiator asks whether the other end is there."""

    def __init__(
        self,
        me: Identity,
        seed: bytes,
        room: int = 256,
        accepts: Callable[[bytes], bool] = lambda pk: True,
        probes: int | None = None,
        fresh: Fresh | None = None,
    ) -> None:
        self.me = me
        self.probes = probes
        self.drops: Counter[Why] = Counter()
        self._room = room
        self._accepts = accepts
        self._stream = Stream(seed, "link", fresh)
        self._gate = Gate(Stream(seed, "link-gate", fresh))
        self._ahead: int | None = None  # of wall time, before the monotonic clock
        self._peers: dict[bytes, Peer] = {}
        self._names: dict[bytes, Peer] = {}  # what a packet may name, as `Peer.names` has it
        self._due: dict[bytes, int | None] = {}  # when a peer has something to do
        self._newest: dict[bytes, int] = {}  # the newest time each peer began a handshake at
        self._out: list[Event] = []

    def clock(self, now: int, unix_ms: int) -> None:
        self._ahead = unix_ms - now

    # The node's side

    def dial(self, now: int, pk: bytes, places: tuple[Address, ...]) -> bool:
        """False where there is no room. Up, or DialFailed, comes within a minute; nothing of what is up already."""
        peer = self._peer(pk)
        if peer is None:
            return False
        if peer.current is None:
            if peer.dialled is None:
                peer.dial(now, places)
            else:
                peer.dial_also(places)
            self._index(now, peer)
        return True

    def send(self, now: int, pk: bytes, datagram: bytes) -> bool:
        peer = self._peers.get(pk)
        if peer is None or not peer.send(now, datagram):
            return False
        self._due[pk] = peer.deadline(now)
        return True

    def close(self, pk: bytes) -> None:
        """Without the CLOSED of long frames, the other end finds out when nobody answers it."""
        peer = self._peers.pop(pk, None)
        if peer is not None:
            self._forget(peer)

    def drain(self) -> list[Event]:
        out, self._out = self._out, []
        return out

    # The medium's side

    def receive(self, now: int, source: Address, raw: bytes) -> None:
        """A packet is used, or dropped under its number and changes nothing."""
        try:
            packet = parse(raw)
            if isinstance(packet, (Init, Init2)):
                self._on_init(now, source, packet)
                return
            peer = self._on_known(now, source, packet)
        except LinkDrop as drop:
            self.drops[drop.why] += 1
            return
        self._index(now, peer)

    def _on_known(self, now: int, source: Address, packet: Resp | Cookie | Data) -> Peer:
        if isinstance(packet, Resp):
            check_mac1(self.me, packet)
        name = packet.sid if isinstance(packet, Data) else packet.sid_i
        peer = self._names.get(name)
        if peer is None or peer.began(name) == isinstance(packet, Data):  # a handshake has no DATA, a session nothing else
            raise LinkDrop(Why.UNKNOWN_SID)
        if isinstance(packet, Data):
            peer.on_data(now, source, packet)
        elif isinstance(packet, Resp):
            peer.on_resp(now, source, packet)
        else:
            peer.on_cookie(now, packet)
        return peer

    def _on_init(self, now: int, source: Address, packet: Init | Init2) -> None:
        init = packet.init if isinstance(packet, Init2) else packet
        check_mac1(self.me, init)
        if self._came_before(source, init):
            return
        cookie = self._gate.pass_(now, repr(source).encode(), packet)
        if cookie is not None:
            self.put(source, cookie.encode())
            return
        read = read_init(self.me, init)
        if read.pk == self.me.pk or not self._accepts(read.pk):
            raise LinkDrop(Why.WRONG_PEER)
        if read.t_ms and read.t_ms <= self._newest.get(read.pk, 0):
            raise LinkDrop(Why.STALE)
        peer = self._peer(read.pk)
        if peer is None:
            raise LinkDrop(Why.WRONG_PEER)
        peer.on_init(now, source, read)
        self._index(now, peer)
        self._remember(read.pk, read.t_ms)

    def _came_before(self, source: Address, init: Init) -> bool:
        """The same answer again for the one answered last, none for one that a session came from (NLK-11)."""
        peer = self._names.get(init.raw)
        if peer is None:
            return False
        if peer.answered is None or peer.answered.init != init or peer.answered.resp is None:
            raise LinkDrop(Why.STALE)
        self.put(source, peer.answered.resp.raw)
        return True

    def _remember(self, pk: bytes, t_ms: int) -> None:
        newest = max(t_ms, self._newest.pop(pk, 0))
        if len(self._newest) >= REMEMBERED + self._room:
            del self._newest[next(it for it in self._newest if it not in self._peers)]  # NLK-29
        self._newest[pk] = newest

    # Tables

    def _peer(self, pk: bytes) -> Peer | None:
        """None where there is no room. Who dialled and was not heard of since gives way."""
        peer = self._peers.get(pk)
        if peer is not None:
            return peer
        if len(self._peers) >= self._room:
            unheard = next((p for p in self._peers.values() if p.current is None and p.dialled is None), None)
            if unheard is None:
                return None
            self.close(unheard.pk)
        peer = self._peers[pk] = Peer(self, pk)
        return peer

    def _index(self, now: int, peer: Peer) -> None:
        """After whatever may have changed what a peer holds, or waits for."""
        self._forget(peer)
        peer.named = peer.names()
        if peer.named:
            self._names.update(dict.fromkeys(peer.named, peer))
            self._due[peer.pk] = peer.deadline(now)
        else:
            self._peers.pop(peer.pk, None)

    def _forget(self, peer: Peer) -> None:
        self._due.pop(peer.pk, None)
        for name in peer.named:
            self._names.pop(name, None)

    # Time

    def deadline(self, now: int) -> int | None:
        first = min((at for at in self._due.values() if at is not None), default=None)
        return None if first is None else max(now, first)

    def run(self, now: int) -> None:
        for peer in [self._peers[pk] for pk, at in self._due.items() if at is not None and at <= now]:
            peer.run(now)
            self._index(now, peer)

    # What peers use

    def put(self, to: Address, raw: bytes) -> None:
        self._out.append(Packet(to, raw))

    def emit(self, event: Event) -> None:
        self._out.append(event)

    def wall_ms(self, now: int) -> int:
        return 0 if self._ahead is None else self._ahead + now

    def draw(self, size: int) -> bytes:
        return self._stream.draw(size)

    def below(self, bound: int) -> int:
        return int.from_bytes(self._stream.draw(4), "little") % bound

    def draw_sid(self) -> bytes:
        """Unlike every other name in use here (NLK-2)."""
        while (sid := self._stream.draw(4)) in self._names:
            pass
        return sid

    def draw_named(self) -> bytes:
        """An ephemeral whose public key begins with such a name (NLK-3)."""
        while x_public(ephemeral := self._stream.draw(32))[:4] in self._names:
            pass
        return ephemeral
