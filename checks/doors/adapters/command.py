"""The command `tom --json`, beside a `tom node`."""

import json
import subprocess

from ..verdicts import PATIENCE_S, Failure, Json, expect
from .door import checked
from .tom_node import TomNode, raise_error_in

NOT_PROVEN = 3
# The command for each request, with the request's fields in braces.
COMMANDS = {
    "accept_invitation": "group accept {group}",
    "anchor": "anchor",
    "block": "block {address}",
    "call": "call {to[0]}/{service} -",
    "cancel_invite": "invites --cancel {invite}",
    "close_port": "port {port} --close",
    "create_group": "group create {name}",
    "get_file": "get {transfer} --into {into}",
    "grant": "grant {holder} {service}",
    "groups": "group list",
    "invite": "invite",
    "invite_member": "group invite {group} {address}",
    "invites": "invites",
    "join": "name Friend {invite}",
    "leave_group": "group leave {group}",
    "outbox": "outbox",
    "post": "group post {group} text --wait 0",
    "retire": "retire {statement} --yes",
    "revoke": "revoke {grant}",
    "send_file": "send {to} --no-wait --file {path}",
    "set_name": "name {name} {address}",
    "shutdown": "stop",
    "sign_retirement": "retire --print",
    "status": "status",
    "submit": "send {to} --no-wait -",
    "unblock": "unblock {address}",
}
OPTIONS = {
    "owner": "--owner",
    "port": "--port={port}",
    "grant": "--grant={grant}",
    "parent": "--from={parent}",
    "require_hybrid": "--require-hybrid",
}


def words_for(do: str, fields: dict[str, Json]) -> list[str]:
    template = "call {service} -" if fields.get("to") == [] else COMMANDS[do]
    words = template.split()
    words += [option for field, option in OPTIONS.items() if field in fields and f"{{{field}}}" not in template]
    if do == "call":
        words.append(f"--wait={fields['deadline_ms'] // 1000}")
    return [word.format(**fields) for word in words]


class Command(TomNode):
    def _run(self, *words: str, stdin: bytes = b"") -> list[Json]:
        ended = subprocess.run(self._words(*words), input=stdin, capture_output=True, timeout=PATIENCE_S + 30)
        answers = [json.loads(line) for line in ended.stdout.splitlines()]
        # An error counts only with an exit code that says so.
        if ended.returncode != 0:
            raise_error_in(ended.stderr.decode())
            for answer in answers:
                checked(answer)
        if ended.returncode not in (0, NOT_PROVEN):
            raise Failure(f"`tom {words[0]}` ends with {ended.returncode} and no code: {ended.stderr.decode()}")
        return answers

    def ask(self, do: str, **fields: Json) -> Json:
        if do == "serve":
            return self._await_first_line(*self._spawn(self._words("expose", "--as", fields["service"], "--", "cat")))
        if do == "transfers":
            return self._run("get") + self._run("outbox")
        answers = self._run(*words_for(do, fields), stdin=bytes.fromhex(fields.get("hex", "")))
        return answers if do in ("outbox", "groups", "invites") or not answers else answers[-1]

    def _send(self, to: str, text: str) -> Json:
        return self._run("send", to, f"--wait={self.proof_wait_ms // 1000}", "-", stdin=text.encode())[-1]

    def send(self, to: str, text: str) -> bool:
        return bool(self._send(to, text)["delivered"])

    def send_for_id(self, to: str, text: str) -> str:
        return str(self._send(to, text)["id"])

    def take(self) -> str:
        return str(self._run("listen", "--count=1")[-1]["text"])

    def take_id(self) -> str:
        return str(self._run("listen", "--count=1")[-1]["id"])

    def fail(self) -> None:
        """The job of `tom listen` is to print."""
        with open("/dev/full", "wb") as full, self.log.open("ab") as log:
            ended = subprocess.run(self._words("listen", "--count=1"), stdout=full, stderr=log, timeout=PATIENCE_S)
        expect("the exit code of `tom listen`", ended.returncode, 1)
