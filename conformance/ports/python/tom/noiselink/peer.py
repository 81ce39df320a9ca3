"""The link to one peer: at most four things, and their times (chapter "The Noise link": Time, Bounds)."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from .. import tuning
from . import agreement, session
from .agreement import Begun, Read
from .events import Address, Datagram, DialFailed, Down, Up
from .gate import HARDEST, Stamping
from .packets import Cookie, Data, LinkDrop, Resp, Why
from .session import Session

if TYPE_CHECKING:
    from .end import End

TIMES = 4
COOKIES = 2  # NLK-9
PLACES = 16  # that a peer is looked for at
TRIES = 4_096  # stamps looked at in one go
UNCONFIRMED = 60_000  # NLK-12
CROSSED = 10_000  # NLK-21
KEEP_ALIVE = 10_000  # NLK-22
# By whether this end is the initiator.
SILENCE = {True: tuning.REDIAL_SILENCE.initiator, False: tuning.REDIAL_SILENCE.responder}
DIAL = 45_000  # long enough for a handshake without a time (NLK-4), and within DRV-24's minute


@dataclass
class Handshake:
    """An own one under way. `raw` is what is sent again unchanged, an INIT or the INIT2 of it."""

    begun: Begun
    raw: bytes
    to: tuple[Address, ...]
    next: int
    anew: bool  # silence made it begin: what was there is lost
    sent: int = 1
    cookies: int = 0
    stamping: Stamping | None = None


class Peer:
    def __init__(self, end: End, pk: bytes) -> None:
        self._end = end
        self.pk = pk
        self.own: Handshake | None = None
        self.answered: Session | None = None
        self.current: Session | None = None
        self.before: Session | None = None
        self.at: Address = None  # where a packet of a session last came from
        self.places: tuple[Address, ...] = ()  # where it may be found
        self.dialled: int | None = None  # since when the driver waits for a link
        self.named: set[bytes] = set()  # its names as `End` knows them
        self._unanswered = 0  # handshakes begun since one was answered
        self._pause = tuning.HANDSHAKE_PAUSE
        self._owes: int | None = None  # a datagram came then, and nothing was sent since
        self._silent: int | None = None  # a datagram left then, and nothing authenticated since
        self._sent = 0  # when something left last

    def sessions(self) -> list[Session]:
        return [s for s in (self.answered, self.current, self.before) if s is not None]

    def names(self) -> set[bytes]:
        """By which packets are found to be its: this end's names, and the INITs that sessions came from."""
        names = {s.sid for s in self.sessions()} | {s.init.raw for s in self.sessions() if s.init is not None}
        return names if self.own is None else names | {self.own.begun.init.sid_i}

    def began(self, name: bytes) -> bool:
        """Whether this is the name of the own handshake under way."""
        return self.own is not None and self.own.begun.init.sid_i == name

    # Handshakes of its own

    def dial(self, now: int, places: tuple[Address, ...]) -> None:
        """The same INIT goes to all its places, and the first that answers is the one."""
        self.places, self.dialled = places, now
        self._begin(now)

    def dial_also(self, places: tuple[Address, ...]) -> None:
        """Somebody else knows better where it is: the INIT under way goes there too, at once."""
        new = tuple(it for it in places if it not in self.places)[: PLACES - len(self.places)]
        self.places += new
        if self.own is not None:
            self.own.to += new
            for address in new:
                self._end.put(address, self.own.raw)

    def _begin(self, now: int, anew: bool = False) -> None:
        """Every second one without an answer says no time: its clock may have gone back (NLK-4)."""
        t_ms = 0 if self._unanswered % 2 else self._end.wall_ms(now)
        self._unanswered += 1
        begun = agreement.begin(self._end.me, self.pk, self._end.draw_sid(), self._end.draw(32), t_ms)
        self.own = Handshake(begun, begun.init.raw, self.places, now, anew)
        self._knock(now, self.own)

    def _knock(self, now: int, own: Handshake) -> None:
        for address in own.to:
            self._end.put(address, own.raw)
        own.next = now + self._pause + self._end.below(self._pause // 8 + 1)
        self._pause = min(2 * self._pause, tuning.LONGEST_HANDSHAKE_PAUSE)

    def on_cookie(self, now: int, cookie: Cookie) -> None:
        own = self.own
        assert own is not None  # it was found by its name
        if own.cookies >= COOKIES or own.stamping is not None or cookie.difficulty > HARDEST:
            raise LinkDrop(Why.BAD_COOKIE)
        own.cookies += 1
        own.stamping = Stamping(cookie, own.begun.init)

    def on_resp(self, now: int, source: Address, resp: Resp) -> None:
        assert self.own is not None
        keys = agreement.read_resp(self._end.me, self.own.begun, resp)
        new = session.made(True, (resp.sid_i, resp.sid_r), keys, now)
        self._authentic(source)
        self._use(now, new, self.own.anew)
        self._say(now, new, b"")
        new.knock = now + new.pause if new is self.current else None
        self._silent = now  # its first DATA counts like a datagram (NLK-22)

    # Handshakes of the other end

    def on_init(self, now: int, source: Address, read: Read) -> None:
        """Whether an own one under way gives way to it, and the answer (NLK-20)."""
        own = self.own
        if own is not None and self._end.me.x_pk > read.x_pk:
            if source not in own.to:
                self._end.put(source, own.begun.init.raw)  # it can be reached there, perhaps there alone
            raise LinkDrop(Why.CROSSED)
        ephemeral = self._end.draw_named()
        resp, keys = agreement.answer(read, ephemeral)
        self.answered = session.made(False, (resp.sid_r, resp.sid_i), keys, now)
        self.answered.init, self.answered.resp = read.init, resp
        self._end.put(source, resp.raw)

    # Sessions

    def _use(self, now: int, new: Session, anew: bool) -> None:
        """It takes the place of the one in use, if the two did not cross (NLK-21). `anew`: not for that one's age."""
        old, self.own = self.current, None
        self._unanswered, self._pause = 0, tuning.HANDSHAKE_PAUSE
        if old is None:
            self.current = new
            self._end.emit(Up(self.pk, self.at, self.dialled is not None))
            self.dialled = None
            return
        crossed = old.initiator != new.initiator and new.began - old.began <= CROSSED
        if crossed and not old.heard and old.h < new.h:
            self.before = new
            return
        self.current, self.before = new, old
        old.knock = None
        if anew and not crossed:  # the other end has perhaps restarted: it knows nothing of what was said before
            self._end.emit(Down(self.pk))
            self._end.emit(Up(self.pk, self.at, new.initiator))

    def _authentic(self, source: Address) -> None:
        self.at, self._silent = source, None

    def on_data(self, now: int, source: Address, data: Data) -> None:
        s = next(s for s in self.sessions() if s.sid == data.sid)
        datagram = s.receiving.open(data)
        first, s.heard, s.last, s.knock = not s.heard, True, now, None
        self._authentic(source)
        if s is self.answered:
            self.answered = None
            s.began = now  # at the responder, a session begins with the first DATA
            self._use(now, s, self.current is not None and not self.current.aged(now))
        if datagram:
            self._owes = now if self._owes is None else self._owes
            self._end.emit(Datagram(self.pk, datagram))
        if not s.initiator and (first or not datagram):
            self._say(now, s, b"")  # NLK-12

    def send(self, now: int, datagram: bytes) -> bool:
        """False where there is no session, or no number left in it."""
        if self.current is None or not self._say(now, self.current, datagram):
            return False
        self._silent = now if self._silent is None else self._silent
        return True

    def _say(self, now: int, s: Session, datagram: bytes) -> bool:
        raw = s.seal(datagram)
        if raw is None:
            return False
        self._owes, self._sent = None, now
        self._end.put(self.at, raw)
        return True

    # Time

    def deadline(self, now: int) -> int | None:
        times: list[int | None] = [self._over()]
        if self.own is not None:
            times.append(now if self.own.stamping is not None else self.own.next)
        elif self.current is not None:
            times.append(now if self.current.worn(now) else self.current.worn_at)
            times.append(None if self._silent is None else self._silent + SILENCE[self.current.initiator])
        if self.answered is not None:
            times.append(self.answered.began + UNCONFIRMED)
        if self.current is not None:
            times += [self.current.knock, self.current.ends, self._probe_at(self.current)]
        if self.before is not None:
            times.append(self.before.last + tuning.OLD_SESSION_LIFE)
        if self._owes is not None:
            times.append(self._owes + KEEP_ALIVE)
        return min((t for t in times if t is not None), default=None)

    def _probe_at(self, s: Session) -> int | None:
        """The initiator may ask whether the other end is there: an empty DATA is answered (NLK-12)."""
        every = self._end.probes
        return None if every is None or not s.initiator else self._sent + every

    def _over(self) -> int | None:
        """When the link is given up, or the dial."""
        if self.current is None:
            return None if self.dialled is None else self.dialled + DIAL
        return None if self._silent is None else self._silent + tuning.LINK_TIMEOUT

    def run(self, now: int) -> None:
        if self.answered is not None and now >= self.answered.began + UNCONFIRMED:
            self.answered = None
        if self.before is not None and now >= self.before.last + tuning.OLD_SESSION_LIFE:
            self.before = None
        over = self._over()
        if (over is not None and now >= over) or (self.current is not None and now >= self.current.ends):
            self._give_up()
            return
        if self.current is not None:
            self._run_session(now, self.current)
        if self.own is not None:
            self._run_handshake(now, self.own)

    def _give_up(self) -> None:
        """What the peer began stays: it may come yet."""
        self._end.emit(DialFailed(self.pk) if self.current is None else Down(self.pk))
        self.own = self.current = self.before = self.dialled = self._owes = self._silent = None
        self._pause, self._unanswered = tuning.HANDSHAKE_PAUSE, 0

    def _run_session(self, now: int, s: Session) -> None:
        if s.knock is not None and now >= s.knock:
            self._say(now, s, b"")
            s.pause *= 2
            s.knock = now + s.pause
        if self._owes is not None and now >= self._owes + KEEP_ALIVE:
            self._say(now, s, b"")
        probe_at = self._probe_at(s)
        if probe_at is not None and now >= probe_at and self._say(now, s, b""):
            self._silent = now if self._silent is None else self._silent
        silent = self._silent is not None and now >= self._silent + SILENCE[s.initiator]
        if self.own is None and (silent or s.worn(now)):
            self.places = (self.at,)
            self._begin(now, silent)

    def _run_handshake(self, now: int, own: Handshake) -> None:
        if own.stamping is not None:
            init2 = own.stamping.go_on(TRIES)
            if init2 is None:
                return
            own.raw, own.stamping = init2.encode(), None
            self._knock(now, own)
        elif now >= own.next and own.sent < TIMES:
            own.sent += 1
            self._knock(now, own)
        elif now >= own.next:
            self._begin(now, own.anew)
