"""The worked example of the book, byte by byte."""

from __future__ import annotations

import unittest
from typing import Any

from helpers import inspect

from tom import envelope, link

SEED_A, SEED_B = "11" * 32, "22" * 32
PK_A = "d04ab232742bb4ab3a1368bd4615e4e6d0224ab71a016baf8520a332c9778737"
PK_B = "a09aa5f47a6759802ff955f8dc2d2a14a5c99d23be97f864127ff9383455a4f0"
HANDLE_B = "b2b4aba0d083885c"
EXPIRY = 0x6B49D200
SEAL = (
    "11220800d2496bb2b4aba0d083885c00c919440aa1e7762f7b0d47d93427f8311160781c7c733fd89f88970aef490d8a"
    "a0ee19a4cb8a1b14ba9dd566a6c4cdf878b18bab40c156a7f67e0cf90ec16eb3a8954bafedb4106477f2f871fabfcf4e"
    "eaaf132bcf4c7bb8506a0749b6d3b18047996022d1a3b83fcbd411f84b6b6829e0276561d13204"
)
SECRET = "520497c287c0f9b01ba4a5c962273638"
MSG_ID = "1756843cc03e9953d4f755330f2a7b6d"
ACK = "14000800d2496b0000000000000000011756843cc03e9953" + SECRET
RESP = (
    "12000800d2496b00000000000000001756843cc03e9953a1338d61ff2ee45601ec1b67310c7790404585ae697331eee1"
    "c1f8cf2419731c1fff3e6bd6222085b77b8cd3e560fa19a731ccc87e54a02caa"
)
KEYS = {
    "kI2r": "e9c2a017d15aeadcd8841aaa153002511b372e95938ad9dbab508a2fbe062f7d",
    "kR2i": "5e8d5dcd6bd141aa2a4d33931c424e8ad1c18f6ce06ca1d9b1cd23bcb79b349f",
    "ackRoot": "ccb1dc05d255f6badb73d807b16364b85d1e9e0460110cee3384652305b5dd0e",
    "hash": "46af8d96451bba4366abc942dee06e1d497e88e1c17e82264befdeeb56fbb513",
}
TRAITS: dict[str, Any] = {"persists": False, "window": 1024, "maxEnvelope": 65535}
PAYLOAD: dict[str, Any] = TRAITS | {"sid": "a1338d61", "content": "8168656c6c6f20546f4d"}
HEADER = {"class": 2, "trace": False, "expiry": EXPIRY, "attempt": 0, "hop": 8}
DATA = (
    "13220800d2496bb2b4aba0d083885c9f79a78241000c0ad51ce3f02ba367c3e46f614ac18509d4d5ab85665ede4f468cc0642b"
)
DATA_ID = "91aefdeb74297e0d651f63ee16cf43b1"
AGAIN = (
    "13220800d2496bb2b4aba0d083885c9f79a78242000c2e914fb61e5c2fbb17aa2018e671e68a25c25afdc544577dbd19"
    "7743c3f5e98d8070549f25"
)
NACK = "15000800d2496b000000000000000091aefdeb74297e0d0100000000"


