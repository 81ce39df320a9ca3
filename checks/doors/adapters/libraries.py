"""The doors that are libraries. Each is inside a small program, which takes the orders that README.md lists."""

import itertools
import time
from abc import abstractmethod
from pathlib import Path

from ..verdicts import Json
from .door import HOST, Door, program

HERE = Path(__file__).parent
# Below the ports that the system hands out.
FREE_PORTS = itertools.count(20_000)


class Library(Door):
    @abstractmethod
    def _program(self) -> list[str]:
        """The words that start it."""

    def start(self) -> None:
        self._spawn_node([*self._program(), str(self.folder), self.listen, self.secret_hex])
        self._lines.read()

    def stop(self) -> None:
        self.ask("stop")

    def ask(self, do: str, **fields: Json) -> Json:
        return self._lines.ask(do, **fields)

    def send(self, to: str, text: str) -> bool:
        self.ask("send", to=to, text=text, wait_ms=self.proof_wait_ms)
        return True

    def take(self) -> str:
        return str(self.ask("take"))

    def send_for_id(self, to: str, text: str) -> str:
        return str(self.ask("send", to=to, text=text, wait_ms=self.proof_wait_ms)["id"])

    def take_id(self) -> str:
        return str(self.ask("take_id"))

    def fail(self) -> None:
        self.ask("fail")

    def take_and_stop(self) -> str:
        return str(self.ask("take_and_stop"))


class Rust(Library):
    def _program(self) -> list[str]:
        return [program("RUST"), str(self.proof_wait_ms)]

    def fail_in_loop(self) -> None:
        self.ask("fail_in_loop")


class Python(Library):
    def _program(self) -> list[str]:
        return [program("PYTHON"), "-I", str(HERE / "python.py")]

    def fail_in_loop(self) -> None:
        self.ask("fail_in_loop")


class NodeJs(Library):
    def _program(self) -> list[str]:
        # Optimising the engine's WebAssembly would cost more than these short runs gain.
        return ["node", "--liftoff-only", str(HERE / "nodejs.mjs")]


class C(Library):
    def _program(self) -> list[str]:
        return [program("C")]

    def start(self) -> None:
        # The socket is the program's, so it is the program that keeps its port.
        self.listen = self.listen or f"{HOST}:{next(FREE_PORTS)}"
        super().start()

    def send(self, to: str, text: str) -> bool:
        # `tom_send` takes only an address.
        if to.isalnum():
            sent = self.ask("send", to=to, text=text)
        else:
            sent = self.ask("submit", to=to, hex=text.encode().hex())
        deadline = time.monotonic() + self.proof_wait_ms / 1000
        while self.ask("path", id=sent["id"])["state"] != "delivered":
            if time.monotonic() > deadline:
                return False
            time.sleep(0.05)
        return True


class Classical(Library):
    """A node without post-quantum encryption, which no door can make. It takes only the engine's requests."""

    def _program(self) -> list[str]:
        return [program("CLASSICAL")]

    def start(self) -> None:
        self.listen = f"{HOST}:0"
        super().start()
