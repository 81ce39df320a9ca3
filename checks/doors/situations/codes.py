"""How the row of an error code is declared, and that every code has one."""

import re
from collections.abc import Callable
from pathlib import Path

from ..adapters.door import Door
from ..scene import Scene
from ..table import DOORS, ROWS, Play, Row, situation
from ..verdicts import Coded, Failure, expect, until

ROOT = Path(__file__).parents[3]
SOURCE = (ROOT / "tom-engine/src/api/code.rs").read_text()
MAY_RETRY = {name: kind == "RETRY" for name, kind in re.findall(r'=\s*"(\w+)",\s*(\w+);', SOURCE)}


def raises(code: str, *, shared: bool = False, **exempt: str) -> Callable[[Play], Play]:
    """Declares a situation that ends with this error."""

    def add(provoke: Play) -> Play:
        def play(scene: Scene) -> None:
            try:
                provoke(scene)
            except Coded as error:
                expect("the code, and whether to retry", (error.code, error.retry), (code, MAY_RETRY[code]))
            else:
                raise Failure("the door reports no error")

        return situation(f"code {code}", shared=shared, **exempt)(play)

    return add


def await_listed(door: Door, request: str, code: str, **entry: str) -> None:
    """Waits until the entry of `outbox` or `transfers` with these fields has the code."""
    wanted = {"code": code, **entry}
    try:
        until(code, lambda: any(wanted.items() <= it.items() for it in door.ask(request)))
    except Failure as failure:
        failure.add_note(f"{request}: {door.ask(request)}")
        raise


def elsewhere(code: str, why: str, file: str, test: str) -> None:
    """Declares a code that the table cannot provoke, and the test that has its situation."""
    if test not in (ROOT / file).read_text():
        raise Failure(f"{file} has no test {test}")
    ROWS.append(Row(f"code {code}", None, dict.fromkeys(DOORS, f"{why}. See {test} in {file}")))


def check_complete() -> None:
    with_row = {row.name.removeprefix("code ") for row in ROWS if row.name.startswith("code ")}
    expect("codes without a row", sorted(MAY_RETRY.keys() - with_row), [])
    expect("rows without a code", sorted(with_row - MAY_RETRY.keys()), [])
