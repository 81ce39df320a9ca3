#!/usr/bin/env python3
"""A ToM port: answers the conformance suite, one JSON object per line.

    cargo suite run --profile client --port "python3 port.py"

Fill in the functions; what raises Unsupported fails nothing until `hello` claims its profile.
spec/src/client.md has all that a client does, and spec/src/conformance.md the requests.
"""

import json
import sys
from typing import Any

Fields = dict[str, Any]


class Unsupported(Exception):
    """This port cannot do that yet."""


class Refused(Exception):
    """Input that a node would drop."""


def todo(ask: Fields) -> Fields:
    raise Unsupported("not written yet")


def address(ask: Fields) -> Fields:
    if not ask["text"].lower().startswith("tom1"):
        raise Refused
    return todo(ask)


FUNCTIONS = {
    "address": address,  # text -> pk
    "identity": todo,  # seed -> pk handle address
    "key": todo,  # pk -> xPk handle
    "invite": todo,  # text -> address places relays; not asked of a sensor
    "open": todo,  # seed bytes -> from ackSecret payload: {sid content}
    "openData": todo,  # bytes to key ackRoot bound dir top -> n content ackSecret
}


def hello(ask: Fields) -> Fields:
    # Claim "client", "sensor" or "member" once reset and step work. Only then do the dialogues and networks run.
    return {"name": "my port", "version": "0.1", "language": "Python", "spec": "0.3", "profiles": []}


def inspect(ask: Fields) -> Fields:
    return {"is": FUNCTIONS.get(ask["what"], todo)(ask)}


REQUESTS = {
    "hello": hello,
    "inspect": inspect,
    "reset": todo,  # profile seed now unix config -> pk
    "step": todo,  # now in -> verdict out wake
}


def reply(ask: Fields) -> Fields:
    try:
        return REQUESTS.get(ask["do"], todo)(ask)
    except Unsupported as why:
        return {"unsupported": str(why)}
    except Refused:
        return {"refused": True}
    except Exception as error:  # a bug of the port: one bad answer, not the end of the run
        return {"error": f"{type(error).__name__}: {error}"}


for line in sys.stdin:
    asked = json.loads(line)
    print(json.dumps({"id": asked["id"], **reply(asked)}), flush=True)
