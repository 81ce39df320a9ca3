"""A, relay or B on Reticulum as a process of its own, for `run.py`, which says what is asked of it.

Messages go over a link, Reticulum's session, whose packets B proves with a signature."""

import os
import socket
import sys
import tempfile
import threading

import RNS

LEN = 200
APP = ("beside", "tom")

INTERFACE = {
    "relay": "type = TCPServerInterface\n    listen_ip = 127.0.0.1\n    listen_port = {}",
    "client": "type = TCPClientInterface\n    target_host = 127.0.0.1\n    target_port = {}",
}


def start(kind, port):
    """Reticulum with one interface, and nothing of what this machine's user has set up."""
    home = tempfile.mkdtemp(dir=os.environ["BESIDE"])
    with open(f"{home}/config", "w") as file:
        file.write(
            f"[reticulum]\n  enable_transport = {kind == 'relay'}\n  share_instance = No\n"
            "  panic_on_interface_error = Yes\n[logging]\n  loglevel = 1\n"
            f"[interfaces]\n  [[loopback]]\n    enabled = Yes\n    {INTERFACE[kind].format(port)}\n"
        )
    RNS.Reticulum(configdir=home)


def say(*words):
    print(*words, flush=True)


def relay():
    # Reticulum cannot be asked which port it got.
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    start("relay", port)
    say(port)
    sys.stdin.read()


def sink(port):
    start("client", port)
    seen = set()

    def arrived(data, packet):
        assert len(data) == LEN
        seen.add(data[:4])

    here = RNS.Destination(RNS.Identity(), RNS.Destination.IN, RNS.Destination.SINGLE, *APP)
    here.set_proof_strategy(RNS.Destination.PROVE_ALL)
    here.set_link_established_callback(lambda link: link.set_packet_callback(arrived))
    say(here.hash.hex())
    # Announced until somebody knows the way.
    stop = threading.Event()

    def announce():
        while not stop.wait(0.5):
            here.announce()

    threading.Thread(target=announce, daemon=True).start()
    for _ in sys.stdin:
        stop.set()
        say(len(seen))


def source(port, to):
    start("client", port)
    to = bytes.fromhex(to)
    while not RNS.Transport.has_path(to):
        threading.Event().wait(0.05)
    there = RNS.Destination(
        RNS.Identity.recall(to), RNS.Destination.OUT, RNS.Destination.SINGLE, *APP
    )
    up = threading.Event()
    link = RNS.Link(there, established_callback=lambda _: up.set())
    assert up.wait(20), "no link"
    say("ready")
    end = 0
    for line in sys.stdin:
        window, count = map(int, line.split())
        room, proven = threading.Semaphore(window), threading.Semaphore(0)

        def send(number):
            packet = RNS.Packet(link, number.to_bytes(4, "little") + bytes(LEN - 4))
            receipt, once = packet.send(), threading.Lock()
            assert receipt, "a message did not leave"

            def settled(_):
                if not once.acquire(blocking=False):
                    return
                if receipt.status == RNS.PacketReceipt.DELIVERED:
                    proven.release()
                    room.release()
                else:
                    # A proof that is back before Reticulum has noted what it waits for is lost.
                    send(number)

            receipt.set_delivery_callback(settled)
            receipt.set_timeout_callback(settled)
            # It may have come before there was anybody to tell.
            if receipt.status == RNS.PacketReceipt.DELIVERED:
                settled(receipt)

        for number in range(end, end + count):
            room.acquire()
            send(number)
        for _ in range(count):
            proven.acquire()
        end += count
        say(count)


if __name__ == "__main__":
    {"relay": relay, "sink": sink, "source": source}[sys.argv[1]](*sys.argv[2:])
