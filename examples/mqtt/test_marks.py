"""Which marks the bridge believes."""

import unittest

from marks import Marks, clock, pause_for
from sensors import Sensor


class MarkTest(unittest.TestCase):
    def test_a_mark_tells_when_it_was_sent_and_not_when_it_came(self) -> None:
        marks = Marks("node", 1)
        before = clock()
        mark = marks.make()
        after = clock()
        marks.take(mark.payload)
        self.assertTrue(marks.newest and before <= marks.newest <= after)

    def test_marks_of_other_connections_and_damaged_ones_are_ignored(self) -> None:
        marks = Marks("node", 1)
        numbers = [b"", b"\xff", b"nan", b"-inf", b"%f" % (clock() + 60)]
        damaged = [marks.token + b" " + number for number in numbers]
        for payload in [b"", Marks("node", 1).make().payload, *damaged]:
            marks.take(payload)
            self.assertIsNone(marks.newest, payload)

    def test_the_shortest_life_sets_the_pause(self) -> None:
        cases: list[tuple[list[int | None], float | None]] = [
            ([None], None),
            ([None, 60, 20], 2),
            ([2], 0.5),
            ([3_600], 10),
        ]
        for lives, pause_s in cases:
            sensors = {f"{it}": Sensor("", "", command_life=it) for it in lives}
            self.assertEqual(pause_for(sensors), pause_s)
