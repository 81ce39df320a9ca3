#!/bin/bash
# A sender loses its disk during a transfer, and the recipient rightly reports that. The simulated application then stops at that entry whenever
# it lists its transfers, so a later file is never accepted. That file should arrive, or random runs drown in false alarms.
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
S=$(realpath "${TOM_SIM:-$(dirname "$TOM")/tom-sim}"); [ -x "$S" ] || verdict 2 "needs tom-sim"; cd "$W" || exit 2
cat > s.toml <<'X'
scenario = { name = "later", duration = "12min" }
topology = { nodes = 4, bandwidth = { up = "1Mbit/s", down = "1Mbit/s" } }
profile = [{ size = "desktop" }]
engine = {}
open = {}
event = [
  { at = "1s", kind = "join-all", over = "3s" },
  { at = "20s", kind = "send-file", from = 1, to = 2, size = "2MB" },
  { at = "25s", kind = "crash", node = 1 },
  { at = "30s", kind = "start", node = 1, forget = true },
  { at = "31s", kind = "join", node = 1, inviter = 0 },
  { at = "10min", kind = "send-file", from = 3, to = 2, size = 9 },
]
assert = [{ metric = "file_time.max", window = "9min..11min", op = "<", value = "30s" }]
X
bad=0; for seed in $(seq 10); do "$S" run s.toml --seed "$seed" >out 2>&1; [ $? != 2 ] || verdict 2 "$(cat out)"
  grep -q 'WRONG file_time' out && bad=$((bad+1)); done
verdict $((bad > 0)) "a third node's later file never arrives with $bad of 10 seeds"
