"""usage: python.py OLD NEW. Prints a line for each way in which the second package breaks programs of the first."""

import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import griffe


def load(package: Path) -> Any:
    """It reads the sources and the stubs, so no native module has to be built."""
    return griffe.load(package.name, search_paths=[package.parent], allow_inspection=False, try_relative_path=False)


def exports(package: Any) -> Iterator[str]:
    """A name that only leaves `__all__` is no break to griffe, but it is to `import *` and to a type checker."""
    for module in package, *package.modules.values():
        if not module.name.startswith("_"):
            yield from (f"{module.path}.{name}" for name in module.exports or [])


def describe(breakage: Any) -> str:
    """Without a file or a line, so that breaks.txt can list it."""
    parameter = f"({breakage.old_value.name})" if isinstance(breakage.old_value, griffe.Parameter) else ""
    return f"{breakage.obj.path}{parameter}: {breakage.kind.value}"


if __name__ == "__main__":
    old, new = (load(Path(it)) for it in sys.argv[1:])
    # To griffe, a type alias that gains a value has changed its value.
    allowed = griffe.BreakageKind.ATTRIBUTE_CHANGED_VALUE
    breaks = [describe(it) for it in griffe.find_breaking_changes(old, new) if it.kind != allowed]
    breaks += [f"{name} is not exported" for name in sorted(set(exports(old)) - set(exports(new)))]
    for line in breaks:
        print(line)
