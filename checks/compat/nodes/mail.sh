# shellcheck shell=bash
# Two releases as sender, keepers and a recipient who is away, in all mixes.
. "$ROOT/checks/compat/common/interop.sh"

kept() { [ "$(as sender --json outbox | jq .holders)" -ge 1 ]; }
none_waits() { [ -z "$(as sender --json outbox)" ]; }

for_somebody_away() {
    local mix="$*"
    run one "$2" --listen 127.0.0.1:6003
    run two "$2" --listen 127.0.0.1:6004 --seed "${peer[one]}"
    run sender "$1" --listen 127.0.0.1:6001 --seed "${peer[one]}"
    run recipient "$3" --listen 127.0.0.1:6002 --seed "${peer[one]}"
    check "$mix: they know each other" as sender send "${address[recipient]}" hello --wait "$PATIENCE" || return
    check "$mix: the first message" hears recipient hello || return
    check "$mix: both remember whom they met" until_true test -s "$work/sender/peers" -a -s "$work/recipient/peers" || return
    stop recipient
    check "$mix: the recipient is away" as sender send "${address[recipient]}" later --no-wait || return
    check "$mix: others keep it" until_true kept || return
    stop sender
    run recipient "$3" --listen 127.0.0.1:6002
    check "$mix: it is handed over" hears recipient later '.direct | not' || return
    run sender "$1" --listen 127.0.0.1:6001
    check "$mix: the sender gets its proof" until_true none_waits
}

each_mix for_somebody_away
