"""Hybrid encryption: ML-KEM is an optional package. The vectors cover the rest."""

from __future__ import annotations

import json
import subprocess
import sys
import unittest
from pathlib import Path

HOME = Path(__file__).resolve().parent.parent
PORT_WITHOUT_ML_KEM = "import runpy, sys; sys.modules['kyber_py'] = None; runpy.run_path('port.py', run_name='__main__')"


class WithoutMlKem(unittest.TestCase):
    def test_the_port_starts_and_does_not_claim_to_be_a_member(self) -> None:
        requests = [{"id": 1, "do": "hello"}, {"id": 2, "do": "inspect", "what": "kemKey", "random": "00" * 64, "keeps": False}]
        text = "".join(json.dumps(request) + "\n" for request in requests)
        done = subprocess.run([sys.executable, "-c", PORT_WITHOUT_ML_KEM], cwd=HOME, input=text, capture_output=True, text=True, check=True)
        hello, key = map(json.loads, done.stdout.splitlines())
        self.assertIn("client", hello["profiles"])
        self.assertNotIn("member", hello["profiles"])
        self.assertIn("unsupported", key)


if __name__ == "__main__":
    unittest.main()
