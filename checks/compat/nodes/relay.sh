# shellcheck shell=bash
# Two releases as sender, relay and recipient, in all mixes.
. "$ROOT/checks/compat/common/interop.sh"

sees() { as "$1" --json status | jq -en --arg who "${address[$2]}" 'input | [.links[].peer] | index($who)'; }

# Both keep to the relay and tell nobody where they are, so that there is no other way.
over_a_relay() {
    local mix="$*" long
    run relay "$2" --listen 127.0.0.1:6000
    run sender "$1" --listen 127.0.0.1:6001 --peer "${peer[relay]}" --closed --advertise none
    run recipient "$3" --listen 127.0.0.1:6002 --peer "${peer[relay]}" --closed --advertise none
    check "$mix: the sender has a link" until_true sees sender relay || return
    check "$mix: the recipient has a link" until_true sees recipient relay || return
    check "$mix: there, and proven" as sender send "${address[recipient]}" hello --wait "$PATIENCE" || return
    check "$mix: it came over the relay" hears recipient hello '.direct | not' || return
    check "$mix: and back" as recipient send "${address[sender]}" "hello too" --wait "$PATIENCE" || return
    check "$mix: it came in a session" hears sender "hello too" .in_session || return
    long=$(head -c 30000 /dev/zero | tr '\0' x)
    check "$mix: a long one" as sender send "${address[recipient]}" "$long" --wait "$PATIENCE" || return
    check "$mix: it is whole" hears recipient "$long" .in_session
}

each_mix over_a_relay
