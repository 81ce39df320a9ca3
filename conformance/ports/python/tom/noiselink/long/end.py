"""All links of one node over one medium, with long frames on each."""

from __future__ import annotations

from ..end import End
from ..events import Address, Datagram, Down, Event, Up
from .link import Link

HELD = 256  # long datagrams that are unfinished or wait, on all links: 16 MiB at most


class LongEnd:
    """It is used like the `End` under it. `packet` is the longest datagram that one packet of the medium holds."""

    def __init__(self, end: End, packet: int) -> None:
        self._end = end
        self._packet = packet
        self._links: dict[bytes, Link] = {}  # those that are up, so no more than the end has room for
        self._out: list[Event] = []

    def clock(self, now: int, unix_ms: int) -> None:
        self._end.clock(now, unix_ms)

    # The node's side

    def dial(self, now: int, pk: bytes, places: tuple[Address, ...]) -> bool:
        dialled = self._end.dial(now, pk, places)
        self._sort(now)
        return dialled

    def send(self, now: int, pk: bytes, datagram: bytes) -> bool:
        link = self._links.get(pk)
        if link is None or (len(datagram) > self._packet and sum(it.sender.held for it in self._links.values()) >= HELD):
            return False
        sent = link.send(now, datagram) and self._flush(now, pk, link)
        self._sort(now)
        return sent

    def close(self, now: int, pk: bytes) -> None:
        link = self._links.pop(pk, None)
        if link is not None:
            link.close()
            self._flush(now, pk, link)
        self._end.close(pk)
        self._sort(now)

    def close_all(self, now: int) -> None:
        for pk in list(self._links):
            self.close(now, pk)

    def drain(self) -> list[Event]:
        out, self._out = self._out, []
        return out

    # The medium's side, and time

    def receive(self, now: int, source: Address, raw: bytes) -> None:
        self._end.receive(now, source, raw)
        self._sort(now)

    def deadline(self, now: int) -> int | None:
        times = [self._end.deadline(now)]
        for link in self._links.values():
            times += [link.sender.deadline(), link.greeting.deadline()]
        return min((max(now, t) for t in times if t is not None), default=None)

    def run(self, now: int) -> None:
        self._end.run(now)
        self._sort(now)
        for pk, link in self._links.items():
            link.sender.run(now)
            link.greeting.run(now)
            self._flush(now, pk, link)
        self._sort(now)

    def _flush(self, now: int, pk: bytes, link: Link) -> bool:
        """Whether the session took all that the link has for the peer."""
        took = [self._end.send(now, pk, datagram) for datagram in link.drain()]
        return all(took)

    def _sort(self, now: int) -> None:
        """Until the end has no more to tell: an answer to a fragment is a further packet."""
        while events := self._end.drain():
            for event in events:
                if isinstance(event, Datagram):
                    self._on_datagram(now, event)
                    continue
                if isinstance(event, Up):
                    self._links[event.pk] = Link(self._packet)
                elif isinstance(event, Down):
                    self._links.pop(event.pk, None)
                self._out.append(event)

    def _on_datagram(self, now: int, event: Datagram) -> None:
        link = self._links.get(event.pk)
        if link is None:
            return
        if data := link.receive(now, event.data):
            self._out.append(Datagram(event.pk, data))
        self._flush(now, event.pk, link)
        if link.down:
            del self._links[event.pk]
            self._end.close(event.pk)
            self._out.append(Down(event.pk))
