#!/usr/bin/env python3
"""Writes what follows from chapters.toml, the structure of the book, and checks that file against the pages.

Usage: chapters.py [--check]. With --check nothing is written, and the exit status is 1 if a page is out of date. Needs Python 3.11.
"""
import re
import sys
import tomllib
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from tool.layout import ROOT, SPEC
from tool.marked import Marked

FRONT = ("README", "client", "porting-member")
# About this implementation, and no part of the specification.
BACK = {"architecture": "Architecture"}
PROFILES = ["sensor", "client", "member"]
RULE_ID = r"[A-Z]{3}-\d+"
MAX_CLIENT_WORDS = 6_000


def source(page: str) -> Path:
    return SPEC / f"src/{page}.md"


def is_tuning(page: str) -> bool:
    return page.startswith("tuning")


def title_of(page: str) -> str:
    return source(page).read_text().partition("\n")[0].removeprefix("# ")


@dataclass
class Chapter:
    page: str
    subject: str
    profile: str = ""
    addon: str = ""
    note: str = ""

    @cached_property
    def title(self) -> str:
        return title_of(self.page)

    @cached_property
    def rules(self) -> list[str]:
        return re.findall(rf"^- \*\*({RULE_ID})\*\* ", source(self.page).read_text(), re.M)

    @property
    def needed_for(self) -> str:
        profile = self.profile and f"[profile](conformance.md#profiles) `{self.profile}`."
        addon = self.addon and f"The [add-on](conformance-addons.md) `{self.addon}` tests it."
        return " ".join(filter(None, [profile, self.note, addon]))


@dataclass
class Part:
    title: str
    about: str
    chapters: list[Chapter]


class Book:
    def __init__(self) -> None:
        table = tomllib.loads((SPEC / "chapters.toml").read_text())
        self.parts = [Part(part["title"], part["about"], [Chapter(**fields) for fields in part["chapters"]]) for part in table["part"]]
        self.manual = [Chapter(f"manual/{page['page']}", page["subject"]) for page in table["manual"]]
        self.chapters = {chapter.page: chapter for part in self.parts for chapter in part.chapters}


def check_chapters(book: Book) -> Iterator[str]:
    listed_pages = {"SUMMARY", "index", "white-paper", *FRONT, *BACK, *book.chapters}
    for page in sorted({path.stem for path in (SPEC / "src").glob("*.md")} - listed_pages):
        yield f"{page}.md is in no part"
    for chapter in book.chapters.values():
        if (bool(chapter.rules) and not is_tuning(chapter.page)) != bool(chapter.needed_for):
            yield f"{chapter.page}: a chapter says who needs it if and only if it has rules that bind"
        if chapter.profile not in ["", *PROFILES]:
            yield f"{chapter.page}: there is no profile {chapter.profile}"
        if chapter.addon and f"| `{chapter.addon}` |" not in source("conformance").read_text():
            yield f"{chapter.page}: there is no add-on {chapter.addon}"
    words = len(source("client").read_text().split())
    if words > MAX_CLIENT_WORDS:
        yield f"client.md has {words} words, and may have {MAX_CLIENT_WORDS}"


def summary(book: Book) -> str:
    lines = ["# Summary", "", "[ToM](index.md)", "[White paper](white-paper.md)"]
    lines += ["", "# Manual", "", *(f"- [{page.title}]({page.page}.md)" for page in book.manual)]
    lines += ["", "# Specification", "", *(f"- [{title_of(page)}]({page}.md)" for page in FRONT)]
    for part in book.parts:
        lines += ["", f"# {part.title}", "", *(f"- [{chapter.title}]({chapter.page}.md)" for chapter in part.chapters)]
    lines += ["", "# The Rust code", "", *(f"- [{title}]({page}.md)" for page, title in BACK.items())]
    return "\n".join(lines) + "\n"


def contents(book: Book) -> Iterator[str]:
    for part in book.parts:
        has_rules = all(chapter.needed_for for chapter in part.chapters)
        head = ["chapter", "subject", "rules"] if has_rules else ["page", "subject"]
        yield from ["", f"### {part.title}", "", part.about, "", f"| {' | '.join(head)} |", "|---" * len(head) + "|"]
        for chapter in part.chapters:
            cells = [f"[{chapter.title}]({chapter.page}.md)", chapter.subject]
            if has_rules:
                cells.append(f"`{chapter.rules[0][:3]}`")
            yield f"| {' | '.join(cells)} |"
    yield ""


def index_for_models(book: Book) -> Iterator[str]:
    yield from ["", "## Manual", ""]
    yield from (f"- [{page.title}](spec/src/{page.page}.md): {page.subject}" for page in book.manual)
    for part in book.parts:
        yield from ["", f"## Specification: {part.title}", ""]
        yield from (f"- [{chapter.title}](spec/src/{chapter.page}.md): {chapter.subject}" for chapter in part.chapters)
    yield ""


def marked_chapter(chapter: Chapter) -> str:
    """The chapter with its line "Needed for"."""
    title, _, body = source(chapter.page).read_text().partition("\n\n")
    body = re.sub(r"\A> \*\*Needed for:\*\* .*\n\n", "", body)
    needed_for = chapter.needed_for[0].lower() + chapter.needed_for[1:]
    return f"{title}\n\n> **Needed for:** {needed_for}\n\n{body}"


def main() -> int:
    book, out = Book(), Marked()
    if wrong := list(check_chapters(book)):
        print("\n".join(f"spec/chapters.toml: {line}" for line in wrong))
        return 1

    def fill(path: Path, name: str, lines: Iterator[str]) -> None:
        out.between(path, f"<!-- generated: {name} begin -->", f"<!-- generated: {name} end -->", lines)

    out.put(source("SUMMARY"), summary(book))
    fill(source("README"), "chapters", contents(book))
    fill(ROOT / "llms.txt", "chapters", index_for_models(book))
    for chapter in book.chapters.values():
        if chapter.needed_for:
            out.put(source(chapter.page), marked_chapter(chapter))
    status: int = out.finish("--check" in sys.argv[1:], "spec/chapters.py")
    print(f"{len(book.chapters)} chapters")
    return status


if __name__ == "__main__":
    sys.exit(main())
