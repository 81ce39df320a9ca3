# shellcheck shell=bash
# The release's command would misread today's stores. So it refuses them, and leaves them as they are.
# shellcheck source=../common/interop.sh
. "$ROOT/checks/compat/common/interop.sh"

absent=tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4
blocked=tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd

sums() { sha256sum "$1"/store*; }

# is_refused WHO ARGS...: the old command fails, and says why.
is_refused() {
    bounded "$OLD_TOM" --data "$work/$1" "${@:2}" >refusal 2>&1 && { echo "it succeeds"; return 1; }
    grep "a newer version of this program wrote it" refusal || { cat refusal; return 1; }
}

# Ann's folder is new. Ben's is the release's, and today's node has opened it since.
run ben old --listen 127.0.0.1:4002
stop ben
for who in ann ben; do
    run $who new --listen 127.0.0.1:4001
    check "$who has a message" as $who send $absent later --no-wait
    check "and a block" as $who block $blocked
    stop $who
    before=$(sums $who)
    check "the old node refuses the store" is_refused $who node --listen 127.0.0.1:4001
    check "so does the old node without a store" is_refused $who node --listen 127.0.0.1:4001 --no-store
    check "and a command that only reads" is_refused $who outbox
    check "its files are unchanged" is "$(sums $who)" "$before"
    run $who new --listen 127.0.0.1:4001
    check "today's node has the message" reports ".to == \"$absent\"" $who outbox
    check "and the block" answers ". == [\"$blocked\"]" $who '{"do":"blocked"}'
    stop $who
done
