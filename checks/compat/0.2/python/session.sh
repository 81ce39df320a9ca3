# shellcheck shell=bash
# After its cases, the program shares a folder with the command, and writes to its node.
. "$ROOT/checks/compat/common/python.sh"

check "a folder, and a restart" uses folder "$work"
check "the command reads that folder" test "$(as alice id)" = "$(cat "$work/alice.id")"

node ann "$tom" --listen 127.0.0.1:4001
uses bot "$(as ann invite --at 127.0.0.1:4001 2>/dev/null)" &
pid[bot]=$!
check "a node hears the bot" hears ann ping &&
    check "the node answers" as ann send "$(jq -r .from "$work/heard")" pong --wait "$PATIENCE"
check "the bot has the answer and a read receipt" wait "${pid[bot]}"
unset 'pid[bot]'
