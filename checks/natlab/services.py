"""Home a uses a web server and an MCP server of home b. `.ci/steps/mcp` runs this, with the MCP packages that it needs."""

import asyncio
import json
import os
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from mcp import Client, MCPError, StdioServerParameters

from checks.process import Process

from . import sandbox
from .lab import Lab
from .network import RESOLVERS, Internet
from .nodes import Node, Programs
from .rows import ROWS
from .sandbox import FILES, PATIENCE, wait_until

# The first pair of routers allows a direct link, and the second only the relay.
PAIRS = ("restricted", "symmetric")
# The process id of each MCP server.
STARTED = FILES / "started"


class Home:
    def __init__(self, node: Node, program: Path) -> None:
        self.host, self.address = node.host, node.address
        self.tom = [*node.host.prefix.split(), str(program), "--json", "--data", str(FILES / node.host.name)]

    def start(self, *words: str) -> Any:
        """Returns the command's first line."""
        return json.loads(Process(*self.tom, *words).next_line())

    def client(self, *words: str) -> Client:
        server = StdioServerParameters(command=self.tom[0], args=[*self.tom[1:], "mcp", "connect", *words])
        return Client(server, read_timeout_seconds=PATIENCE)


def fetch_page(a: Home, b: Home) -> None:
    (site := FILES / "site").mkdir()
    page = os.urandom(150_000).hex()
    (site / "index.html").write_text(page)
    b.host.start(f"{sys.executable} -m http.server --bind 127.0.0.1 --directory {site} 8000")
    assert wait_until(lambda: b.host.run("ss -Hltn sport = 8000"))
    b.start("expose", "127.0.0.1:8000", "--as", "web", "--allow", a.address)
    at = a.start("connect", f"{b.address}/web", "--listen", "0")["listening"]
    assert a.host.run(f"curl --silent --show-error --fail --noproxy * --max-time {PATIENCE:g} http://{at}/") == page


async def refusal(client: Client) -> str:
    error: BaseException | None = None
    try:
        async with client:
            await client.call_tool("convert_time", {})
    except* MCPError as group:
        error = group
    while isinstance(error, BaseExceptionGroup):
        error = error.exceptions[0]
    return str(error)


async def tools(client: Client) -> list[str]:
    async with client:
        result = await client.call_tool("get_current_time", {"timezone": "Europe/Paris"})
        assert not result.is_error and "Europe/Paris" in str(result.content), result
        return [tool.name for tool in (await client.list_tools()).tools]


async def ask_the_time(a: Home, b: Home) -> None:
    server = f"echo $$ >>{STARTED}; exec {sys.executable} -m mcp_server_time --local-timezone UTC"
    target = b.start("mcp", "serve", "time", "--right", "0=get_current_time", "--", "sh", "-c", server)["target"]
    assert "not open" in (why := await refusal(a.client(target))), why
    assert not STARTED.exists(), "a server has started for a caller without a grant"
    whole, part = (b.start("grant", a.address, "time", *rights)["grant"] for rights in ([], ["--right", "0"]))
    assert await tools(a.client(target, "--grant", whole)) == ["get_current_time", "convert_time"]
    assert await tools(a.client(target, "--grant", part)) == ["get_current_time"]
    assert "may not use" in (why := await refusal(a.client(target, "--grant", part))), why
    processes = [Path("/proc", it) for it in STARTED.read_text().split()]
    assert len(processes) == 3 and wait_until(lambda: not any(it.exists() for it in processes))


def run_inside(program: Path, pair: str) -> None:
    sandbox.prepare(RESOLVERS)
    lab = Lab(ROWS[pair], Internet(), Programs(program.parent, FILES, "warn", "", ""), iroh=False, seeds=1)
    time.sleep(1)
    a, b = Home(lab.a, program), Home(lab.b, program)
    fetch_page(a, b)
    assert not ROWS[pair].goal or wait_until(lambda: lab.a.is_direct(lab.b)), "a stream has brought no direct link"
    asyncio.run(ask_the_time(a, b))
    lab.inspect()
    print(f"{pair}: ok", flush=True)


def main(program: str, pair: str = "") -> None:
    if pair:
        return run_inside(Path(program).resolve(), pair)
    for pair in PAIRS:
        subprocess.run(sandbox.python("-B", "-m", "checks.natlab.services", program, pair), check=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
