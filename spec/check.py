#!/usr/bin/env python3
"""Checks the specification against itself and the code. Run from anywhere; prints what is wrong.

* every rule id is unique, its chapter's numbers have no gap but those in its line "Retired numbers"; every MUST has an id
* every rule has a class; one of the class tuning stands in the part "Tuning" and says SHOULD, and any other says MUST
* every rule cited, here or in the code, exists; every page and heading the code names; every link and anchor
* every rule has a test that cites it, or a reason in conformance/LIMITS.md; tested.py prints that table
* drops.md lists exactly the reasons of tom-core/src/error.rs, names and numbers
* tom-core/README.md lists exactly the calls of Node, and driver.md the inputs, commands, outputs, events, wake reasons and record kinds with their numbers
* security.md: each line of "What holds" names a model or a test that exists
* traceability.md: one line per requirement, rules in the chapter named, every path exists
Exit status 1 when anything is wrong. With --uncited it also lists the rules that neither code nor
tests cite. `example.py --check` checks the worked example.
"""
# Covers: CON-1, DRP-2
import re, sys
from pathlib import Path

import tested

SPEC = Path(__file__).resolve().parent
ROOT = SPEC.parent
PREFIX = {"conventions": "CON", "identity": "IDN", "link": "LNK", "link-noise": "NLK", "envelope": "ENV", "content": "CNT", "session": "SES",
          "delivery": "DLV", "routing": "RTE", "driver": "DRV", "entropy": "ENT", "drops": "DRP", "memory": "MEM", "flow": "FLW", "congestion": "BBR", "order": "ORD", "hardening": "HRD",
          "conformance": "CNF", "overlay": "OVL", "ring": "RNG",
          "accounts": "ACC", "presence": "PRS", "audits": "AUD", "merit": "MRT", "pacing": "PAC", "gossip": "GSP",
          "link-quic": "QLK", "carriers": "CAR", "custody": "CUS", "guests": "GST", "gateways": "GWY", "prekeys": "PRE", "hybrid": "HYB", "letters": "LET", "traversal": "NAT", "invites": "INV", "rendezvous": "RDV", "radio": "RAD", "sleep": "SLP", "devices": "DEV",
          "encounters": "ENC", "ports": "PRT", "streams": "STR", "services": "SRV", "retirement": "RET", "files": "FIL",
          "groups": "GRP", "topics": "TOP", "web": "WEB"}
# The sections of driver.md that have a table of stable numbers, each with its enum in the core.
NUMBERED = {"Inputs": "Input", "Commands": "Command", "Outputs": "Output", "Events": "Event", "Wake reasons": "WakeReason", "Records": "RecordKind"}
CALLS_PAGE = "tom-core/README.md"
DRIVER_PAGE = "spec/src/driver.md"
wrong = []


def say(where, what):
    wrong.append(f"{where}: {what}")


def expand(prefix, last):
    return [f"{prefix}{i}" for i in range(1, last + 1)]


def items(text):
    """Yields each line with its number. A rule comes as one item, together with the indented lines below it."""
    for item in re.finditer(r"^- \*\*[A-Z]+-\d+\*\* .*(?:\n+  .*)*|^.+", text, re.M):
        yield text.count("\n", 0, item.start()) + 1, item[0]


def check_class(where, name, page, text):
    marked = re.match(r"- \S+ \*\((wire|safety|duty|tuning)(; part of `[A-Z]+-\d+`)?\)\* ", text)
    is_tuning = page.startswith("tuning-")
    if not marked:
        say(where, f"{name} has no class")
    elif (marked[1] == "tuning") != is_tuning:
        say(where, f"{name} is of the class {marked[1]}, and in the wrong part")
    elif is_tuning and ("MUST" in text or "SHOULD" not in text):
        say(where, f"{name} is tuning, so it says SHOULD and never MUST")
    elif not is_tuning and "MUST" not in text:
        say(where, f"{name} does not say MUST")
    if "Modified by" in text:
        say(where, f"{name} does not stand whole in one place")


