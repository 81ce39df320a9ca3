# shellcheck shell=bash
# The cases in which the program joins a node of the command. types/ has the declarations of 0.3.
. "$ROOT/checks/compat/common/javascript.sh"

port=4001
for case in messages files groups topics services raw; do
    node "$case" "$tom" --listen 127.0.0.1:$port
    check "$case" uses $case "$(as "$case" invite --at 127.0.0.1:$port 2>/dev/null)"
    stop "$case"
    port=$((port + 1))
done

node ann "$tom" --listen 127.0.0.1:$port
uses bot "$(as ann invite --at 127.0.0.1:$port 2>/dev/null)" &
pid[bot]=$!
check "a node hears the bot" hears ann ping &&
    check "the node answers" as ann send "$(jq -r .from "$work/heard")" pong --wait "$PATIENCE"
check "the bot has the answer and a read receipt" wait "${pid[bot]}"
unset 'pid[bot]'
