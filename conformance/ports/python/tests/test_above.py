"""Ports, streams, services and files: the tree against published answers, and what is too large for a vector."""

from __future__ import annotations

import random
import unittest

from helpers import inspect

from tom.above import files, merkle
from tom.conventions import le
from tom.drops import Refused

# The known answers of Certificate Transparency: testonly/constants.go in github.com/transparency-dev/merkle.
INPUTS = ["", "00", "10", "2021", "3031", "40414243", "5051525354555657", "606162636465666768696a6b6c6d6e6f"]
ROOTS = [
    "6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d",
    "fac54203e7cc696cf0dfcb42c92a1d9dbaf70ad9e621f4bd8d98662f00e3c125",
    "aeb6bcfe274b70a14fb067a5e5578264db0fa9b51af5e0ba159158f329e06e77",
    "d37ee418976dd95753c1c73862b9398fa2a2cf9b4ff0fdfe8b30cd95209614b7",
    "4e3bbb1f7b478dcfe71fb631631519a3bca12c9aefca1612bfce4c13a86264d4",
    "76e67dadbcdf1e10e1b74ddc608abd2f98dfb16fbce75277b5232a127f2087ef",
    "ddb89be403809e325750d3d263cd78929c2942b7942a34b77e122c9594a74c8c",
    "5dc9da79a70659a9ad559cb701ded9a2ab9d823aad2f4960cfe370eff4604328",
]


def entry(kind: int, path: str) -> bytes:
    return bytes([kind]) + le(0, 8) + le(len(path), 2) + path.encode()


def manifest_of(length: int) -> bytes:
    """A folder of empty files. The last two share what is left."""
    count, spare = divmod(length - 12, 128)
    lengths = [115] * (count - 2) + [115 + spare // 2, 115 + spare - spare // 2]
    return entry(files.FOLDER, "d") + b"".join(entry(files.FILE, f"d/{n:06}".ljust(2 + it, "x")) for n, it in enumerate(lengths))


class Tree(unittest.TestCase):
    def test_roots_are_those_of_certificate_transparency(self) -> None:
        leaves = [merkle.leaf_of(bytes.fromhex(it)) for it in INPUTS]
        self.assertEqual([merkle.root_of(leaves[:n]).hex() for n in range(1, 9)], ROOTS)

    def test_the_root_of_the_groups_is_that_of_the_leaves(self) -> None:
        leaves = [merkle.leaf_of(le(n, 2)) for n in range(5 * 1_024 + 3)]
        groups = [merkle.root_of(leaves[at : at + 1_024]) for at in range(0, len(leaves), 1_024)]
        self.assertEqual(merkle.root_of(groups), merkle.root_of(leaves))

    def test_a_pattern_runs_on_across_pieces(self) -> None:
        contents = (b"abcdefg" * 30_000)[:200_000]
        leaves = [merkle.leaf_of(contents[at : at + merkle.PIECE]) for at in range(0, len(contents), merkle.PIECE)]
        self.assertEqual(inspect("fileTree", pattern=b"abcdefg".hex(), size=200_000), {"root": merkle.root_of(leaves).hex()})


class Layouts(unittest.TestCase):
    def test_the_longest_manifest(self) -> None:
        longest, longer = manifest_of(4_194_304), manifest_of(4_194_305)
        self.assertEqual((len(longest), len(longer)), (4_194_304, 4_194_305))
        self.assertEqual(len(files.parse_manifest(longest)), 32_768)
        self.assertRaises(Refused, files.parse_manifest, longer)

    def test_any_bytes_are_read_or_refused(self) -> None:
        rng = random.Random(7)
        for what in ("portContent", "streamFrame", "grant", "directoryFrame", "manifest", "fileNotice"):
            for _ in range(500):
                data = bytes(rng.choice((0, 0, 1, 2, 3, 6, 0x61, 0xFF)) for _ in range(rng.randrange(70)))
                self.assertNotIn("error", inspect(what, bytes=data.hex()))


if __name__ == "__main__":
    unittest.main()
