# shellcheck shell=bash
# After an upgrade, the release's node may still be running. Today's command stops it, and takes its folder over.
# shellcheck source=../common/interop.sh
. "$ROOT/checks/compat/common/interop.sh"

absent=tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4

run ann old --listen 127.0.0.1:4001
check "a message waits" as ann send $absent later --no-wait
runs[ann]=$TOM
check "no second node starts in its folder" code 1 as ann node --listen 127.0.0.1:4002
check "tom stop" as ann stop
check "the node ends" until_true is_gone "${pid[ann]}" || finish
run ann new --listen 127.0.0.1:4001
check "today's node has the message" reports ".to == \"$absent\"" ann outbox
