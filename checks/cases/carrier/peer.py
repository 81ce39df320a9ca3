"""The other end of `tom node --carrier stdio`, written from the book alone.

Usage: peer.py initiator|responder COMMAND...

It starts COMMAND, a node of the open network, takes the given part in the handshake, and prints where the node says
that it is. It has one session with one key, and leaves out pace, renewal and liveness.
"""

import os
import select
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, field

import layouts
from layouts import Fields
from tom import content, envelope, handshake
from tom.conventions import aead_open, aead_seal, le, un_le
from tom.identity import Identity, address_of
from tom.noiselink import agreement, packets

PATIENCE = 60
PAUSE = 0.5  # before a step of the opening is repeated, or a PING is sent
WHEREABOUTS, HELLO, ENVELOPE, GATEWAY = 0, 1, 2, 40
OPEN_NETWORK_FEATURES = 0b101_1001
LINK = 7  # the number that this end gives the link as responder


def check(holds: object, what: str) -> None:
    if not holds:
        sys.exit(f"not so: {what}")


class Pipes:
    """Cells to and from the node."""

    def __init__(self, node: subprocess.Popen[bytes]) -> None:
        assert node.stdin and node.stdout
        self.to_node = node.stdin.fileno()
        self.from_node = node.stdout.fileno()
        self.unread = b""

    def send(self, cell: bytes) -> None:
        os.write(self.to_node, layouts.on_stream(cell))

    def receive(self) -> list[bytes]:
        if not select.select([self.from_node], [], [], 0.05)[0]:
            return []
        data = os.read(self.from_node, 65536)
        check(data, "the node keeps running")
        whole, zero, self.unread = (self.unread + data).rpartition(b"\0")
        return layouts.read_stream(whole + zero)

    def ask(self, cell: bytes, what: str, is_answer: Callable[[bytes], object]) -> bytes:
        """Repeats a step of the opening until the next one arrives (CAR-6)."""
        for _ in range(PATIENCE):
            self.send(cell)
            again = time.monotonic() + 1
            while time.monotonic() < again:
                for answer in filter(is_answer, self.receive()):
                    return answer
        sys.exit(f"no {what}")


@dataclass
class Direction:
    """One direction of a session. `sid` is the receiver's."""

    key: bytes
    sid: bytes

    def head(self, n: int) -> bytes:
        return packets.Data(self.sid, n, b"").head

    def seal(self, n: int, plain: bytes) -> bytes:
        return n.to_bytes(2, "big") + aead_seal(self.key, n, self.head(n), plain)

    def open(self, cell: bytes) -> tuple[int, bytes]:
        """This short session never needs more than the 15 bits of CAR-5."""
        n = int.from_bytes(cell[:2], "big")
        plain = aead_open(self.key, n, self.head(n), cell[2:])
        check(plain is not None, f"cell {n} authenticates")
        return n, plain or b""


@dataclass
class Lane:
    """The receiving end of a lane."""

    offset: int = 0
    ahead: dict[int, int] = field(default_factory=dict)
    unread: bytearray = field(default_factory=bytearray)

    def take(self, offset: int, data: bytes) -> list[tuple[int, bytes]]:
        """The frames that this piece completes."""
        self.ahead.update((at, byte) for at, byte in enumerate(data, offset) if at >= self.offset)
        while self.offset in self.ahead:
            self.unread.append(self.ahead.pop(self.offset))
            self.offset += 1
        frames = []
        while len(self.unread) >= (end := 3 + un_le(bytes(self.unread[1:3]))):
            frames.append((self.unread[0], bytes(self.unread[3:end])))
            del self.unread[:end]
        return frames


