"""One end of a serial line on Reticulum: `sink FOLDER DEVICE BAUD`, or `source FOLDER DEVICE BAUD ADDRESS`.

The source reads orders from stdin, and answers each with a line once the sink has proven it."""

import hashlib
import os
import sys
import threading
import time
from pathlib import Path
from typing import Any

import RNS

APP = ("beside", "tom")
PATIENCE_S = 600


def start(folder: str, device: str, baud: str) -> None:
    os.mkdir(folder)
    Path(folder, "config").write_text(
        "[reticulum]\n  share_instance = No\n  panic_on_interface_error = Yes\n[logging]\n  loglevel = 1\n"
        f"[interfaces]\n  [[line]]\n    enabled = Yes\n    type = SerialInterface\n    port = {device}\n    speed = {baud}\n"
    )
    RNS.Reticulum(configdir=folder)


def sink() -> None:
    def concluded(resource: Any) -> None:
        print(hashlib.sha256(resource.data.read()).hexdigest(), flush=True)

    def linked(link: Any) -> None:
        link.set_resource_strategy(RNS.Link.ACCEPT_ALL)
        link.set_resource_concluded_callback(concluded)

    here = RNS.Destination(RNS.Identity(), RNS.Destination.IN, RNS.Destination.SINGLE, *APP)
    here.set_proof_strategy(RNS.Destination.PROVE_ALL)
    here.set_link_established_callback(linked)
    print(here.hash.hex(), flush=True)
    sys.stdin.read()


def send_message(to: Any) -> None:
    receipt = RNS.Packet(to, os.urandom(20)).send()
    while receipt.status == RNS.PacketReceipt.SENT:
        time.sleep(0.05)
    assert receipt.status == RNS.PacketReceipt.DELIVERED, "a message is not proven"


def send_file(link: Any, path: str) -> None:
    ended = threading.Event()
    resource = RNS.Resource(Path(path).read_bytes(), link, callback=lambda _: ended.set())
    assert ended.wait(PATIENCE_S) and resource.status == RNS.Resource.COMPLETE, "the file is not proven"


def source(address: bytes) -> None:
    assert RNS.Transport.await_path(address, timeout=60), "no path"
    there = RNS.Destination(RNS.Identity.recall(address), RNS.Destination.OUT, RNS.Destination.SINGLE, *APP)
    up = threading.Event()
    link = RNS.Link(there, established_callback=lambda _: up.set())
    assert up.wait(60), "no link"
    print("ready", flush=True)
    for line in sys.stdin:
        order, _, path = line.strip().partition(" ")
        if order == "file":
            send_file(link, path)
        else:
            send_message(link if order == "linked" else there)
        print("proven", flush=True)


if __name__ == "__main__":
    start(*sys.argv[2:5])
    if sys.argv[1] == "sink":
        sink()
    else:
        source(bytes.fromhex(sys.argv[5]))
