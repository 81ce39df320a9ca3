#!/bin/bash
# shellcheck disable=SC2317  # `eventually` calls the functions
# A new key writes 1,000 messages to Ann, who reads nothing. Then she gives it a name.
# Right: under 700 are taken, `tom status` says who is slowed, and the name lets the rest in.
# shellcheck source=../lib.sh
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
start a --no-lan
start s --no-lan --seed "${PEER_a:?}"
S=$(t s id)
fill s "$(t a id)" 1000 200 >/dev/null
received() { t a --json status | jq .counters.received; }
is_slowed() { t a status | grep -q "^slowed .*$S"; }
has_all() { (($(received) == 1000)); }
eventually is_slowed || verdict 1 "nobody is slowed after $(received) messages"
before=$(received)
((before < 700)) || verdict 1 "$before messages were taken"
t a name Sam "$S" >/dev/null
eventually has_all
verdict $? "$before messages from the stranger, and $(received) once it has a name"
