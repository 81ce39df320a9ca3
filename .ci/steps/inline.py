#!/usr/bin/env python3
"""Copies a crate's rustdoc JSON into that of the crates that re-export its items.

Usage: inline.py SOURCE.json CRATE.json...
cargo-semver-checks sees one crate at a time. Without the copy, an item that has moved to another crate and is
re-exported under its old name would count as removed, and a real break in it would go unnoticed.
"""

import json
import sys
from pathlib import Path
from typing import Any

# Above every id that rustdoc gives.
OFFSET = 10_000_000
ID_FIELDS = {"id", "items", "impls", "implementations", "variants", "fields", "tuple"}


def shifted(value: Any, field: str = "") -> Any:
    """Returns the value with every id moved by OFFSET. Crate 0 stays the local one."""
    if isinstance(value, dict):
        return {key: shifted(inner, "id" if field == "links" else key) for key, inner in value.items()}
    if isinstance(value, list):
        return [shifted(inner, field) for inner in value]
    if type(value) is int and (field in ID_FIELDS or (field == "crate_id" and value != 0)):
        return value + OFFSET
    return value


def inline(source: dict[str, Any], crate: dict[str, Any]) -> bool:
    """Points the crate's re-exports at a copy of the source's items. Returns whether there are any."""
    defined = {(*entry["path"], entry["kind"]): int(key) for key, entry in source["paths"].items() if entry["crate_id"] == 0}
    found = False
    for item in crate["index"].values():
        use = item["inner"].get("use") if isinstance(item["inner"], dict) else None
        entry = use and crate["paths"].get(str(use["id"]))
        if use and entry and (key := (*entry["path"], entry["kind"])) in defined:
            use["id"] = defined[key] + OFFSET
            found = True
    if found:
        for table in ("index", "paths", "external_crates"):
            crate[table] |= {str(int(key) + OFFSET): shifted(value) for key, value in source[table].items()}
    return found


def main() -> None:
    source, *crates = map(Path, sys.argv[1:])
    items = json.loads(source.read_text())
    for path in crates:
        crate = json.loads(path.read_text())
        if path != source and inline(items, crate):
            path.write_text(json.dumps(crate))


if __name__ == "__main__":
    main()
