"""The open network: its frames, and beats good and forged."""

from __future__ import annotations

import unittest
from typing import Any

from helpers import inspect

from runner.nodeport import candidate_of
from tom import gossip, link, overlay
from tom.reader import Contact
from tom.identity import Identity

NOW = 1_800_000_000
SKEW = 300
CONTACT = {"pk": "11" * 32, "candidates": [{"ip": "2001:db8::1", "port": 7}]}
SAID: dict[str, Any] = {
    "time": NOW,
    "service": 3,
    "serves": True,
    "addresses": [{"ip": "192.0.2.1", "port": 7_700}],
    "name": "Ada",
    "relays": [CONTACT],
}


def signed(**said: Any) -> str:
    beat: str = inspect("signBeat", seed="01" * 32, fields=SAID | said)["bytes"]
    return beat


def looked(beat: str, unix: int = NOW) -> Any:
    return inspect("beat", bytes=beat, unix=unix, skew=SKEW)


class Beats(unittest.TestCase):
    def test_it_says_what_was_signed(self) -> None:
        is_ = looked(signed())
        self.assertEqual(is_ | SAID, is_)
        self.assertEqual(is_["pk"], Identity(b"\1" * 32).pk.hex())

    def test_no_bit_can_be_changed(self) -> None:
        beat = bytes.fromhex(signed())
        for at in range(len(beat)):
            changed = bytearray(beat)
            changed[at] ^= 1
            self.assertIn("drop", looked(changed.hex()), at)

    def test_it_is_good_for_two_epochs(self) -> None:
        for off, good in ((-SKEW, True), (-SKEW - 1, False), (1_200 + SKEW, True), (1_201 + SKEW, False)):
            self.assertEqual(looked(signed(), NOW + off) == {"drop": 72}, not good, off)


class Frames(unittest.TestCase):
    def test_there_and_back(self) -> None:
        beat = signed()
        frames = [
            {"ftype": 11, "what": 5},
            {"ftype": 12, "answer": True, "beats": [beat, beat]},
            {"ftype": 13, "by": "00" * 8, "beat": beat},
            {"ftype": 14, "nonce": 7, "handle": "22" * 8},
            {"ftype": 15, "nonce": 7, "beats": [beat], "contacts": [CONTACT]},
            {"ftype": 16, "beat": beat},
            {"ftype": 17, "round": 3, "expiry": NOW, "payload": "0102"},
            {"ftype": 18, "had": [{"id": "33" * 8, "round": 1}, {"id": "44" * 8, "round": 255}]},
            {"ftype": 19, "id": "00" * 8},
            {"ftype": 20},
            {"ftype": 8, "nonce": 7, "reply": False},
        ]
        raw, contact = bytes.fromhex(beat), Contact(bytes.fromhex(CONTACT["pk"]), tuple(map(candidate_of, CONTACT["candidates"])))
        written = [
            overlay.Neighbour(5),
            overlay.Peers(True, (raw, raw)),
            overlay.Meet(bytes(8), raw),
            overlay.Find(7, b"\x22" * 8),
            overlay.Found(7, (raw,), (contact,)),
            overlay.Keep(raw),
            gossip.Gossip(3, NOW, b"\1\2"),
            gossip.Ihave(((b"\x33" * 8, 1), (b"\x44" * 8, 255))),
            gossip.Graft(bytes(8)),
            gossip.Prune(),
            link.Ping(7, False),
        ]
        data = b"".join(map(link.encode, written)).hex()
        self.assertEqual(inspect("openDatagram", bytes=data), {"frames": frames})
        others = inspect("datagram", bytes=data)["frames"]
        self.assertEqual(others, [{"drop": 3}] * 10 + frames[10:], "who takes no part knows none of them")

    def test_no_bytes_surprise_the_parser(self) -> None:
        beat = bytes.fromhex(signed())
        body = overlay.encode(overlay.Found(1, (beat,), ()))[3:]
        for size in range(len(body)):
            data = b"\x0f" + size.to_bytes(2, "little") + body[:size]
            drop = inspect("openDatagram", bytes=data.hex())["frames"][0]["drop"]
            self.assertIn(drop, (1, 2), size)


if __name__ == "__main__":
    unittest.main()
