#!/bin/bash
# A researcher limits all downlinks in [topology], and gives a profile its own uplink, as everyday.toml does.
# The downlinks should stay limited.
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
SIM=${TOM_SIM:-$(dirname "$TOM")/tom-sim}; [ -x "$SIM" ] || verdict 2 "needs tom-sim"
cat >"$W/control.toml" <<T
event = [{ at = "1s", kind = "join", node = 1, inviter = 0 }, { at = "5s", kind = "send-file", from = 0, to = 1, size = "500KB" }]
scenario = { schema = 3, name = "slow downlinks", duration = "2min" }
topology = { nodes = 2, latency = "20ms", bandwidth = { down = "200kbit/s" } }
T
{ cat "$W/control.toml"; echo 'profile = [{ class = "home", bandwidth = { up = "10Mbit/s" } }]'; } >"$W/s.toml"
speed() { "$SIM" run "$W/$1.toml" | awk '$1 == "file_speed.p50" { printf "%d", $2 / 1000 }'; }
control=$(speed control); got=$(speed s)
[ "${control:-999}" -le 200 ] || verdict 2 "the control ran at ${control:-?} kbit/s"
[ "${got:-999}" -le 200 ]; verdict $? "a file came at $got kbit/s over a downlink of 200; without the profile at $control"
