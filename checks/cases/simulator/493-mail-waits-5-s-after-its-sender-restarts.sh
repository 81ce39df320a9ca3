#!/bin/bash
# Ann writes to Ben, who is away, restarts her node, and writes again. Then Ben returns, and gets both from a holder.
# Nothing is missing, so his application should have both within a second, as it does without her restart.
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
SIM=${TOM_SIM:-$(dirname "$TOM")/tom-sim}; [ -x "$SIM" ] || verdict 2 "needs tom-sim"
cat >"$W/s.toml" <<T
event = [
  { at = "20s", kind = "send", from = 1, to = 2 },
  { at = "30s", kind = "stop", node = 2 },
  { at = "2min", kind = "send", from = 1, to = 2 },
  { at = "3min", kind = "restart", node = 1 },
  { at = "4min", kind = "send", from = 1, to = 2 },
  { at = "6min", kind = "start", node = 2 },
]
scenario = { schema = 3, name = "a restart between two messages", duration = "8min" }
topology = { nodes = 3, latency = "20ms", dial_within = "1s", shape = { kind = "open", seeds = 1 } }
T
sed '/kind = "restart"/d' "$W/s.toml" >"$W/control.toml"
longest() { "$SIM" run "$W/$1.toml" | awk '$1 == "online_wait.max" { printf "%d", $2 * 1000 }'; }
control=$(longest control); restarted=$(longest s)
[[ "${control:-9999}" -lt 1000 && -n "$restarted" ]] || verdict 2 "the control took ${control:-?} ms"
[ "$restarted" -lt 1000 ]; verdict $? "Ben was online for $restarted ms until he had both, and for $control ms without the restart"
