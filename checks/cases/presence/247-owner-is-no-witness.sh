#!/bin/bash
# shellcheck disable=SC2317  # `eventually` calls the functions
# Ann's only peer is a node that nobody can dial, so she is her own only observer.
# Right: her own answer does not confirm her anchor, and `tom anchor --set` ends with 3.
# shellcheck source=../lib.sh
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
start a --no-lan
start b --no-lan --seed "${PEER_a:?}" --advertise none
is_member() { t a --json status | jq -e .network.in_ring >/dev/null; }
eventually is_member || verdict 2 "not judged: Ann is not in the ring"
said=$(t a anchor --set "$(printf 'ab%.0s' {1..32})")
code=$?
verdict $((code != 3)) "exit code $code, '${said%%$'\n'*}'"
