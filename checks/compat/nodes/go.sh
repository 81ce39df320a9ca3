# shellcheck shell=bash
# The release's client in Go, in a network of today's nodes.
# shellcheck source=../common/lib.sh
. "$ROOT/checks/compat/common/lib.sh"

needs "$OLD_GO_CHAT" "set OLD_GO_CHAT to the program chat of release $RELEASE"
prints() { until_true grep -q -- "$1" chat.out || { cat chat.out; return 1; }; }

# Its input stays open, as the file descriptor 3.
start_chat() {
    exec 3> >(exec "$OLD_GO_CHAT" -seed seed -listen 127.0.0.1:5003 "$@" >chat.out 2>&1)
    pid[chat]=$!
    check "it finds a home" prints '^home ' || finish
}

node ann "$tom" --listen 127.0.0.1:5001
node ben "$tom" --listen 127.0.0.1:5002 --seed "${peer[ann]}"
start_chat -join "$(as ann invite --at 127.0.0.1:5001 2>/dev/null)"
client=$(sed -n 's/^address //p' chat.out)

echo "${address[ben]} hello" >&3
check "its message arrives" hears ben hello
check "and is proven" prints '^proven hello'
check "it proves an answer" as ben send "$client" "hello too" --wait "$PATIENCE"
check "which is whole" prints '^got .* "hello too"'

check "it remembers its members" until_true test -s seed.members
stop chat
rm chat.out
check "a message while it is away" as ben send "$client" later --no-wait
check "others keep it" until_true reports '.holders >= 1' ben outbox
stop ben
start_chat
check "it gets its mail" prints '^got .* "later"'