def rules():
    """The chapter of each rule. A rule of the part "Tuning" belongs to the chapter that it tunes."""
    found, numbers = {}, {prefix: [] for prefix in PREFIX.values()}
    chapter_of = {prefix: page for page, prefix in PREFIX.items()}
    for path in sorted((SPEC / "src").glob("*.md")):
        own = PREFIX.get(path.stem)
        for no, line in items(path.read_text()):
            where = f"{path.name}:{no}"
            rule = re.match(r"- \*\*([A-Z]+)-(\d+)\*\* ", line)
            if rule:
                name = f"{rule[1]}-{rule[2]}"
                if name in found:
                    say(where, f"{name} stands twice")
                found[name] = chapter_of.get(rule[1])
                numbers.get(rule[1], []).append(int(rule[2]))
                if rule[1] not in (numbers if path.stem.startswith("tuning-") else [own]):
                    say(where, f"{name} is in the wrong chapter")
                check_class(where, name, path.stem, line)
            elif re.search(r"\bMUST\b", line) and not (path.stem == "conventions" and explains_must(path, no)):
                say(where, "a MUST without an id")
            elif line.startswith("Retired numbers:"):
                numbers[own] += map(int, re.findall(r"\d+", line))
    for prefix, used in numbers.items():
        if sorted(used) != list(range(1, len(used) + 1)):
            say(f"{chapter_of[prefix]}.md", f"rule numbers, with the retired ones, are not 1..={len(used)}")
    return found


def explains_must(path, no):
    """Whether a line is in the section "Rules"."""
    headings = [line for line in path.read_text().splitlines()[:no] if line.startswith("#")]
    return headings[-1] == "## Rules"


def references(found):
    known = "|".join(PREFIX.values())
    for path in sorted(SPEC.rglob("*.md")):
        text = path.read_text()
        for name in sorted(set(re.findall(rf"\b(?:{known})-\d+", text))):
            if name not in found:
                say(path.name, f"cites {name}, which does not exist")
        for target, anchor in re.findall(r"\]\(([^)#:]+)(?:#([\w-]+))?\)", text):
            file = path.parent / target
            if not file.exists():
                say(path.name, f"links to {target}, which does not exist")
            elif anchor:
                heads = re.findall(r"^#+ (.*)$", file.read_text(), re.M)
                if anchor not in [re.sub(r"[^\w\- ]", "", h.lower()).strip().replace(" ", "-") for h in heads]:
                    say(path.name, f"links to {target}#{anchor}, which does not exist")


def citations(found):
    """What the code and its tests cite: pages, section headings and rule ids."""
    known = "|".join(PREFIX.values())
    heads = {}
    for path in (SPEC / "src").glob("*.md"):
        heads[path.stem] = set(re.findall(r"^#+ (.*)$", path.read_text(), re.M))
    cited = set()
    for path in sorted(ROOT.glob("*/src/**/*.rs")) + sorted(ROOT.glob("*/tests/**/*.rs")) + sorted(ROOT.glob("drivers/*/*/**/*.rs")):
        text = re.sub(r"\n\s*//[/!]? ?", " ", path.read_text())
        where = path.relative_to(ROOT)
        for name in re.findall(rf"\b(?:{known})-\d+", text):
            cited.add(name)
            if name not in found:
                say(where, f"cites {name}, which does not exist")
        for cite in re.findall(r"\b[Ss]pec: ([^.)]+)[.)]", text):
            for part in cite.split("; "):
                page = part.split(",")[0].strip()
                if page not in heads:
                    say(where, f"cites the page {page!r}, which does not exist")
                    continue
                for head in re.findall(r'"([^"]+)"', part):
                    if head not in heads[page]:
                        say(where, f"cites {page}, {head!r}, which is no heading there")
    return cited


def drops():
    code = (ROOT / "tom-core/src/error.rs").read_text()
    body = code[code.index("pub enum DropReason {"):]
    body = body[:body.index("\n}\n")]
    in_code = {int(n): name for name, n in re.findall(r"^\s+(\w+) = (\d+),", body, re.M)}
    in_spec = {int(n): name for n, name in re.findall(r"^\| (\d+) \| `(\w+)`", (SPEC / "src/drops.md").read_text(), re.M)}
    for n in sorted(set(in_code) | set(in_spec)):
        if in_code.get(n) != in_spec.get(n):
            say("drops.md", f"number {n} is {in_spec.get(n)} here and {in_code.get(n)} in the code")


def section_of(page, heading):
    return (ROOT / page).read_text().partition(f"# {heading}\n")[2].partition("\n#")[0]


def compare(page, heading, in_code, in_spec):
    if not in_code:
        say(page, f"found nothing in the code to compare {heading!r} with")
    for name in sorted(in_code - in_spec):
        say(page, f"{heading!r} lacks {name}")
    for name in sorted(in_spec - in_code):
        say(page, f"{heading!r} lists {name}, which the code does not have")


