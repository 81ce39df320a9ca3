#!/bin/bash
# A user copies hunt.toml, to hunt among phones behind symmetric NATs on uplinks of 2 Mbit/s.
# It should keep what the file says, or refuse or warn, as it does for churn and traffic.
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
S=$(realpath "${TOM_SIM:-$(dirname "$TOM")/tom-sim}"); [ -x "$S" ] || verdict 2 "needs tom-sim"; cd "$W" || exit 2
cat >h.toml <<'X'
scenario = { schema = 3, name = "mine", duration = "1h" }
topology = { nodes = 13, bandwidth = { up = "2Mbit/s" } }
profile = [{ class = "relay", share = "50%" }, { class = "ours", share = "50%", size = "phone", nat = "symmetric" }]
hunt = {}
X
profiles=0; lines=0
for seed in $(seq 12); do "$S" explain h.toml --seed "$seed" >out 2>err
  grep -qi 'profile\|bandwidth' err && verdict 0 "$(head -1 err)"; grep -q bandwidth out || verdict 2 "$(head -1 err)"
  grep -q symmetric out && profiles=$((profiles + 1)); grep -q 'up = "2 *M' out && lines=$((lines + 1)); done
[ $profiles = 12 ] && [ $lines = 12 ]; verdict $? "of 12 seeds, $profiles keep the profiles and $lines the uplinks; no warning"