class Example(unittest.TestCase):
    maxDiff = None

    def test_identities(self) -> None:
        address = "tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd"
        x_pk = "7a46e129fd805047448437e4744f1f1576be8c449fdf57e0c580d36c5cfc6668"
        a = {"pk": PK_A, "xPk": x_pk, "handle": "eca41b573ce51520", "address": address}
        self.assertEqual(inspect("identity", seed=SEED_A), a)
        self.assertEqual(inspect("address", text=address), {"pk": PK_A, "handle": "eca41b573ce51520"})
        self.assertEqual(inspect("address", text=address.upper()), {"pk": PK_A, "handle": "eca41b573ce51520"})
        self.assertEqual(inspect("key", pk=PK_A), {"xPk": x_pk, "handle": "eca41b573ce51520"})
        b = {
            "pk": PK_B,
            "xPk": "9d8d78b9c9e6661e552f2f1af02095ee2f8743fa2e6183f41bb7077ef51b5379",
            "handle": HANDLE_B,
            "address": "tom1qzsf4f050fn4nqp0l92l3hpd9g22tjvaywlf07ryzflljwp52kj0qh728fu",
        }
        self.assertEqual(inspect("identity", seed=SEED_B), b)

    def test_seal(self) -> None:
        sealed = inspect(
            "seal", seed=SEED_A, to=PK_B, ephemeral="33" * 32, prove=True, fields=PAYLOAD, **HEADER
        )
        self.assertEqual(sealed, {"bytes": SEAL, "ackSecret": SECRET, "msgId": MSG_ID})
        opened = inspect("open", seed=SEED_B, bytes=SEAL)
        self.assertEqual(opened, {"from": PK_A, "payload": PAYLOAD | {"sign": False}, "ackSecret": SECRET})
        commit = inspect("commit", expiry=EXPIRY, dst=HANDLE_B, secret=SECRET)
        self.assertEqual(commit, {"commit": "c919440aa1e7762f"})
        self.assertEqual(inspect("envelope", bytes=SEAL)["commit"], "c919440aa1e7762f")
        self.assertEqual(inspect("envelope", bytes=SEAL)["msgId"], MSG_ID)
        payload = "3aa1338d61" + PAYLOAD["content"]
        self.assertEqual(inspect("sealPayload", bytes=payload), PAYLOAD | {"sign": False})

    def test_ack(self) -> None:
        fields = inspect("envelope", bytes=ACK)
        self.assertEqual(fields["proofs"], [{"ref": MSG_ID[:16], "secret": SECRET}])

    def test_resp(self) -> None:
        payload = TRAITS | {"sid": "9f79a782"}
        answer = inspect("answer", seed=SEED_B, bytes=SEAL, ephemeral="44" * 32, fields=payload)
        self.assertEqual(answer, {"bytes": RESP} | KEYS)
        read = inspect("answered", seed=SEED_A, to=PK_B, ephemeral="33" * 32, seal=SEAL, bytes=RESP)
        self.assertEqual(read, {"payload": payload} | KEYS)
        self.assertEqual(inspect("respPayload", bytes="389f79a782"), payload)

    def test_data(self) -> None:
        shared = {"key": KEYS["kI2r"], "ackRoot": KEYS["ackRoot"], "dir": 0, "to": PK_B}
        data = inspect("data", n=65, sid="9f79a782", prove=True, content="81616761696e", **shared, **HEADER)
        self.assertEqual(data, {"bytes": DATA, "ackSecret": "d9aebafffa2ab268a61bd5ae686232f9", "msgId": DATA_ID})
        again = "c191aefdeb74297e0d616761696e"
        data = inspect("data", n=66, sid="9f79a782", prove=True, content=again, **shared, **HEADER)
        self.assertEqual(data["bytes"], AGAIN)
        self.assertEqual(data["msgId"], "5a20a3d759eab653b0cbaf6295db4f66")
        fields = inspect("content", bytes=again)
        self.assertEqual(fields, {"type": 1, "asksAck": True, "orig": DATA_ID[:16], "bytes": "616761696e"})
        opened = inspect("openData", top=None, bytes=AGAIN, **shared)
        self.assertEqual(opened, {"n": 66, "content": again, "ackSecret": "0e4fbaae0fafc8dc2dccde3ecf0efd98"})

    def test_nack(self) -> None:
        fields = inspect("envelope", bytes=NACK)
        self.assertEqual((fields["kind"], fields["ref"], fields["code"], fields["arg"]), ("NACK", DATA_ID[:16], 1, 0))

    def test_envelopes_encode_to_themselves(self) -> None:
        for raw in (SEAL, ACK, RESP, DATA, AGAIN, NACK):
            self.assertEqual(envelope.encode(envelope.parse(bytes.fromhex(raw))).hex(), raw)

    def test_frames(self) -> None:
        frames: dict[str, dict[str, Any]] = {
            "01070001038280040000": {"version": 1, "profile": 3, "maxFrame": 65538, "unix": None, "features": 0},
            "030900011756843cc03e9953": {"refs": [MSG_ID[:16]]},
            "0408001756843cc03e9953": {"ref": MSG_ID[:16]},
            "050b00b2b4aba0d083885cac0202": {"handle": HANDLE_B, "nonce": 300, "ttl": 2},
            "060b00b2b4aba0d083885cac0201": {"handle": HANDLE_B, "nonce": 300, "distance": 1},
            "070900010406c00002015111": {"candidates": [{"ip": "192.0.2.1", "port": 4433}]},
            "0802000700": {"nonce": 7, "reply": False},
        }
        expected = [{"ftype": int(raw[:2])} | fields for raw, fields in frames.items()]
        raw = "".join(frames)
        self.assertEqual(inspect("datagram", bytes=raw), {"frames": expected})
        written = [link.encode(link.parse(*item)) for item in link.split(bytes.fromhex(raw)) if isinstance(item, tuple)]
        self.assertEqual(b"".join(written).hex(), raw)


if __name__ == "__main__":
    unittest.main()
