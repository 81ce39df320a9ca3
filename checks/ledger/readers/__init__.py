"""Every reader that is shipped, by its name on the command line. Those that mostly wait come first."""

from .commands import Bot, Chat, Listen, Mcp
from .examples import Mqtt, UpdateServer
from .libraries import (
    C,
    LocalApi,
    NodeJs,
    NodeJsAttached,
    Python,
    PythonAttached,
    PythonBlocking,
    PythonHold,
    Rust,
    RustHeld,
)
from .page import Page
from .reader import Reader
from .ui import Ui

READERS: dict[str, type[Reader]] = {
    "bot": Bot,
    "mcp": Mcp,
    "ui": Ui,
    "page": Page,
    "listen": Listen,
    "chat": Chat,
    "api": LocalApi,
    "python": Python,
    "python-hold": PythonHold,
    "python-blocking": PythonBlocking,
    "python-attach": PythonAttached,
    "nodejs": NodeJs,
    "nodejs-attach": NodeJsAttached,
    "rust": Rust,
    "rust-held": RustHeld,
    "c": C,
    "mqtt": Mqtt,
    "update": UpdateServer,
}
