"""usage: python3 hello.py DATA_DIR ADDRESS TEXT"""
import json
import socket
import sys

node = socket.socket(socket.AF_UNIX)
node.connect(sys.argv[1] + "/control")
answers = (it if "error" not in it else sys.exit(it["error"]) for it in map(json.loads, node.makefile("rb")))
node.sendall(json.dumps({"do": "send", "to": sys.argv[2], "hex": sys.argv[3].encode().hex(), "wait_ms": 60_000}).encode() + b"\n")
next(answers)  # accepted
print(next(answers)["state"])
node.sendall(b'{"do":"listen","confirm":true}\n')
next(answers)  # listening
print(next(answers)["message"]["text"], flush=True)
node.sendall(b'{"do":"taken"}\n')
