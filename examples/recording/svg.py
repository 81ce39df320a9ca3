"""Turns the screens that tmux has captured, with their colours, into an animated picture."""

from __future__ import annotations

import re
from html import escape
from itertools import groupby

COLUMNS, ROWS = 80, 20
CELL_WIDTH, CELL_HEIGHT, MARGIN = 9, 18, 12
INK, PAPER = "#d8dee9", "#161b22"
COLOURS = dict(enumerate(["#484f58", "#ff7b72", "#56d364", "#e3b341", "#79c0ff", "#d2a8ff", "#56d4dd", INK]))
BOLD, DIM, UNDERLINED, REVERSED = 1, 2, 4, 7


class Pen:
    """The attributes in force, which carry over from row to row."""

    def __init__(self) -> None:
        self._colour = INK
        self._flags: set[int] = set()

    def _apply(self, codes: str) -> None:
        numbers = iter(int(code or 0) for code in codes.split(";"))
        for code in numbers:
            if code == 38:
                _, index = next(numbers), next(numbers)
                self._colour = COLOURS[index % 8]
            elif code in (0, 39) or 30 <= code <= 37:
                self._colour = COLOURS.get(code - 30, INK)
            self._flags = set() if code == 0 else self._flags | {code}

    def _run(self, text: str, column: int, row: int) -> str:
        x, y, width = MARGIN + column * CELL_WIDTH, MARGIN + row * CELL_HEIGHT, len(text) * CELL_WIDTH
        is_reversed = REVERSED in self._flags
        back = f'<rect x="{x}" y="{y}" width="{width}" height="{CELL_HEIGHT}" fill="{self._colour}"/>' * is_reversed
        if text.isspace():
            return back
        looks = {BOLD: ' font-weight="bold"', DIM: ' opacity=".65"', UNDERLINED: ' text-decoration="underline"'}
        style = "".join(look for flag, look in looks.items() if flag in self._flags)
        fill = PAPER if is_reversed else self._colour
        text = escape(text).replace(" ", "\N{NO-BREAK SPACE}")
        return f'{back}<text x="{x}" y="{y + 14}" textLength="{width}" fill="{fill}"{style}>{text}</text>'

    def draw(self, line: str, row: int) -> str:
        """Each character is taken to be one cell wide."""
        drawn, column = "", 0
        for at, part in enumerate(re.split(r"\x1b\[([\d;]*)m", line)):
            if at % 2:
                self._apply(part)
            elif part:
                drawn += self._run(part, column, row)
                column += len(part)
        return drawn


def animate(frames: list[tuple[float, str]]) -> str:
    """Takes each screen with its time in seconds. A viewer without animation shows the last."""
    screens = []
    for _, screen in frames:
        pen = Pen()
        screens.append([pen.draw(line, row) for row, line in enumerate(screen.split("\n")[:ROWS])])
    total, parts = frames[-1][0], []
    for row in range(ROWS):
        runs = [(drawn, next(at)[0]) for drawn, at in groupby(enumerate(it[row] for it in screens), lambda it: it[1])]
        times = [frames[first][0] / total for _, first in runs] + [1.0]
        for (drawn, _), begin, end in zip(runs, times, times[1:], strict=False):
            timing = f'values="0;1;{int(end == 1)}" keyTimes="0;{begin:.4f};{end:.4f}" dur="{total:.1f}s"'
            animation = f'<animate attributeName="opacity" calcMode="discrete" {timing} repeatCount="indefinite"/>'
            parts.append(f'<g opacity="{int(end == 1)}">{animation}{drawn}</g>')
    width, height = COLUMNS * CELL_WIDTH + 2 * MARGIN, ROWS * CELL_HEIGHT + 2 * MARGIN
    head = (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" '
        'font-family="DejaVu Sans Mono, Menlo, Consolas, monospace" font-size="15">'
    )
    return "\n".join([head, f'<rect width="100%" height="100%" rx="8" fill="{PAPER}"/>', *parts, "</svg>\n"])
