"""A preprocessor for mdBook. It puts a package's own page into the manual, and points links that leave the book to the repository."""

import json
import os
import re
import sys
from pathlib import Path
from typing import Any

SOURCES = Path(__file__).resolve().parent / "src"
ROOT = SOURCES.parents[1]
EMBEDS = re.compile(r"\A(# .*\n)\nThis page is \[.*\]\((.*)\)\.\n\Z")


def convert(page: Path, text: str, repository: str) -> str:
    origin = page
    if embeds := EMBEDS.match(text):
        origin = (page.parent / embeds[2]).resolve()
        text = embeds[1] + origin.read_text().partition("\n")[2]

    def link(match: re.Match[str]) -> str:
        target = (origin.parent / match[1]).resolve()
        if target.is_relative_to(SOURCES):
            return f"]({os.path.relpath(target, page.parent)}"
        return f"]({repository}/blob/main/{target.relative_to(ROOT)}"

    return re.sub(r"\]\(([^)#:]+)(?=[)#])", link, text)


def main() -> None:
    context, book = json.load(sys.stdin)
    repository = context["config"]["output"]["html"]["git-repository-url"]
    items: list[Any] = book["items"]
    for chapter in (item["Chapter"] for item in items if "Chapter" in item):
        if chapter["path"].startswith("manual/"):
            chapter["content"] = convert(SOURCES / chapter["path"], chapter["content"], repository)
    json.dump(book, sys.stdout)


# With arguments, mdBook only asks whether it supports a renderer.
if __name__ == "__main__" and len(sys.argv) == 1:
    main()