def driver():
    """Compares the tables of calls, inputs and outputs with the core's interface, except for test hooks."""
    core = ROOT / "tom-core/src"
    code = "\n".join(path.read_text() for path in sorted(core.rglob("*.rs")))
    blocks = "".join(re.findall(r"^impl\b[^{]* Node<.*?^}", code, re.M | re.S))
    methods = re.findall(r"((?:^ +#\[.*\n)*) +pub (?:const )?fn (\w+)", blocks, re.M)
    calls = {name for attributes, name in methods if not re.search(r"doc\(hidden\)", attributes)}
    first_column = "".join(re.findall(r"^\|[^|]*", section_of(CALLS_PAGE, "Calls"), re.M))
    compare(CALLS_PAGE, "Calls", calls, set(re.findall(r"`(\w+)`", first_column)))
    for heading, enum in NUMBERED.items():
        bodies = re.findall(rf"(?:variant_codes! {{\s+{enum}\b|pub enum {enum} {{)[^}}]*", code)
        in_code = {f"{no} {name}" for name, no in re.findall(r"(\w+) = (\d+),", "".join(bodies))}
        rows = re.findall(r"^\| (\d+) \| `(\w+)`", section_of(DRIVER_PAGE, heading), re.M)
        compare(DRIVER_PAGE, heading, in_code, {f"{no} {name}" for no, name in rows})


def traceability(found):
    want = [*expand("L", 7), *expand("FR", 45), *expand("NFR", 14), *expand("PF", 21), *expand("PP", 5), *expand("PS", 5), *expand("PR", 5), *expand("PU", 6)]
    want += ["B-" + b for b in "group topic port stream path pop anchor golden probation spam vitals imposed light demo tui web phone ext embed sensor member scale nat driver flow order model source hybrid hide why sim return meet carrier device client kinds retire outcome".split()]
    want += ["P-words", "P-quality", "P-metrics"]
    have = []
    for line in (SPEC / "traceability.md").read_text().splitlines():
        cells = [c.strip() for c in line.strip().strip("|").split(" | ")]
        if not line.startswith("| ") or cells[0] in ("id",):
            continue
        if len(cells) != 4:
            say("traceability.md", f"{cells[0]} has {len(cells)} columns")
            continue
        name, spec, code, proof = cells
        have.append(name)
        for chapter, names in re.findall(r"\]\(src/([\w-]+)\.md[^)]*\)([^;\[]*)", spec):
            for rule in re.findall(r"[A-Z]+-\d+", names):
                if found.get(rule) != chapter:
                    say("traceability.md", f"{name}: {rule} is not in {chapter}")
        paths = re.findall(r"`([^`]+)`", code + " " + proof)
        if not re.search(r"`", proof):
            say("traceability.md", f"{name} names no proof")
        for path in paths:
            if not (ROOT / path).exists():
                say("traceability.md", f"{name}: {path} does not exist")
    for name in want:
        if have.count(name) != 1:
            say("traceability.md", f"{name} has {have.count(name)} lines")
    for name in set(have) - set(want):
        say("traceability.md", f"{name} is no requirement")


def what_holds() -> None:
    section = (SPEC / "src/security.md").read_text().split("## What holds")[1].split("\n## ")[0]
    models = {path.stem for path in (SPEC / "models").glob("*/*")}
    folders = ["tom-core/tests", "tom-engine/src", "drivers/store/src", "drivers/tokio/src", "drivers/node/src"]
    code = "".join(path.read_text() for folder in folders for path in (ROOT / folder).rglob("*.rs"))
    for row in re.findall(r"^\| .*", section, re.MULTILINE)[1:]:
        cells = row.strip("| ").split("|")
        names = re.findall(r"`([a-z0-9_]+)`", cells[-1])
        if not names:
            say("security.md", f"nothing checks that {cells[0]}")
        for name in names:
            if name not in models and f"fn {name}(" not in code:
                say("security.md", f"{name} is neither a model nor a test")


found = rules()
references(found)
cited = citations(found)
drops()
driver()
traceability(found)
what_holds()
wrong.extend(tested.faults())
uncited = [name for name in found if name not in cited]
if "--uncited" in sys.argv[1:]:
    print("\n".join(uncited))
print("\n".join(wrong) if wrong else "ok")
print(f"{len(found)} rules, {len(found) - len(uncited)} cited by code or tests")
sys.exit(1 if wrong else 0)
