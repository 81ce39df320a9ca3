"""An ssh server on loopback, with keys and settings of its own."""

import shutil
import socket
import subprocess
from contextlib import ExitStack
from pathlib import Path

from checks.process import Process, wait_for

# The step's own /etc/passwd has this user. As root, sshd would need an account and a folder of the system.
AS_USER = ["unshare", "--map-user=1000", "--map-group=1000"]


def serve(ends: ExitStack, folder: Path) -> str:
    """Returns the command that logs in there."""
    for key in ("host", "user"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / key], check=True)
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    (folder / "known").write_text(f"[127.0.0.1]:{port} {(folder / 'host.pub').read_text()}")
    (folder / "sshd_config").write_text(
        f"ListenAddress 127.0.0.1:{port}\nHostKey {folder}/host\nAuthorizedKeysFile {folder}/user.pub\n"
        f"PidFile {folder}/pid\nStrictModes no\nPasswordAuthentication no\n"
    )
    (folder / "ssh_config").write_text(
        f"Host far\nHostName 127.0.0.1\nPort {port}\nUser tom\nIdentityFile {folder}/user\nIdentitiesOnly yes\n"
        f"IdentityAgent none\nUserKnownHostsFile {folder}/known\nBatchMode yes\n"
    )
    sshd = shutil.which("sshd")
    assert sshd, "there is no sshd"
    ends.enter_context(Process(*AS_USER, sshd, "-D", "-E", folder / "sshd.log", "-f", folder / "sshd_config"))
    wait_for("ssh server", (folder / "pid").exists, 20)
    return f"ssh -F {folder}/ssh_config far"
