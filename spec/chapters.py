#!/usr/bin/env python3
"""Writes what follows from chapters.toml, the structure of the book, and checks that file against the rules and the conformance cases.

Usage: chapters.py [--check]. With --check nothing is written, and the exit status is 1 if a page is out of date. Needs Python 3.11.
"""
import json
import re
import sys
import tomllib
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from tool.layout import ROOT, SPEC
from tool.marked import Marked

FRONT = {"README": "About this specification", "porting": "Port a leaf", "porting-member": "Port a member"}
# About this implementation, and no part of the specification.
BACK = {"architecture": "Architecture"}
PROFILES = ["codec", "leaf", "relay", "full"]
RULE_ID = r"[A-Z]{3}-\d+"
RULE_START = re.compile(rf"^(- \*\*({RULE_ID})\*\* (?:\*\(Part of [^)]*\)\* )?)(?:\*\(Modified by .*?\.\)\* )?", re.M)
# A sentence with one of these words changes the rules that it cites.
OVERRIDING = re.compile(r"\b(overrides|despite|replace steps|instead of those of|do not apply)\b")


def source(page: str) -> Path:
    return SPEC / f"src/{page}.md"


def anchor(heading: str) -> str:
    return re.sub(r"[^\w\- ]", "", heading.lower()).strip().replace(" ", "-")


@dataclass(frozen=True)
class Rule:
    id: str
    page: str
    heading: str
    text: str

    @property
    def url(self) -> str:
        return f"{self.page}.md#{anchor(self.heading)}"

    @property
    def link(self) -> str:
        return f"[`{self.id}`]({self.url})"

    def is_in(self, place: str) -> bool:
        return place in (self.page, f"{self.page}#{anchor(self.heading)}")


@dataclass
class Chapter:
    page: str
    subject: str
    profile: str = ""
    addon: str = ""
    note: str = ""

    @cached_property
    def title(self) -> str:
        return source(self.page).read_text().partition("\n")[0].removeprefix("# ")

    @cached_property
    def rules(self) -> list[Rule]:
        text = RULE_START.sub(r"\1", source(self.page).read_text())
        rules, heading = [], ""
        for item in re.finditer(rf"^#+ (.*)|^- \*\*({RULE_ID})\*\* (.*(?:\n+  .*)*)", text, re.M):
            if item[1]:
                heading = item[1]
            else:
                rules.append(Rule(item[2], self.page, heading, item[3]))
        return rules

    @property
    def needed_for(self) -> str:
        profile = self.profile and f"[profile](conformance.md#profiles) `{self.profile}` and above."
        names = " or ".join(f"`{name}`" for name in self.addon.split())
        addon = names and f"[add-on](conformance.md#profiles) {names}."
        return " ".join(filter(None, [profile, addon, self.note]))


@dataclass
class Part:
    title: str
    about: str
    chapters: list[Chapter]


@dataclass(frozen=True)
class Case:
    name: str
    comment: str
    page: str
    profile: str
    addon: str


def read_cases() -> Iterator[Case]:
    for path in sorted((ROOT / "conformance/vectors").glob("*.json")):
        for group in json.loads(path.read_text())["testGroups"]:
            for test in group["tests"]:
                page = test["specRef"].partition(".md")[0]
                yield Case(f"{path.stem}:{test['tcId']}", test["comment"], page, group["profile"], group.get("addon") or "")
    for path in sorted((ROOT / "conformance/transcripts").glob("*.json")):
        transcript = json.loads(path.read_text())
        yield Case(path.stem, "", transcript["specRef"].partition(".md")[0], transcript["profile"], transcript.get("addon") or "")


class Book:
    def __init__(self) -> None:
        table = tomllib.loads((SPEC / "chapters.toml").read_text())
        self.parts = [Part(part["title"], part["about"], [Chapter(**fields) for fields in part["chapters"]]) for part in table["part"]]
        self.manual = [Chapter(f"manual/{page['page']}", page["subject"]) for page in table["manual"]]
        self.chapters = {chapter.page: chapter for part in self.parts for chapter in part.chapters}
        self.rules = {rule.id: rule for chapter in self.chapters.values() for rule in chapter.rules}
        self.modified: dict[str, list[str]] = table["modified"]
        self.steps: dict[str, list[str]] = table["porting"]["steps"]
        self.skipped: dict[str, list[str]] = table["porting"]["skip"]

    def rules_of_step(self, step: str) -> list[Rule]:
        skipped = {name for names in self.skipped.values() for name in names}
        return [rule for place in self.steps[step] for rule in self.rules.values() if rule.is_in(place) and rule.id not in skipped]


