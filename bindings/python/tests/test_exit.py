"""Programs that end while their node runs. None may hang, crash or print anything."""

import subprocess
import sys
import textwrap
import unittest

START = """
import asyncio, os, signal, sys, threading
from tom_protocol import Client, ClosedError
node = asyncio.run(Client(listen="127.0.0.1:0").start())
"""


class Exit(unittest.TestCase):
    def ends_quietly(self, program: str) -> None:
        # Newer Pythons warn about any fork of a process with threads.
        command = [sys.executable, "-W", "ignore::DeprecationWarning", "-c", START + textwrap.dedent(program)]
        ended = subprocess.run(command, capture_output=True, text=True, timeout=60)
        self.assertEqual((ended.returncode, ended.stderr), (0, ""))

    def test_a_node_that_was_never_closed(self) -> None:
        self.ends_quietly("asyncio.run(node.status())")

    def test_ctrl_c_while_waiting(self) -> None:
        self.ends_quietly("""
            async def main():
                async with Client(listen="127.0.0.1:0") as other:
                    asyncio.get_running_loop().call_soon(signal.raise_signal, signal.SIGINT)
                    await other.receive()
            signal.signal(signal.SIGINT, signal.default_int_handler)
            try:
                asyncio.run(main())
            except KeyboardInterrupt:
                pass
        """)

    def test_a_daemon_thread_that_reads(self) -> None:
        self.ends_quietly("""
            waiting = threading.Event()
            async def read():
                asyncio.get_running_loop().call_soon(waiting.set)
                async for _ in node.messages():
                    pass
            threading.Thread(target=asyncio.run, args=[read()], daemon=True).start()
            waiting.wait()
        """)

    def test_a_daemon_thread_that_is_busy_in_the_engine(self) -> None:
        self.ends_quietly("""
            from tom_protocol.engine import Engine
            engine, busy = Engine(bytes(32), 0), threading.Event()
            def spin():
                busy.set()
                while True:
                    engine.score()
            threading.Thread(target=spin, daemon=True).start()
            busy.wait()
        """)

    def test_a_forked_child_leaves_the_parents_node_alone(self) -> None:
        self.ends_quietly("""
            if os.fork() == 0:
                try:
                    asyncio.run(node.status())
                except ClosedError:
                    sys.exit(0)
                sys.exit(1)
            assert os.wait()[1] == 0
            asyncio.run(node.status())
        """)