class Link:
    """Records in one session. It loses the first cell with a PIECE that the node sends."""

    def __init__(self, pipes: Pipes, out: Direction, back: Direction) -> None:
        self.pipes, self.out, self.back = pipes, out, back
        self.n = 0
        self.last_sent = 0.0
        self.offsets = [0, 0, 0]
        self.in_flight: dict[int, bytes] = {}
        self.withheld: set[int] = set()
        self.arrived: set[int] = set()
        self.lost_piece: Fields | None = None
        self.lanes = [Lane(), Lane(), Lane()]
        self.frames: list[tuple[int, int, bytes]] = []  # lane, type and body
        self.terms: list[Fields] = []
        self.closed = False

    def send(self, record: bytes, lose: bool = False) -> None:
        if lose:
            self.withheld.add(self.n)
        else:
            self.pipes.send(self.out.seal(self.n, record))
        if layouts.PIECE <= record[0] < layouts.PING:
            self.in_flight[self.n] = record
        self.n += 1
        self.last_sent = time.monotonic()

    def write(self, lane: int, data: bytes, lose: bool = False) -> None:
        self.send(layouts.piece(lane, self.offsets[lane], data), lose)
        self.offsets[lane] += len(data)

    def bodies(self, lane: int, ftype: int) -> list[bytes]:
        return [body for *key, body in self.frames if key == [lane, ftype]]

    def until(self, what: str, done: Callable[[], object], repeat: bytes = b"") -> None:
        end = time.monotonic() + PATIENCE
        while not done():
            check(time.monotonic() < end and not self.closed, what)
            if (repeat or self.in_flight) and time.monotonic() > self.last_sent + PAUSE:
                self.send(repeat or bytes([layouts.PING]))
            for cell in self.pipes.receive():
                if cell[0] < 0x80:
                    self.take(cell)

    def take(self, cell: bytes) -> None:
        n, plain = self.back.open(cell)
        check(n not in self.arrived, "each n is used once (NLK-13)")
        records = layouts.read_records(plain)
        check(records, f"the cell {plain.hex()} has a record (CAR-9)")
        check(self.terms or records[0]["record"] == "TERMS", "the session begins with TERMS (CAR-7)")
        if self.lost_piece is None and records[-1]["record"] == "PIECE":
            self.lost_piece = records[-1]
            return
        self.arrived.add(n)
        for record in records:
            self.use(record)
        if any(record["record"] in ("PIECE", "PING") for record in records):
            newest = max(self.arrived)
            bitmap = sum(1 << i for i in range(32) if newest - i in self.arrived)
            self.send(layouts.receipt(newest, bitmap))

    def use(self, record: Fields) -> None:
        match record["record"]:
            case "TERMS":
                self.terms.append(record)
            case "PIECE":
                lane = record["lane"]
                self.frames += [(lane, *it) for it in self.lanes[lane].take(record["offset"], record["data"])]
            case "RECEIPT":
                self.repair(record["newest"], record["bitmap"])
            case "CLOSED":
                self.closed = True
            case "frames":
                sys.exit("frames left outside the lanes, though the link is not metered (CAR-16)")

    def repair(self, newest: int, bitmap: int) -> None:
        """CAR-14, with the threshold of three cells alone: PINGs supply the later cells."""
        named = {newest - i for i in range(32) if bitmap >> i & 1}
        check(newest < self.n and not named & self.withheld, "a receipt names only cells that have arrived")
        for n in named:
            self.in_flight.pop(n, None)
        for n in [n for n in self.in_flight if n + 3 <= newest]:
            self.send(self.in_flight.pop(n))


def identity_beside(pk: bytes, lower: bool) -> Identity:
    """The lower key dials (CAR-4)."""
    while True:
        me = Identity(os.urandom(32))
        if (me.pk < pk) == lower:
            return me


def dial(pipes: Pipes, me: Identity, pk: bytes) -> Link:
    begun = agreement.begin(me, pk, os.urandom(4), os.urandom(32), 0)
    resp = packets.Resp(pipes.ask(begun.init.raw, "RESP", lambda cell: cell[0] == packets.RESP))
    agreement.check_mac1(me, resp)
    keys = agreement.read_resp(me, begun, resp)
    link = Link(pipes, Direction(keys.i2r, resp.sid_r), Direction(keys.r2i, resp.sid_i))
    link.until("TERMS are answered (CAR-7)", lambda: link.terms, repeat=layouts.terms(0))
    check(link.terms[0]["link"], "the responder draws a number (CAR-7)")
    return link


def be_dialled(pipes: Pipes, me: Identity, pk: bytes) -> Link:
    init = packets.Init(pipes.ask(layouts.KNOCK + me.pk, "INIT", lambda cell: cell[0] == packets.INIT))
    agreement.check_mac1(me, init)
    read = agreement.read_init(me, init)
    check(read.pk == pk, "the INIT is from the key that knocked")
    resp, keys = agreement.answer(read, os.urandom(32))
    pipes.send(resp.raw)
    link = Link(pipes, Direction(keys.r2i, resp.sid_i), Direction(keys.i2r, resp.sid_r))
    link.until("unanswered TERMS are repeated (CAR-6)", lambda: len(link.terms) > 1)
    check(all(it["link"] == 0 for it in link.terms), "an initiator without a link sends 0 (CAR-7)")
    link.send(layouts.terms(LINK))
    return link


