#!/usr/bin/env python3
"""Writes all that is generated in spec/ and for the suite: the book's structure, layouts, state machines and rules of tuning. It also checks the tables of tuning. Needs Python 3.11.

Usage: generate.py [--check]. With --check nothing is written; exit status 1 when anything differs. The worked example is example.py's, which
needs the package `cryptography`; the table of memory is written by the tests of tom-core.
"""
import subprocess
import sys
from pathlib import Path

PARTS = ("chapters.py", "wire.py", "states.py", "tuning.py")

codes = [subprocess.run([sys.executable, Path(__file__).parent / part, *sys.argv[1:]], check=False).returncode for part in PARTS]
sys.exit(max(codes))
