"""A plain client, which confirms each message before it reads on: `local_api.py FOLDER WINDOW PORT`."""

import json
import socket
import sys

from handler import handle

# A socket with a timeout writes only while most of its buffer is free, so it is the first to block.
TIMEOUT_S = 86_400

folder, window, port = sys.argv[1:]
node = socket.socket(socket.AF_UNIX)
node.settimeout(TIMEOUT_S)
node.connect(f"{folder}/control")
listen = {"do": "listen", "confirm": True, "window": int(window), "port": port or None}
node.sendall(json.dumps(listen).encode() + b"\n")
for line in node.makefile():
    if message := json.loads(line).get("message"):
        handle(message["from"], message["id"], message["text"], message.get("late", False))
        node.sendall(b'{"do":"taken"}\n')
