"""The servers that cli-0.3.sh points `tom` at: mocks.py FOLDER. It makes FOLDER/mocks once they listen."""

import contextlib
import json
import socket
import sys
import threading
from pathlib import Path
from typing import Any

FOLDER = Path(sys.argv[1])


def shout(server: socket.socket) -> None:
    while True:
        client, _ = server.accept()
        with client, contextlib.suppress(OSError):
            client.sendall(client.recv(100).upper())


def await_dht(router: socket.socket) -> None:
    router.recv(2048)
    (FOLDER / "dht-asked").touch()


def ask(do: str, **fields: object) -> Any:
    control.sendall(json.dumps({"do": do, **fields}).encode() + b"\n")
    return json.loads(answers.readline())


shouting = socket.create_server(("127.0.0.1", 7000))
threading.Thread(target=shout, args=[shouting]).start()

dht_router = socket.socket(type=socket.SOCK_DGRAM)
dht_router.bind(("127.0.0.1", 7002))
threading.Thread(target=await_dht, args=[dht_router]).start()

# No command takes calls, so this is a service of Ann's node. It leaves an empty request without a reply.
control = socket.socket(socket.AF_UNIX)
control.connect(str(FOLDER / "ann/control"))
answers = control.makefile("rb")
ask("serve", service="upper", list=True, tags=["calls"])
(FOLDER / "mocks").touch()
while True:
    call = ask("accept", service="upper")
    if call["request"]:
        ask("reply", stream=call["stream"], hex=bytes.fromhex(call["request"]).upper().hex())
    else:
        ask("stream_close", stream=call["stream"])
