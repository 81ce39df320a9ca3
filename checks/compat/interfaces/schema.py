"""usage: schema.py SCHEMA. Prints each key, type and value that the local API's schema names, a line each."""

import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Schema = dict[str, Any]


def tag_of(variant: Schema) -> str:
    """Tells the variants of an enum apart, so that a key of one cannot stand in for that of another."""
    constants = {f"({it['const']})" for it in variant.get("properties", {}).values() if "const" in it}
    return "".join(sorted(constants))


def promises(schema: Schema, path: str) -> Iterator[str]:
    is_request = path.split(".")[0].endswith("_request")
    if "$ref" in schema:
        yield f"{path} is {schema['$ref']}"
    kinds = schema.get("type", [])
    for kind in [kinds] if isinstance(kinds, str) else kinds:
        yield f"{path} is {kind}"
    for keyword in "enum", "examples", "x-retry":
        yield from (f"{path} {keyword} {it}" for it in schema.get(keyword, []))
    if "const" in schema:
        yield f"{path} enum {schema['const']}"
    for key, inner in schema.get("properties", {}).items():
        yield f"{path}.{key}"
        is_required = key in schema.get("required", [])
        if is_request and not is_required:
            yield f"{path}.{key} may be left out"
        if is_required and not is_request:
            yield f"{path}.{key} is always there"
        yield from promises(inner, f"{path}.{key}")
    for variant in schema.get("anyOf", []) + schema.get("oneOf", []):
        yield from promises(variant, path + tag_of(variant))
    if "items" in schema:
        yield from promises(schema["items"], f"{path}[]")


if __name__ == "__main__":
    for name, definition in json.loads(Path(sys.argv[1]).read_text())["$defs"].items():
        print(*promises(definition, name), sep="\n")
