"""A preprocessor for mdBook. It puts a package's own page into the manual.

The book holds no other file of the checkout, so a link to one becomes that file's path. A package holds no chapter,
so its page names one by its path, which becomes a link.
"""

import json
import os
import re
import sys
from pathlib import Path
from typing import Any

SOURCES = Path(__file__).resolve().parent / "src"
ROOT = SOURCES.parents[1]
EMBEDS = re.compile(r"\A(# .*\n)\nThis page is \[.*\]\((.*)\)\.\n\Z")
LINK = re.compile(r"\[(?P<label>[^][]*)\]\((?P<path>[^)#:]+)(?P<anchor>#[^)]*)?\)")
CHAPTER = re.compile(r"\(`(?P<path>spec/src/[^`#]+\.md)(?P<anchor>#[^`]*)?`\)")


def link_chapters(origin: Path, text: str) -> str:
    def link(match: re.Match[str]) -> str:
        chapter = ROOT / match["path"]
        title = chapter.read_text().partition("\n")[0].removeprefix("# ")
        return f"(see [{title}]({os.path.relpath(chapter, origin.parent)}{match['anchor'] or ''}))"

    return CHAPTER.sub(link, text)


def convert(page: Path, text: str) -> str:
    origin = page
    if embeds := EMBEDS.match(text):
        origin = (page.parent / embeds[2]).resolve()
        text = embeds[1] + link_chapters(origin, origin.read_text().partition("\n")[2])

    def link(match: re.Match[str]) -> str:
        label = match["label"]
        target = (origin.parent / match["path"]).resolve()
        if not target.exists():
            sys.exit(f"{origin} links to {match['path']}, which does not exist")
        if target.is_relative_to(SOURCES):
            return f"[{label}]({os.path.relpath(target, page.parent)}{match['anchor'] or ''})"
        path = str(target.relative_to(ROOT))
        if path.endswith(label.strip("`")):
            return f"`{path}`"
        return f"{label} (`{path}`)"

    return LINK.sub(link, text)


def main() -> None:
    _context, book = json.load(sys.stdin)
    items: list[Any] = book["items"]
    for chapter in (item["Chapter"] for item in items if "Chapter" in item):
        chapter["content"] = convert(SOURCES / chapter["path"], chapter["content"])
    json.dump(book, sys.stdout)


# With arguments, mdBook only asks whether it supports a renderer.
if __name__ == "__main__" and len(sys.argv) == 1:
    main()
