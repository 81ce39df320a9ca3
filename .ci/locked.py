"""Prints the entries of Cargo.lock that the named packages depend on, so that other entries repeat no slow step."""

import sys
import tomllib
from pathlib import Path


def main(roots: list[str]) -> None:
    packages = tomllib.loads(Path("Cargo.lock").read_text())["package"]
    wanted, found = list(roots), set[str]()
    while wanted:
        # A dependency has its version only where the file has several.
        name, *version = wanted.pop().split()
        [package] = [it for it in packages if it["name"] == name and version[:1] in ([], [it["version"]])]
        line = f"{name} {package['version']} {package.get('checksum', '')}"
        if line not in found:
            found.add(line)
            wanted += package.get("dependencies", [])
    print("\n".join(sorted(found)))


if __name__ == "__main__":
    main(sys.argv[1:])
