#!/bin/bash
# A guest on a bus of 92 kbit/s is unplugged for 72 s. Meanwhile its gateway writes to it, and so does a node beyond that.
# All mail should arrive within 30 s of its return, as it does if only the gateway has written.
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
SIM=${TOM_SIM:-$(dirname "$TOM")/tom-sim}; [ -x "$SIM" ] || verdict 2 "needs tom-sim"
cat >"$W/s.toml" <<T
event = [
  { at = "4min", kind = "send", from = 3, to = 2 },
  { at = "5min", kind = "send", from = 2, to = 3, size = "2000B" },
  { at = "5min", kind = "unplug", node = 3, lasts = "72s" },
  { at = "6min", kind = "send", from = 1, to = 3 },
]
scenario = { schema = 3, name = "a guest returns", duration = "20min" }
topology = { nodes = 5, shape = { kind = "open", seeds = 1 }, dial_within = "10s", latency = { model = "uniform", from = "10ms", to = "150ms" } }
carrier = [{ nodes = [2, 3, 4], without_udp = [3, 4], medium = "bus", longest = 64, speed = "92160bit/s", delay = "1ms" }]
T
grep -v '"6min"' "$W/s.toml" >"$W/control.toml"
longest() { for seed in 1 2 3; do "$SIM" run "$W/$1.toml" --seed "$seed"; done |
  awk '$1 == "latency_max" && $2 > most { most = $2 } END { if (most) printf "%d", most - 72 }'; }
control=$(longest control); both=$(longest s)
[[ "${control:-999}" -le 30 && -n "$both" ]] || verdict 2 "the control took ${control:-?} s"
[ "$both" -le 30 ]; verdict $? "the mail came up to $both s after the guest's return, and after $control s if only the gateway wrote"
