"""Small networks of processes over loopback. One over a closed relay, with restarts, is in `test_store`."""

from __future__ import annotations

import socket
import unittest

from helpers import skip
from processes import PATIENCE, Processes


class Networks(Processes):
    def test_one_socket_for_both_kinds_of_addresses(self) -> None:
        """Who listens on an IPv6 address is dialled over IPv4, and dials there."""
        if not socket.has_dualstack_ipv6():
            skip(self, "needs IPv6")
        b = self.start("b", "--closed", "listen", listen="[::]:0")
        self.assertEqual(self.send(b, b, "four", "--closed"), 0)
        c = self.start("c", "--closed", "listen")
        a = self.start("a", "--closed", "--peer", c.place, "send", c.address, "to four", listen="[::]:0")
        self.assertEqual(a.process.wait(PATIENCE), 0)

    def test_a_chat_answers_whoever_writes_first(self) -> None:
        b = self.start("b", "--closed", "chat")
        a = self.start("a", "--closed", "--peer", b.place, "chat", b.address)
        a.process.write_line("hello")
        self.assertEqual(b.wait("message")["text"], "hello")
        a.wait("state", state="delivered")
        b.process.write_line("hello yourself")
        self.assertEqual(a.wait("message")["text"], "hello yourself")
        b.wait("state", state="delivered")

    def test_in_the_open_network(self) -> None:
        """Two that know the relay alone find each other; one of them is asked to say what it cannot prove."""
        relay = self.start("relay", "listen")
        b = self.start("b", "--peer", relay.place, "listen")
        b.wait("link", up=True)
        self.assertEqual(self.send(relay, b, "found"), 0)
        self.assertEqual(b.wait("message")["text"], "found")
        b.stop()
        a = self.start("a", "--peer", relay.place, "send", "--wait", "2", b.address, "nobody there")
        self.assertIn(a.wait("unproven")["state"], ("pending", "sent", "relayed", "passed"))
        self.assertEqual(a.process.wait(PATIENCE), 3)

    def test_for_somebody_who_is_away(self) -> None:
        """Others keep it when its sender has gone, and its recipient gets it when it comes back."""
        first = self.start("first", "listen")
        for n in range(3):
            self.start(f"other {n}", "--peer", first.place, "listen").wait("link", up=True)
        b = self.start("b", "--peer", first.place, "listen")
        b.wait("link", up=True)
        b.stop()
        a = self.start("a", "--peer", first.place, "send", b.address, "for later")
        a.wait("kept")  # how many holders it hears from depends on the keys (CUS-4); `test_custody` counts them
        a.stop()
        self.assertEqual(a.process.wait(PATIENCE), 3)
        again = self.start("b", "--peer", first.place, "listen")
        self.assertEqual(again.wait("message")["text"], "for later")


if __name__ == "__main__":
    unittest.main()
