"""Programs on the libraries and on the local API, written as their documentation shows."""

import json
import sys
from abc import abstractmethod

from ..history import Handled, Message
from ..node import program
from ..plan import Fault
from .reader import PROGRAMS, Reader

# The manual's.
WINDOW = 256


class Library(Reader):
    """Its program takes `LOOP FOLDER LISTEN INVITE PORT`. With the loop `idle`, it runs its node and reads nothing."""

    has_own_node = True
    also = (Fault.RAISE, Fault.PORT)
    loop = ""

    @abstractmethod
    def words(self) -> list[str]:
        """Those before the arguments."""

    def _with_loop(self, loop: str) -> list[str]:
        return [*self.words(), loop, str(self.node.folder), self.node.listen, self.node.invite, self.setting.port or ""]

    def command(self) -> list[str]:
        return self._with_loop(self.loop)

    def idle_command(self) -> list[str]:
        return self._with_loop("idle") if self.has_own_node else []


class Python(Library):
    loop = "messages"

    def words(self) -> list[str]:
        return [program("PYTHON"), "-B", str(PROGRAMS / "python.py")]


class PythonHold(Python):
    loop = "hold"


class PythonBlocking(Python):
    loop = "blocking"


class PythonAttached(Python):
    has_own_node = False
    loop = "attach"


class NodeJs(Library):
    loop = "connect"

    def words(self) -> list[str]:
        # Optimising the engine's WebAssembly would cost more than these short runs gain.
        return ["node", "--liftoff-only", str(PROGRAMS / "nodejs.mjs")]


class NodeJsAttached(NodeJs):
    has_own_node = False
    loop = "attach"


class Rust(Library):
    loop = "next"

    def words(self) -> list[str]:
        return [program("RUST")]


class RustHeld(Rust):
    loop = "held"


class C(Reader):
    """The library's example `chat`, which prints no ids."""

    has_own_node = True
    # Its store holds only the message at hand, and is written anew for each change.
    exempt = (Fault.SMALL_DISK,)
    max_messages = 2_000
    _is_next_late = False

    def command(self) -> list[str]:
        store = str(self.node.folder / "store")
        return [program("C"), "--store", store, "--listen", self.node.listen, "--join", self.node.invite]

    def parse(self, line: str) -> Handled | None:
        if line.startswith("{") and json.loads(line)["event"] == "late":
            self._is_next_late = True
        if not line.startswith("tom1"):
            return None
        sender, is_message, text = line.partition(": ")
        if not is_message:
            self.address = line.partition("@")[0]
            return None
        is_late, self._is_next_late = self._is_next_late, False
        return Handled(Message(sender, text), is_late=is_late)


class LocalApi(Reader):
    also = (Fault.RAISE, Fault.WINDOW, Fault.PORT)

    def command(self) -> list[str]:
        window = WINDOW if Fault.WINDOW in self.setting.faults else 1
        arguments = [str(self.node.folder), str(window), self.setting.port or ""]
        return [sys.executable, "-BS", str(PROGRAMS / "local_api.py"), *arguments]
