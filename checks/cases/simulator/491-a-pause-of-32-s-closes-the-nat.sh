#!/bin/bash
# Somebody writes every 32 s to a node behind a NAT that forgets after 30 s, over a Noise link without any loss.
# Keep-alives should hold the mapping open, so that each message arrives at once, as it does every 28 s.
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
SIM=${TOM_SIM:-$(dirname "$TOM")/tom-sim}; [ -x "$SIM" ] || verdict 2 "needs tom-sim"
slowest() { cat >"$W/s.toml" <<T
event = [{ at = "1min", kind = "send", from = 0, to = 1, times = 20, apart = "$1" }]
scenario = { schema = 3, name = "a pause", duration = "15min" }
topology = { nodes = 2, latency = "20ms", dial_within = "1s", shape = { kind = "open", seeds = 1 } }
profile = [{ class = "public", share = "50%" }, { class = "home", share = "50%", nat = "port-restricted" }]
T
  "$SIM" run "$W/s.toml" | awk '$1 == "latency_max" { printf "%d", $2 * 1000 }'; }
control=$(slowest 28s); paused=$(slowest 32s)
[[ "${control:-999}" -lt 250 && -n "$paused" ]] || verdict 2 "the control took ${control:-?} ms"
[ "$paused" -lt 250 ]; verdict $? "the slowest message took $paused ms with pauses of 32 s, and $control ms with 28 s"
