"""The driver's socket and timer, in an asyncio loop."""

from __future__ import annotations

import asyncio
import secrets
import socket

from tom.api.request import Fields
from tom.candidates import from_text
from tom.identity import Identity
from tom.memory import Config

from .clock import moment
from .driver import Application, Driver, Place, Storage

AT_ONCE = 64  # packets read before timers have their turn
LONGEST_PACKET = 65_535
LONGEST_SLEEP = 10_000  # milliseconds: the loop's clock stands still while the machine is suspended, the node's does not (DRV-11)
MAPPED = "::ffff:"  # an IPv4 address on a socket for both


def _fresh_seed() -> bytes:
    return secrets.token_bytes(32)


class Udp:
    """A node at one address. What the socket does not take is lost, as on the way."""

    def __init__(
        self,
        me: Identity,
        config: Config,
        seed: bytes,
        listen: Place,
        application: Application,
        storage: Storage | None = None,
    ) -> None:
        self._both = ":" in listen[0]  # such a socket carries IPv4 too
        self._socket = socket.socket(socket.AF_INET6 if self._both else socket.AF_INET, socket.SOCK_DGRAM)
        if self._both:
            self._socket.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
        self._socket.setblocking(False)
        self._socket.bind(listen)
        self.place: Place = self._socket.getsockname()[:2]
        self.driver = Driver(me, config, seed, moment(), application, self._put, storage, _fresh_seed)
        self._loop = asyncio.get_running_loop()
        self._timer: asyncio.TimerHandle | None = None

    def start(self) -> None:
        """Before that the application hears nothing."""
        if any(from_text(*self.place).ip):  # not "any address"
            self.driver.named(moment(), (self.place,))
        self._loop.add_reader(self._socket, self._readable)
        self.wake()

    def close(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._loop.remove_reader(self._socket)
        self._socket.close()

    def wake(self) -> None:
        """To be called after each use of the driver: it may have something due sooner (DRV-21)."""
        if self._timer is not None:
            self._timer.cancel()
        now = moment().now
        at = self.driver.deadline(now)
        sleep = LONGEST_SLEEP if at is None else min(max(0, at - now), LONGEST_SLEEP)
        self._timer = self._loop.call_later(sleep / 1_000, self._tick)

    async def request(self, **fields: object) -> Fields:
        """A request of the local API, and its answer."""
        answers = asyncio.Queue[Fields]()
        self.driver.request(moment(), fields, answers.put_nowait)
        self.wake()
        return await answers.get()

    def _tick(self) -> None:
        self.driver.tick(moment())
        self.wake()

    def _readable(self) -> None:
        for _ in range(AT_ONCE):
            try:
                packet, source = self._socket.recvfrom(LONGEST_PACKET)
            except OSError:  # nothing more, or an answer to what was sent to nobody
                break
            ip = source[0].removeprefix(MAPPED) if "." in source[0] else source[0]
            self.driver.receive(moment(), (ip, source[1]), packet)
        self.wake()

    def _put(self, place: Place, packet: bytes) -> bool:
        ip, port = place
        if self._both and ":" not in ip:
            ip = MAPPED + ip
        try:
            return self._socket.sendto(packet, (ip, port)) == len(packet)
        except OSError:
            return False
