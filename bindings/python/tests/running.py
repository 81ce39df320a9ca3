"""Real `tom node` processes, for the tests of `attach`. The variable `TOM` names the command."""

import asyncio
import inspect
import logging
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from test_client import HERE, PATIENCE, Nodes
from tom_protocol import Client, attach

TOM = os.environ.get("TOM", "tom")
# The step `wheel_large` runs the tests at ten times their size.
SCALE = int(os.environ.get("TOM_SCALE", "1"))
_FLAGS = "--no-lan", "--no-port-mapping", "--no-slow-strangers", "--max-waiting", "100000"


async def eventually(look: Callable[[], object]) -> None:
    """`look` may be asynchronous."""

    async def look_until_true() -> None:
        while not (await found if inspect.isawaitable(found := look()) else found):
            await asyncio.sleep(0.02)

    await asyncio.wait_for(look_until_true(), PATIENCE * SCALE)


class TomNode:
    def __init__(self, folder: Path, *flags: str) -> None:
        self.folder, self._flags, self._listen = folder, flags, HERE
        self._process: subprocess.Popen[bytes] | None = None

    async def start(self) -> None:
        """A restart keeps the port."""
        words = [TOM, "--json", "--data", str(self.folder), "node", "--listen", self._listen, *self._flags]
        with tempfile.TemporaryFile() as log:
            self._process = subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=log)

            async def answers() -> bool:
                if self._process and self._process.poll() is not None:
                    log.seek(0)
                    sys.stderr.buffer.write(log.read())
                    raise ChildProcessError("the node has not started")
                try:
                    _, writer = await asyncio.open_unix_connection(self.folder / "control")
                except OSError:
                    return False
                writer.close()
                return True

            await eventually(answers)
        async with await attach(self.folder) as client:
            self._listen = (await client.status()).listen

    def send_signal(self, number: int) -> None:
        assert self._process
        self._process.send_signal(number)

    async def stop(self, how: int = signal.SIGKILL) -> None:
        if self._process:
            self.send_signal(how)
            await asyncio.to_thread(self._process.wait, PATIENCE)

    async def restart(self, how: int = signal.SIGKILL) -> None:
        await self.stop(how)
        await self.start()


class RunningNodes(Nodes):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        # Without a handler, each restart would be printed.
        log, quiet = logging.getLogger("tom_protocol"), logging.NullHandler()
        log.addHandler(quiet)
        self.addCleanup(log.removeHandler, quiet)

    async def tom_node(self, *flags: str) -> TomNode:
        node = TomNode(Path(tempfile.mkdtemp(dir=self.data.parent)), *_FLAGS, *flags)
        self.addAsyncCleanup(node.stop)
        await node.start()
        return node

    def link_to(self, node: TomNode) -> Path:
        """A program that attaches by this path cannot connect again while it is removed."""
        link = self.data.with_name("link")
        link.symlink_to(node.folder)
        return link

    async def attached(self, node: TomNode, **options: Any) -> Client:
        client = await attach(node.folder, **options)
        self.addAsyncCleanup(client.close)
        return client
