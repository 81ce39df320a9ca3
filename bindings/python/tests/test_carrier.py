"""Engines that have only a carrier, in simulated time."""

import random
import unittest

from tom_protocol.engine import Carrier, Engine, Message, Neighbour, Output, Packet, StateChanged

BYTES_PER_SECOND = 960
STEP = 0.025
BITS_PER_ERROR = 10_000
LINE = Carrier("bytes", bytes_per_second=BYTES_PER_SECOND, round_trip=0.1)


class Carriers(unittest.TestCase):
    def setUp(self) -> None:
        self.now = 1_000.0
        self.draw = random.Random(1)
        self.flipped = 0
        self.outputs: list[Output] = []
        self.alice, self.bob = (Engine(bytes([number]) * 32, self.now) for number in (1, 2))
        self.lines: dict[Engine, int] = {}
        for node in self.alice, self.bob:
            node.clock(self.now, 1_800_000_000)
            self.lines[node] = node.attach(self.now, LINE)

    def drain(self, node: Engine) -> None:
        while output := node.poll():
            self.assertNotIsInstance(output, Packet)
            self.outputs.append(output)
            if isinstance(output, Message):
                node.done(self.now, output.id)

    def carry(self, sender: Engine, receiver: Engine) -> None:
        """Carries what the line carries in one step."""
        sender.tick(self.now)
        self.drain(sender)
        chunk = bytearray(sender.carrier_output(self.now, self.lines[sender], round(BYTES_PER_SECOND * STEP)) or b"")
        for at in range(len(chunk)):
            if self.draw.randrange(BITS_PER_ERROR // 8) == 0:
                chunk[at] ^= 1 << self.draw.randrange(8)
                self.flipped += 1
        receiver.carrier_input(self.now, self.lines[receiver], chunk)

    def run_until(self, wanted: Output) -> None:
        limit = self.now + 120
        while wanted not in self.outputs:
            self.assertLess(self.now, limit, f"no {wanted}")
            self.carry(self.alice, self.bob)
            self.carry(self.bob, self.alice)
            self.now += STEP

    def test_a_long_message_is_proven_over_a_slow_line_that_flips_bits(self) -> None:
        data = self.draw.randbytes(20_000)
        self.run_until(StateChanged(self.alice.send(self.now, self.bob.address, data), "delivered"))
        self.assertEqual([it.data for it in self.outputs if isinstance(it, Message)], [data])
        self.assertGreater(self.flipped, 5)

    def test_a_message_waits_for_a_carrier_that_is_attached_again(self) -> None:
        self.run_until(Neighbour(self.bob.address, linked=True))
        self.alice.detach(self.now, self.lines[self.alice])
        self.drain(self.alice)
        self.assertIn(Neighbour(self.bob.address, linked=False), self.outputs)
        sent = self.alice.send(self.now, self.bob.address, b"hi")
        self.lines[self.alice] = self.alice.attach(self.now, LINE)
        self.run_until(StateChanged(sent, "delivered"))

    def test_an_impossible_description_says_why(self) -> None:
        for carrier, word in [
            (Carrier("bytes", metered=True), "speed"),
            (Carrier("bytes", round_trip=1), "speed"),
            (Carrier("bytes", longest=20), "longest"),
            (Carrier("bytes", bytes_per_second=-1), "bytes_per_second"),
            (Carrier("bytes", peer="nobody"), "address"),
            (Carrier("packets", longest=7), "8"),
            (Carrier("bus", longest=256), "255"),
            (Carrier("pigeon"), "medium"),  # type: ignore[arg-type]
        ]:
            with self.subTest(carrier):
                self.assertRaisesRegex(ValueError, word, self.alice.attach, self.now, carrier)

    def test_a_short_limit_and_an_unknown_id_are_value_errors(self) -> None:
        node = self.alice
        carrier = node.attach(self.now, Carrier("packets", longest=20))
        self.assertRaisesRegex(ValueError, "20 bytes", node.carrier_output, self.now, carrier, 19)
        node.detach(self.now, carrier)
        self.assertRaisesRegex(ValueError, "no attached carrier", node.carrier_input, self.now, carrier, b"")
        self.assertRaisesRegex(ValueError, "no attached carrier", node.carrier_output, self.now, carrier)
        self.assertRaisesRegex(ValueError, "no attached carrier", node.detach, self.now, carrier)
