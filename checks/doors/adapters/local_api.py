"""The local API of a `tom node`. It is also the other end of every situation."""

import socket
from contextlib import closing

from ..verdicts import Json
from .door import Lines
from .tom_node import TomNode


class LocalApi(TomNode):
    def start(self) -> None:
        super().start()
        # Services and streams last as long as their connection.
        self._requests = self.connect()

    def connect(self) -> Lines:
        control = socket.socket(socket.AF_UNIX)
        control.connect(str(self.folder / "control"))
        return self.cleanup.enter_context(closing(Lines(control)))

    def ask(self, do: str, **fields: Json) -> Json:
        return self._requests.ask(do, **fields)

    def _send(self, to: str, text: str) -> Json:
        self.ask("send", to=to, hex=text.encode().hex(), wait_ms=self.proof_wait_ms)
        return self._requests.read()

    def send(self, to: str, text: str) -> bool:
        return bool(self._send(to, text)["delivered"])

    def send_for_id(self, to: str, text: str) -> str:
        return str(self._send(to, text)["id"])

    def receive(self) -> Json:
        with closing(self.connect()) as listener:
            listener.ask("listen", confirm=True)
            message = listener.read()["message"]
            listener.write("taken")
            listener.write("stop")
            while "message" in listener.read():
                pass
            return message

    def take(self) -> str:
        return str(self.receive()["text"])

    def take_id(self) -> str:
        return str(self.receive()["id"])

    def fail(self) -> None:
        with closing(self.connect()) as listener:
            listener.ask("listen", confirm=True)
            listener.read()
