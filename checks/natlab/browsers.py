"""Runs a command on the public node s1 of a new sandbox, which also has the homes a and b. `.ci/steps/web` uses it."""

import os
import subprocess
import sys

from . import sandbox
from .network import RESOLVERS, Host, Internet, Nat


def main(command: list[str]) -> int:
    if os.getpid() != 1:
        return subprocess.call(sandbox.python("-B", "-m", "checks.natlab.browsers", *command))
    sandbox.prepare(RESOLVERS)
    internet = Internet()
    for name in "ab":
        [router] = internet.home(name, (Nat(),))
        router.attach(Host(name))
    return subprocess.call([*internet.seed(0).prefix.split(), *command])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
