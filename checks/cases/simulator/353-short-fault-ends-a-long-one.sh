#!/bin/bash
# A scenario has a fault of five minutes, and within it one of ten seconds of the same kind.
# Each fault should last as long as its event says.
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
S=$(realpath "${TOM_SIM:-$(dirname "$TOM")/tom-sim}"); [ -x "$S" ] || verdict 2 "needs tom-sim"; cd "$W" || exit 2
play() { printf 'scenario = { schema = 3, name = "overlap", duration = "9min" }\ntopology.nodes = 4\nevent = [{ at = "30s", lasts = "5min", %s }, %s { at = "60s", kind = "send", from = 0, to = 2 }]\n' "$1" "${2:+{ at = \"40s\", lasts = \"10s\", $2 \},}" >s.toml
  "$S" run s.toml 2>err | awk '$1 == "latency_max" { printf "%d", $2 }'; }
wrong=0; saw=
try() { alone=$(play "$2"); [ "${alone:-0}" -ge 270 ] || verdict 2 "the control of $1: '$alone' $(cat err)"
  both=$(play "$2" "$3"); grep -qi 'overlap\|event' err || [ "${both:-0}" -ge 270 ] || wrong=1; saw+="$1: a message takes $alone s, and $both s with the second fault. "; }
try partition 'kind = "partition", below = 1' 'kind = "partition", below = 3'
try weather 'kind = "weather", chance = "100%"' 'kind = "weather", chance = "5%"'
verdict $wrong "$saw"