def check_chapters(book: Book, cases: list[Case]) -> Iterator[str]:
    listed_pages = {"SUMMARY", "index", "white-paper", *FRONT, *BACK, *book.chapters}
    for page in sorted({path.stem for path in (SPEC / "src").glob("*.md")} - listed_pages):
        yield f"{page}.md is in no part"
    tables = source("conformance").read_text().partition("## Profiles\n")[2].partition("\n#")[0]
    addons = set(re.findall(r"^\| `([a-z-]+)` \|", tables, re.M)) - set(PROFILES)
    for addon in sorted(addons ^ {name for chapter in book.chapters.values() for name in chapter.addon.split()}):
        yield f"the add-on {addon} needs both a chapter and a row in conformance.md"
    for chapter in book.chapters.values():
        if bool(chapter.rules) != bool(chapter.needed_for):
            yield f"{chapter.page}: a chapter says who needs it if and only if it has rules"
        if chapter.profile not in ["", *PROFILES]:
            yield f"{chapter.page}: there is no profile {chapter.profile}"
        elif chapter.profile:
            lower = PROFILES[: PROFILES.index(chapter.profile)]
            if case := next((case for case in cases if case.page == chapter.page and case.profile in lower), None):
                yield f"{chapter.page}: the profile {case.profile} already tests it, in {case.name}"


def check_modified(book: Book) -> Iterator[str]:
    for name, modifiers in book.modified.items():
        if unknown := [other for other in [name, *modifiers] if other not in book.rules]:
            yield f"modified: there is no rule {', '.join(unknown)}"
        elif any(book.rules[other].page == book.rules[name].page for other in modifiers):
            yield f"modified: {name} lists a rule of its own chapter"
    for rule in book.rules.values():
        for sentence in filter(OVERRIDING.search, re.split(r"\.\s|, if ", rule.text)):
            for name in re.findall(RULE_ID, sentence):
                is_foreign = name in book.rules and book.rules[name].page != rule.page
                if is_foreign and rule.id not in book.modified.get(name, []):
                    yield f"modified: {rule.id} overrides {name}, but is not listed there"


def check_porting(book: Book, cases: list[Case]) -> Iterator[str]:
    for step, places in book.steps.items():
        for place in places:
            if not any(rule.is_in(place) for rule in book.rules_of_step(step)):
                yield f"porting: {place} has no rule for a leaf"
    listed = Counter(rule.id for step in book.steps for rule in book.rules_of_step(step))
    listed.update(name for names in book.skipped.values() for name in names)
    needed = {rule.id for rule in book.rules.values() if book.chapters[rule.page].profile in ("codec", "leaf")}
    for name in sorted(needed | set(listed)):
        if name not in book.rules:
            yield f"porting: there is no rule {name}"
        elif listed[name] != 1:
            yield f"porting: {name} is listed {listed[name]} times"
    # The runner succeeds if a filter selects no case, so nothing else would notice a stale command.
    for profile, addon, only in re.findall(r"--profile (\w+)(?:\+(\w+))? --only (\S+)", source("porting").read_text()):
        included = PROFILES[: PROFILES.index(profile) + 1]
        selected = (case for case in cases if case.profile in included and case.addon in ("", addon))
        if not any(only in case.name or only in case.comment for case in selected):
            yield f"porting: --only {only} selects no case of {profile}"


def summary(book: Book) -> str:
    lines = ["# Summary", "", "[ToM](index.md)", "[White paper](white-paper.md)"]
    lines += ["", "# Manual", "", *(f"- [{page.title}]({page.page}.md)" for page in book.manual)]
    lines += ["", "# Specification", "", *(f"- [{title}]({page}.md)" for page, title in FRONT.items())]
    for part in book.parts:
        lines += ["", f"# {part.title}", "", *(f"- [{chapter.title}]({chapter.page}.md)" for chapter in part.chapters)]
    lines += ["", "# The Rust code", "", *(f"- [{title}]({page}.md)" for page, title in BACK.items())]
    return "\n".join(lines) + "\n"


