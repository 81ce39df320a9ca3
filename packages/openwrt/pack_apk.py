#!/usr/bin/env python3
"""pack_apk.py FOLDER OUT: packs the `control` and `data` that an .ipk is made of as an unsigned .apk.

It writes format 2, which apk-tools 3 reads too: one gzipped tar stream with the metadata, and one with the files.
"""

import gzip
import hashlib
import io
import sys
import tarfile
from pathlib import Path

# OpenWrt's own functions add the user, and enable, start and stop the service.
PRELUDE = '#!/bin/sh\n. "${IPKG_INSTROOT}/lib/functions.sh"\nexport root="${IPKG_INSTROOT}" pkgname=tom\n'
INSTALL = "add_group_and_user\ndefault_postinst\n"
SCRIPTS = {
    ".post-install": INSTALL,
    ".post-upgrade": "export PKG_UPGRADE=1\n" + INSTALL,
    ".pre-deinstall": "default_prerm\n",
}
KEYS = {
    "pkgname": "Package",
    "pkgver": "Version",
    "pkgdesc": "Description",
    "license": "License",
    "arch": "Architecture",
    "size": "Installed-Size",
}


def member(name: str, mode: int, content: bytes | None, *, has_checksum: bool = False) -> bytes:
    """One entry of a tar stream. Without content it is a directory."""
    info, body = tarfile.TarInfo(name), content or b""
    info.mode, info.size, info.uname, info.gname = mode, len(body), "root", "root"
    info.type = tarfile.DIRTYPE if content is None else tarfile.REGTYPE
    if has_checksum:
        info.pax_headers = {"APK-TOOLS.checksum.SHA1": hashlib.sha1(body, usedforsecurity=False).hexdigest()}
    return info.tobuf(tarfile.PAX_FORMAT) + body + bytes(-len(body) % tarfile.BLOCKSIZE)


def pack_files(root: Path) -> bytes:
    stream = io.BytesIO()
    for path in sorted(root.rglob("*")):
        name, mode = path.relative_to(root).as_posix(), path.stat().st_mode & 0o777
        stream.write(member(name, mode, None if path.is_dir() else path.read_bytes(), has_checksum=path.is_file()))
    return gzip.compress(stream.getvalue() + bytes(2 * tarfile.BLOCKSIZE), mtime=0)


def main(folder: Path, out: Path) -> None:
    lines = (folder / "control/control").read_text().splitlines()
    control = {key: value for key, _, value in (line.partition(": ") for line in lines)}
    root = folder / "data"
    # Where OpenWrt's functions and sysupgrade look for what opkg kept in its own database.
    listed = "".join(f"/{it.relative_to(root)}\n" for it in sorted(root.rglob("*")) if it.is_file())
    notes = root / "lib/apk/packages"
    notes.mkdir(parents=True)
    (notes / "tom.list").write_text(listed)
    (notes / "tom.rusers").write_text(control["Require-User"] + "\n")
    (notes / "tom.conffiles").write_text((folder / "control/conffiles").read_text())
    files = pack_files(root)
    info = "".join(f"{key} = {control[field]}\n" for key, field in KEYS.items())
    info += f"datahash = {hashlib.sha256(files).hexdigest()}\n"
    scripts = (member(name, 0o755, (PRELUDE + text).encode()) for name, text in SCRIPTS.items())
    out.write_bytes(gzip.compress(member(".PKGINFO", 0o644, info.encode()) + b"".join(scripts), mtime=0) + files)


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]))
