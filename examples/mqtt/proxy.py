"""For the tests: stands between the bridge and its broker, to break or alter packets."""

import select
import socket
import threading
from collections.abc import Callable
from contextlib import suppress

# Is given a packet and whether the broker has sent it. None ends the connection.
Filter = Callable[[bytes, bool], bytes | None]


def read_packet(source: socket.socket) -> bytes:
    head = source.recv(2, socket.MSG_WAITALL)
    while len(head) >= 2 and head[-1] & 0x80 and (more := source.recv(1)):
        head += more
    if len(head) < 2:
        raise ConnectionError("the connection has ended")
    length = sum((byte & 0x7F) << (7 * at) for at, byte in enumerate(head[1:]))
    return head + (source.recv(length, socket.MSG_WAITALL) if length else b"")


class Proxy(threading.Thread):
    def __init__(self, broker_port: int, alter: Filter) -> None:
        super().__init__(daemon=True)
        self.broker = ("127.0.0.1", broker_port)
        self.alter = alter
        self.server = socket.create_server(("127.0.0.1", 0))
        self.port = str(self.server.getsockname()[1])

    def close(self) -> None:
        self.server.shutdown(socket.SHUT_RDWR)
        self.server.close()

    def run(self) -> None:
        with suppress(OSError):
            while True:
                bridge, _ = self.server.accept()
                with bridge, socket.create_connection(self.broker) as broker:
                    with suppress(ConnectionError):
                        self.carry(bridge, broker)

    def carry(self, bridge: socket.socket, broker: socket.socket) -> None:
        while True:
            readable, _, _ = select.select([bridge, broker], [], [])
            is_from_broker = readable[0] is broker
            packet = self.alter(read_packet(readable[0]), is_from_broker)
            if packet is None:
                return
            target = bridge if is_from_broker else broker
            target.sendall(packet)
