"""Builds and installs what is measured, under the target directory."""

import os
import shutil
import subprocess
import sys
from functools import cache
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")).resolve()
OWN = TARGET / "beside"
RNS = "1.5.7"
SENDME = "0.37.1"
WORMHOLE = "0.24.0"
IROH = "1.4.1"
IROH_GOSSIP = "0.101.0"


def output(*command: str | Path, cwd: Path = ROOT) -> str:
    return subprocess.run(command, check=True, cwd=cwd, stdout=subprocess.PIPE, text=True).stdout


@cache
def own(package: str, kind: str, name: str) -> Path:
    output("cargo", "build", "--release", "--quiet", "-p", package, f"--{kind}", name)
    return TARGET / "release" / ("examples" if kind == "example" else "") / name


def bench(package: str, name: str, *arguments: str, features: str = "") -> str:
    cargo = ["cargo", "bench", "--quiet", "-p", package, "--bench", name, "--features", features]
    return output(*cargo, "--target-dir", TARGET, "--", *arguments)


def tom() -> Path:
    return own("tom", "bin", "tom")


def library() -> Path:
    return own("beside-library", "bin", "beside-library")


def previous_source() -> Path:
    """The previous release, with today's program on its library."""
    source = Path(output("bash", "-ec", ". .ci/build.sh; previous_source").strip())
    shutil.copy2(HERE / "library/src/main.rs", source / "checks/beside/library/src")
    return source


def sdks(source: Path) -> dict[str, list[str | Path]]:
    """The commands that run an end on the libraries of a checkout, by their language."""
    target = TARGET if source == ROOT else OWN / "previous"
    packages = ("-p", "beside-library", "-p", "tom-python")
    output("cargo", "build", "--release", "--quiet", "--locked", "--target-dir", target, *packages, cwd=source)
    package = target / "beside-python/tom_protocol"
    shutil.copytree(source / "bindings/python/python/tom_protocol", package, dirs_exist_ok=True)
    shutil.copy(target / "release/libtom_python.so", package / "_native.abi3.so")
    return {"Rust": [target / "release/beside-library"], "Python": [sys.executable, HERE / "sdk.py", package.parent]}


@cache
def peer(name: str) -> Path:
    output("cargo", "build", "--release", "--quiet", "--locked", "--target-dir", OWN / "peers", cwd=HERE / "peers")
    return OWN / "peers/release" / name


@cache
def iroh() -> Path:
    output("cargo", "build", "--release", "--quiet", "--locked", "--target-dir", OWN / "iroh", cwd=HERE / "iroh")
    return OWN / "iroh/release/beside-iroh"


def reticulum() -> list[Path]:
    python = OWN / "venv/bin/python"
    if not python.exists():
        output(sys.executable, "-m", "venv", OWN / "venv")
    output(python, "-m", "pip", "install", "--quiet", f"rns=={RNS}")
    return [python, HERE / "reticulum.py"]


def sendme() -> Path:
    root = OWN / f"sendme-{SENDME}"
    if not (root / "bin/sendme").exists():
        output("cargo", "install", "--quiet", "--locked", "--root", root, f"sendme@{SENDME}")
    return root / "bin/sendme"


def iroh_gossip() -> Path:
    """Its simulator. Only simulated time counts, so it needs no optimisation."""
    root = OWN / f"iroh-gossip-{IROH_GOSSIP}"
    if not (root / "bin/sim").exists():
        parts = ("--debug", "--no-default-features", "--features", "simulator", "--bin", "sim")
        output("cargo", "install", "--quiet", "--locked", *parts, "--root", root, f"iroh-gossip@{IROH_GOSSIP}")
    return root / "bin/sim"


def wormhole() -> Path:
    """Its mailbox server is installed beside it."""
    python = OWN / "wormhole/bin/python"
    if not python.exists():
        output(sys.executable, "-m", "venv", OWN / "wormhole")
    packages = (f"magic-wormhole=={WORMHOLE}", "magic-wormhole-mailbox-server==0.8.0")
    output(python, "-m", "pip", "install", "--quiet", *packages)
    return python.with_name("wormhole")


def nats_server() -> str:
    """The one on the PATH, or else Debian's."""
    unpack = ". .ci/build.sh; . .ci/bare.sh; . .ci/tools.sh; unpack_packages nats-server nats-server >&2"
    return shutil.which("nats-server") or output("bash", "-ec", f"{unpack}; command -v nats-server").strip()


def rsync() -> str:
    return shutil.which("rsync") or sys.exit("error: rsync is missing; install this system's package of that name")