def contents(book: Book) -> Iterator[str]:
    for part in book.parts:
        has_rules = any(chapter.rules for chapter in part.chapters)
        head = ["chapter", "subject", "needed for", "rules"] if has_rules else ["page", "subject"]
        yield from ["", f"### {part.title}", "", part.about, "", f"| {' | '.join(head)} |", "|---" * len(head) + "|"]
        for chapter in part.chapters:
            cells = [f"[{chapter.title}]({chapter.page}.md)", chapter.subject]
            if has_rules:
                addons = ", ".join(f"`+{name}`" for name in chapter.addon.split())
                needs = f"`{chapter.profile}`" if chapter.profile else addons or "optional"
                cells += [needs, f"`{chapter.rules[0].id[:3]}`"]
            yield f"| {' | '.join(cells)} |"
    yield ""


def index_for_models(book: Book) -> Iterator[str]:
    yield from ["", "## Manual", ""]
    yield from (f"- [{page.title}](spec/src/{page.page}.md): {page.subject}" for page in book.manual)
    for part in book.parts:
        yield from ["", f"## Specification: {part.title}", ""]
        yield from (f"- [{chapter.title}](spec/src/{chapter.page}.md): {chapter.subject}" for chapter in part.chapters)
    yield ""


def marked_chapter(book: Book, chapter: Chapter) -> str:
    """The chapter with its line "Needed for" and its marks "Modified by"."""

    def mark(start: re.Match[str]) -> str:
        links = ", ".join(book.rules[name].link for name in book.modified.get(start[2], []))
        return start[1] + (links and f"*(Modified by {links}.)* ")

    title, _, body = source(chapter.page).read_text().partition("\n\n")
    body = re.sub(r"\A> \*\*Needed for:\*\* .*\n\n", "", body)
    needed_for = chapter.needed_for[0].lower() + chapter.needed_for[1:]
    return f"{title}\n\n> **Needed for:** {needed_for}\n\n{RULE_START.sub(mark, body)}"


def ranges(rules: list[Rule]) -> str:
    """The ids of one chapter's rules in ascending order, with runs of three or more shortened."""
    runs: list[list[str]] = []
    for name in sorted((rule.id for rule in rules), key=lambda name: int(name[4:])):
        if runs and int(runs[-1][-1][4:]) + 1 == int(name[4:]):
            runs[-1].append(name)
        else:
            runs.append([name])
    return ", ".join(f"{run[0]} to {run[-1]}" if len(run) > 2 else ", ".join(run) for run in runs)


def step_table(book: Book, step: str) -> Iterator[str]:
    rows: dict[str, list[Rule]] = {}
    for rule in book.rules_of_step(step):
        rows.setdefault(rule.url, []).append(rule)
    yield from ["", "| read | rules |", "|---|---|"]
    for url, rules in rows.items():
        title, heading = book.chapters[rules[0].page].title, rules[0].heading
        yield f"| [{title if heading == title else f'{title}: {heading}'}]({url}) | {ranges(rules)} |"
    yield ""


def skipped_table(book: Book) -> Iterator[str]:
    yield from ["", "| who needs them | rules |", "|---|---|"]
    for who, names in book.skipped.items():
        by_chapter = ([rule for rule in chapter.rules if rule.id in names] for chapter in book.chapters.values())
        yield f"| {who} | {', '.join(ranges(rules) for rules in by_chapter if rules)} |"
    yield ""


def main() -> int:
    book, cases, out = Book(), list(read_cases()), Marked()
    if wrong := [*check_chapters(book, cases), *check_modified(book), *check_porting(book, cases)]:
        print("\n".join(f"spec/chapters.toml: {line}" for line in wrong))
        return 1

    def fill(path: Path, name: str, lines: Iterator[str]) -> None:
        out.between(path, f"<!-- generated: {name} begin -->", f"<!-- generated: {name} end -->", lines)

    out.put(source("SUMMARY"), summary(book))
    fill(source("README"), "chapters", contents(book))
    fill(ROOT / "llms.txt", "chapters", index_for_models(book))
    for chapter in book.chapters.values():
        if chapter.rules:
            out.put(source(chapter.page), marked_chapter(book, chapter))
    for step in book.steps:
        fill(source("porting"), f"step {step}", step_table(book, step))
    fill(source("porting"), "skipped", skipped_table(book))
    status: int = out.finish("--check" in sys.argv[1:], "spec/chapters.py")
    print(f"{len(book.chapters)} chapters, {len(book.modified)} modified rules, {len(book.steps)} steps of porting")
    return status


if __name__ == "__main__":
    sys.exit(main())
