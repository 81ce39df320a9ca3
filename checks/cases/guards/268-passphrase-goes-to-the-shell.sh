#!/bin/bash
# A background job that prompts for a passphrase is stopped, and the shell gets what the user then types.
# So `tom node &` on a locked folder should show no prompt, and say why.
# shellcheck source=../lib.sh
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
TOM_PASSPHRASE=correct-horse t a lock >/dev/null || verdict 2 "cannot lock"
unset TOM_PASSPHRASE TOM_UNLOCK_COMMAND
in_terminal() { timeout "$PATIENCE" python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' "$@"; }
screen=$(in_terminal bash -mc '"$@" & wait' - "$TOM" --data "$W/a" node --listen 127.0.0.1:0 --no-lan </dev/null)
if [[ $screen == *'background job'* && $screen != *'passphrase of'* ]]; then verdict 0 "$screen"; fi
verdict 1 "$screen"