def greet(link: Link) -> None:
    # Version 1, a leaf, frames of 1,255 bytes, no clock and no features.
    link.write(0, layouts.frame(HELLO, bytes.fromhex("01 01 e709 00 00")))
    link.until("the lost PIECE is repaired (CAR-14)", lambda: link.bodies(0, HELLO))
    check(link.frames[0][:2] == (0, HELLO), "HELLO is the first frame (LNK-8)")
    hello = link.bodies(0, HELLO)[0]
    check(hello[0] == 1, "the HELLO has version 1")
    # After the profile come varints: max_frame, the Option's byte, perhaps the time, and features.
    ends = [at for at in range(2, len(hello)) if hello[at] < 0x80]
    check(not hello[ends[-2] + 1] & OPEN_NETWORK_FEATURES, "a spare link stays out of the open network (CAR-20)")


def repeat_terms(link: Link) -> None:
    answers = len(link.terms)
    link.until("repeated TERMS are answered (CAR-7)", lambda: len(link.terms) > answers, repeat=layouts.terms(0))
    check(link.terms[-1] == link.terms[0], "TERMS with link 0 leave the link as it is (CAR-7)")


def deliver(link: Link, me: Identity, pk: bytes) -> None:
    """The envelope's first half is lost, so the node has to keep the second behind a gap."""
    text = content.encode(content.Content(content.BYTES, True, None, b"from the book"))
    payload = content.SealPayload(me.sign_bit, None, content.Traits(), text)
    sealed = handshake.seal(me, pk, os.urandom(32), payload, expiry=int(time.time()) + 600)
    data = layouts.frame(ENVELOPE, le(len(sealed.env.raw), 2) + sealed.env.raw)
    link.write(1, data[:70], lose=True)
    link.write(1, data[70:])
    link.until("a proof arrives in lane 0 (CAR-10)", lambda: sealed.env.ref in proofs(link))
    secret = proofs(link)[sealed.env.ref]
    check(envelope.commit_of(sealed.env.expiry, sealed.env.dst, secret) == sealed.env.commit, "the proof is valid")
    link.until("each PIECE gets a receipt (CAR-13)", lambda: not link.in_flight)


def proofs(link: Link) -> dict[bytes, bytes]:
    bodies = [envelope.parse(it[2 : 2 + un_le(it[:2])]).body for it in link.bodies(0, ENVELOPE)]
    return dict(pair for body in bodies if isinstance(body, envelope.AckBody) for pair in body.proofs)


def hear_whereabouts(link: Link, pk: bytes) -> None:
    link.until("the node says where it is (CAR-29)", lambda: link.bodies(0, WHEREABOUTS))
    said = layouts.read_whereabouts(link.bodies(0, WHEREABOUTS)[-1])
    check(said["address"] == address_of(pk), f"{said} has the node's address (CAR-29)")
    print(*said["places"], sep="\n")


def hear_offer(link: Link) -> None:
    def offers() -> list[Fields]:
        return [layouts.read_gateway(body) for body in link.bodies(0, GATEWAY)]

    link.until("the node offers a depth (GWY-2)", lambda: any(offer["depth"] for offer in offers()))
    of_member = {"depth": 1, "holds": True, "locates": True, "only_way": False, "only_link": False, "visited": False}
    check(offers()[-1] == of_member, f"{offers()} ends with a member's offer")


def converse(pipes: Pipes, initiator: bool) -> None:
    knock = pipes.ask(layouts.KNOCK, "KNOCK with a key", lambda cell: cell[0] == 0xA7 and cell != layouts.KNOCK)
    pk = layouts.read_knock(knock)["pk"]
    me = identity_beside(pk, lower=initiator)
    link = dial(pipes, me, pk) if initiator else be_dialled(pipes, me, pk)
    greet(link)
    if initiator:
        repeat_terms(link)
    deliver(link, me, pk)
    hear_whereabouts(link, pk)
    hear_offer(link)
    link.send(bytes([layouts.CLOSED]))


def main() -> None:
    part, *command = sys.argv[1:]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as node:
        try:
            converse(Pipes(node), part == "initiator")
        finally:
            node.terminate()


if __name__ == "__main__":
    main()
