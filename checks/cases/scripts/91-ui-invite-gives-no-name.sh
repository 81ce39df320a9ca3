#!/bin/bash
# An invite that is pasted into `tom ui` should give its sender a name, as `--join` does.
# shellcheck source=pair.sh
. "$(dirname "$(readlink -f "$0")")/pair.sh"

terminal=(tmux -S "$W/tmux" -f /dev/null)
start ann --no-lan --name Ann
start ben --no-lan
LC_ALL=C.UTF-8 "${terminal[@]}" new-session -d "$TOM --data $W/ben ui"
PIDS+=("$("${terminal[@]}" display-message -p '#{pid}')")
eventually prints │ "${terminal[@]}" capture-pane -p || verdict 2 "tom ui does not start"
"${terminal[@]}" send-keys "/open $(t ann invite 2>/dev/null)" Enter
eventually t ben send Ann hello
verdict $? "Ben's names: $(t ben names)"
