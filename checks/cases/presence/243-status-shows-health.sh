#!/bin/bash
# shellcheck disable=SC2317  # `eventually` calls the functions
# Eight nodes form a ring, and nobody sends anything.
# Right: `tom status` says how many probes of relays arrive.
# shellcheck source=../lib.sh
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
start r --no-lan
for n in n{1..7}; do start "$n" --no-lan --seed "${PEER_r:?}"; done
shows_health() { t r status | grep -q '^health .* % of .* probes'; }
eventually shows_health
verdict $? "$(t r status | grep '^health')"
