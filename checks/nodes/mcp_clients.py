"""The official MCP clients against `tom mcp`, on loopback. Usage: python3 -m checks.nodes.mcp_clients TOM CLIENT..."""

import asyncio
import json
import os
import re
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from dataclasses import dataclass
from typing import Any

from mcp import Client, StdioServerParameters

from checks.process import Process

TOOLS = """send receive peers status trace find_service call_service groups post read_posts proofs members
    change_group publish read_topic send_file transfers get_file""".split()
# The others need sessions, or the tools, prompts and resources of the conformance tool's own example server.
SCENARIOS = "server-initialize ping tools-list dns-rebinding-protection".split()


@dataclass
class Server:
    command: list[str]
    url: str
    address: str
    # Another node's, which has a link to this one.
    friend: str
    friends_tom: list[str]


def run(*command: str) -> subprocess.CompletedProcess[str]:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, f"{command}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
    return done


def start(stack: ExitStack, *command: str) -> Any:
    """Returns its first line."""
    return json.loads(stack.enter_context(Process(*command)).next_line())


async def converse(client: Client, server: Server) -> None:
    async def call(name: str, **arguments: object) -> Any:
        # The SDK checks the result against the tool's output schema.
        result = await client.call_tool(name, arguments)
        assert not result.is_error, result
        return result.structured_content

    async with client:
        tools = (await client.list_tools()).tools
        assert [tool.name for tool in tools if tool.output_schema] == TOOLS
        assert (await call("status"))["address"] == server.address
        assert (await call("send", to=server.friend, text="hello"))["delivered"]
        assert (await call("trace", to=server.friend))["delivered"]
        assert (await call("peers"))["peers"][0]["address"] == server.friend
        run(*server.friends_tom, "send", server.address, "hello yourself")
        [message] = (await call("receive", wait_s=30))["messages"]
        assert (message["from"], message["untrusted_text"]) == (server.friend, "hello yourself")
        assert await call("receive", handled=[message["key"]], wait_s=1) == {"messages": []}
        assert (await call("call_service", target=f"{server.friend}/none"))["outcome"] == "refused"
        assert await call("transfers") == {"transfers": []}


def sdk(server: Server) -> None:
    stdio = StdioServerParameters(command=server.command[0], args=server.command[1:])
    for mode in ("legacy", "auto"):
        for transport in (stdio, server.url):
            asyncio.run(converse(Client(transport, mode=mode, read_timeout_seconds=60), server))


def inspector(server: Server) -> None:
    for era, target in ("legacy", [*server.command, "--"]), ("modern", [server.url, "--transport", "http"]):
        command = ["mcp-inspector", "--cli", *target, "--protocol-era", era, "--method"]
        listed = run(*command, "tools/list", "--strict")
        assert [tool["name"] for tool in json.loads(listed.stdout)["tools"]] == TOOLS
        # Warnings leave the exit code at 0.
        assert not listed.stderr, listed.stderr
        status = json.loads(run(*command, "tools/call", "--tool-name", "status").stdout)
        assert status["structuredContent"]["address"] == server.address


def conformance(server: Server) -> None:
    for scenario in SCENARIOS:
        report = run("conformance", "server", "--url", server.url, "--scenario", scenario).stdout
        assert re.search(r"Passed: ([1-9]\d*)/\1, 0 failed, 0 warnings", report), report


def main(program: str, *clients: str) -> None:
    with ExitStack() as stack:
        # The tools keep their files there too.
        os.environ["HOME"] = home = stack.enter_context(tempfile.TemporaryDirectory())
        os.chdir(home)
        os.mkdir("files")
        ann, ben = ([program, "--json", "--data", f"{home}/{name}"] for name in ("ann", "ben"))
        node = ["node", "--with-parent", "--no-lan", "--listen", "127.0.0.1:0"]
        own = start(stack, *ann, *node)["ready"]
        friend = start(stack, *ben, *node, "--seed", own["peer"])["ready"]
        command = [*ann, "mcp", "--files", f"{home}/files"]
        url = start(stack, *command, "--http", "0")["url"]
        server = Server(command, url, own["address"], friend["address"], ben)
        for client in clients:
            {"sdk": sdk, "inspector": inspector, "conformance": conformance}[client](server)
            print(f"{client}: ok", flush=True)


if __name__ == "__main__":
    main(os.path.abspath(sys.argv[1]), *sys.argv[2:])
