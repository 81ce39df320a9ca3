"""Groups and topics: what holds for any set of entries, and for any bytes."""

from __future__ import annotations

import random
import unittest

from helpers import inspect

from tom.conventions import H, le
from tom.drops import Refused
from tom.groups import charter
from tom.groups.roster import ADD, CLOSE, KINDS, LABEL, OPEN, REMOVE, SEAL, Roster, root_of
from tom.identity import Identity

PEOPLE = [Identity(bytes([n]) * 32) for n in range(5)]
CHARTER = charter.parse(PEOPLE[0].pk + bytes(8) + b"\2club")


def history(rng: random.Random, length: int) -> list[bytes]:
    """Valid entries with forks, each after all that it depends on."""
    logs = [(PEOPLE[0], [CHARTER.hash])]
    entries: dict[bytes, bytes] = {}
    while len(entries) < length:
        signer, hashes = rng.choice(logs)
        kind = rng.choice(KINDS if hashes is logs[0][1] else (ADD, ADD, REMOVE))
        person = rng.choice(PEOPLE)
        if kind in (CLOSE, SEAL) and len(logs) == 1:
            continue
        subject = rng.choice(rng.choice(logs[1:])[1]) if kind in (CLOSE, SEAL) else person.pk
        number, class_ = (0 if kind in (OPEN, SEAL) else rng.randint(1, 3)), (rng.randrange(4) if kind == ADD else 0)
        signed = rng.choice(hashes[-2:]) + bytes([kind]) + subject + le(number, 4) + bytes([class_])
        digest = H(LABEL + signed)
        entries[digest] = signed + signer.sign(LABEL + digest)
        hashes.append(digest)
        if kind == OPEN:
            logs.append((person, [root_of(digest)]))
    return list(entries.values())


def merged(entries: list[bytes]) -> Roster:
    """Offers again what came before something that it depends on."""
    roster = Roster(CHARTER)
    while entries:
        early = []
        for entry in entries:
            try:
                roster.take(entry)
            except Refused:
                early.append(entry)
        assert len(early) < len(entries)
        entries = early
    return roster


class Merging(unittest.TestCase):
    def test_the_order_of_arrival_does_not_matter(self) -> None:
        rng = random.Random(7)
        for _ in range(20):
            entries = history(rng, 25)
            one, other = merged(entries), merged(rng.sample(entries, len(entries)))
            self.assertEqual(one.heads(), other.heads())
            self.assertEqual(one.members(one.heads()), other.members(other.heads()))

    def test_later_entries_leave_the_roster_at_a_view_as_it_was(self) -> None:
        rng = random.Random(8)
        for _ in range(20):
            entries = history(rng, 25)
            earlier, later = merged(entries[: rng.randrange(25)]), merged(entries)
            view = earlier.heads()
            self.assertEqual(later.members(view), earlier.members(view))


class Layouts(unittest.TestCase):
    def test_any_bytes_are_read_or_refused(self) -> None:
        rng = random.Random(7)
        for what in ("charter", "groupFrame", "topicFrame"):
            for _ in range(1_000):
                data = bytes([rng.randrange(15), *rng.choices((0, 0, 1, 2, 3, 0x61, 0xFF), k=rng.randrange(160))])
                self.assertNotIn("error", inspect(what, bytes=data.hex()))


if __name__ == "__main__":
    unittest.main()
