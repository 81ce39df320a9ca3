"""The demo page in Chromium, served by the friend's `tom web`."""

import json

from checks.process import Process

from ..plan import Fault
from .reader import PROGRAMS, ROOT, Reader, Setting


class Page(Reader):
    has_own_node = True
    # The disk is the browser's.
    exempt = (Fault.SMALL_DISK,)
    # It keeps 16 MB of somebody whom its user has not answered.
    max_messages = 3_000

    def __init__(self, setting: Setting) -> None:
        super().__init__(setting)
        page = str(ROOT / "examples/web/dist")
        words = setting.friend.tom("--json", "web", "--page", page, "--port", str(setting.spare_tcp_port))
        server = setting.cleanup.enter_context(Process(*words, errors=self.folder / "web.log"))
        self._link = json.loads(server.next_line())["url"]

    def command(self) -> list[str]:
        return ["node", str(PROGRAMS / "page.mjs"), str(self.node.folder), self._link]
