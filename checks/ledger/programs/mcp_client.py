"""An assistant that calls the tool `receive` again and again: `mcp_client.py SERVER...`."""

import itertools
import json
import subprocess
import sys
from typing import Any

from handler import handle

server = subprocess.Popen(sys.argv[1:], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
request_ids = itertools.count()


def tell(**message: object) -> None:
    print(json.dumps({"jsonrpc": "2.0", **message}), file=server.stdin, flush=True)


def ask(method: str, **params: object) -> Any:
    assert server.stdout
    tell(id=next(request_ids), method=method, params=params)
    return json.loads(server.stdout.readline())["result"]


ask("initialize", protocolVersion="2025-06-18", capabilities={}, clientInfo={"name": "ledger", "version": "1"})
tell(method="notifications/initialized")
handled: list[str] = []
while True:
    result = ask("tools/call", name="receive", arguments={"handled": handled, "wait_s": 10})
    if result.get("isError"):
        sys.exit(str(result["content"]))
    messages = result["structuredContent"]["messages"]
    for message in messages:
        # A key ends in the start of the id.
        message_id = message["key"].rpartition("-")[2]
        handle(message["from"], message_id, message["untrusted_text"], message.get("late", False))
    handled = [message["key"] for message in messages]
