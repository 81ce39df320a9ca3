"""Runs the core's bench and whole engines under callgrind and compares the counts. Start it with .ci/steps/instructions."""

import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

RECORDED = Path(__file__).with_suffix(".txt")
TOLERANCE = 0.02
# Valgrind has no SHA instructions. In a single total, hashing would hide the engine's growth.
COLUMNS = ("engine", "crypto", "misses")
# Misses are those of data in the last of these caches. They depend on addresses, which vary a little between machines.
# Fewer ways would make that worse.
CACHES = ["--cache-sim=yes", "--I1=32768,8,64", "--D1=32768,8,64", "--LL=262144,64,64"]
MISS_TOLERANCE = 0.25
CRYPTO = re.compile(
    r"\b(sha2|hmac|digest|cipher|aead|universal_hash|chacha20\w*|poly1305|\w+_dalek|subtle|core_arch|tom1|portable|simd)::"
    r"|(?<!::)\b(ring|graviola)::|\bring_core_|chacha20_poly1305_|poly_hash_"
)
# Callgrind counts `rep movsb` and `rep stosb` once per byte, so libc must not use them.
TUNABLES = ":".join(f"glibc.cpu.x86_rep_{op}_threshold={2**30}" for op in ("movsb", "stosb"))

Counts = dict[str, list[int]]


def read_profile(profile: Path) -> list[int]:
    """Sums each function's own instructions into its column, and the misses of all."""
    totals, column = [0, 0, 0], 0
    lines = iter(profile.read_text().splitlines())
    for line in lines:
        if line.startswith("fn="):
            column = 1 if CRYPTO.search(line) else 0
        elif line.startswith("calls="):
            next(lines)  # The cost of the callee, which has its own entry.
        elif re.fullmatch(r"\d+( \d+)+", line):
            # The position, then Ir Dr Dw I1mr D1mr D1mw ILmr DLmr DLmw without zeros at the end.
            costs = [int(number) for number in line.split()[1:]]
            totals[column] += costs[0]
            totals[2] += sum(costs[7:9])
    return totals


def run_in_fixed_place(command: list[str], bench: str) -> subprocess.CompletedProcess[str]:
    """The environment and the program's path lie on its stack. Their size alone moves the misses by up to a fifth."""
    env = {"PATH": "/usr/bin:/bin", "GLIBC_TUNABLES": TUNABLES}
    with tempfile.TemporaryDirectory(dir="/tmp") as place:
        shutil.copy(bench, f"{place}/bench")
        whole = [*command, "./bench", "--count"]
        return subprocess.run(whole, cwd=place, env=env, stdout=subprocess.PIPE, text=True, check=False)


def measure(bench: str, folder: Path, *options: str) -> Counts:
    folder.mkdir(parents=True, exist_ok=True)
    command = [
        shutil.which("valgrind") or "valgrind",
        "--quiet",
        "--tool=callgrind",
        *CACHES,
        *options,
        "--toggle-collect=*::measure::measured*",
        "--dump-before=*::measure::checkpoint*",
        "--compress-strings=no",
        "--compress-pos=no",
        f"--callgrind-out-file={folder.resolve()}/dump",
    ]
    run = run_in_fixed_place(command, bench)
    if run.returncode != 0:
        sys.exit(f"{run.stdout}error: the bench failed")
    counts = {}
    for number, (name, ops) in enumerate(re.findall(r"(?m)^counted (\w+) (\d+)$", run.stdout), 1):
        profile = (folder / f"dump.{number}").replace(folder / name)
        if name != "setup":
            counts[name] = [round(total / int(ops)) for total in read_profile(profile)]
    if not counts or not all(engine for engine, *_ in counts.values()):
        sys.exit("error: callgrind counted nothing; see tom-core/benches/engine/measure.rs")
    return counts


def write(counts: Counts, compiler: str) -> None:
    rows = [("# path", COLUMNS), *counts.items()]
    RECORDED.write_text(
        f"# Instructions and cache misses per operation. Written by `.ci/steps/instructions --update`.\n# {compiler}\n"
        + "".join(f"{name:<20}{''.join(f'{cell:>10}' for cell in row)}\n" for name, row in rows)
    )


def compare(counts: Counts) -> list[str]:
    """Prints each count beside the recorded one, and returns the errors."""
    rows = [line.split() for line in RECORDED.read_text().splitlines() if line[:1].isalpha()]
    recorded = {name: [int(count) for count in row] for name, *row in rows}
    errors = [f"the path {name} was added or removed" for name in sorted(set(counts) ^ set(recorded))]
    for name, row in counts.items():
        print(f"{name:<20}", end="")
        for column, now, before in zip(COLUMNS, row, recorded.get(name, row), strict=True):
            growth = (now - before) / max(before, 1)
            print(f"  {column}{now:>9} {growth:>+7.1%}", end="")
            if growth > TOLERANCE if column != "misses" else now > before * (1 + MISS_TOLERANCE) + 2:
                errors.append(f"{name} ({column}) grew from {before} to {now}")
        print()
    return errors


def main() -> None:
    core, engines, folder, *flags = sys.argv[1:]
    compiler = subprocess.check_output(["rustc", "--version"], text=True).strip()
    counts = measure(core, Path(folder)) | measure(engines, Path(folder), "--instr-atstart=no")
    if "--update" in flags:
        write(counts, compiler)
    errors = compare(counts)
    if compiler not in RECORDED.read_text():
        print(f"note: the recorded counts come from another compiler than {compiler}")
    if errors:
        advice = "If that is intended, run `.ci/steps/instructions --update` and commit the file."
        sys.exit("".join(f"error: {error}\n" for error in errors) + advice)


if __name__ == "__main__":
    main()
