# shellcheck shell=bash
# The release's clients of the local API use today's node: its examples, and its own command.
# shellcheck source=../common/lib.sh
. "$ROOT/checks/compat/common/lib.sh"

needs "$OLD_TOM" "set OLD_TOM to the command of release $RELEASE"
wait=(--wait "$PATIENCE")

# example INTERPRETER FILE: it sends a message, and prints one.
example() {
    is "$(bounded "$1" "$OLD_SOURCE/examples/local-api/$2" "$work/ann" "${address[ben]}" "from $1")" $'delivered\n'"to $1"
}

node ann "$tom" --listen 127.0.0.1:4001 --api 127.0.0.1:0
node ben "$tom" --listen 127.0.0.1:4002 --seed "${peer[ann]}"
for client in python3:hello.py node:hello.mjs bash:hello.sh; do
    interpreter=${client%:*}
    check "a message waits" as ben send "${address[ann]}" "to $interpreter" "${wait[@]}"
    check "${client#*:}" example "$interpreter" "${client#*:}" || continue
    check "its message arrives" hears ben "from $interpreter"
    check "it has confirmed the other" until_true reports '.waiting == 0' ann status
done

check "a message for the old command" as ben send "${address[ann]}" hello "${wait[@]}"
# It has a folder of its own, since it cannot read Ann's store.
tom=$OLD_TOM
export TOM_API_FILE=$work/ann/api.json
check "the old command listens" hears old hello
check "it sends" as old send "${address[ben]}" "hello too" "${wait[@]}"
check "it reads the status" reports ".address == \"${address[ann]}\" and .links != []" old status
