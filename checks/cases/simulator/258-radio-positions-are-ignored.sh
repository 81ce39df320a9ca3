#!/bin/bash
# A planner gives four radios a file of coordinates. The simulator reads it, places them at random, and passes without a word.
# It should use the positions, or refuse or warn, as it does for other settings that have no effect.
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
S=$(realpath "${TOM_SIM:-$(dirname "$TOM")/tom-sim}"); [ -x "$S" ] || verdict 2 "needs tom-sim"; cd "$W" || exit 2
cat > s.toml <<'X'
scenario = { name = "sites", duration = "1h" }
topology = { nodes = 4, transport = "radio", shape = "none", latency = { model = "coordinates", file = "sites.csv" } }
profile = [{ radio = "eu868-sf9" }]
traffic = [{ kind = "uniform", per_hour = 4, size = "40B", until = "40min" }]
X
play() { printf 'name,x,y\na,0,0\nb,%s,0\nc,0,%s\nd,%s,%s\n' "$1" "$1" "$1" "$1" >sites.csv; "$S" run s.toml 2>err | sed -n '1s/.*hash //p'; }
near=$(play 1); far=$(play 9000)
grep -qi 'latency\|coordinates' err && verdict 0 "$(head -1 err)"; [ -n "$near" ] || verdict 2 "$(cat err)"
[ "$near" != "$far" ]; verdict $? "the run's hash is $near with sites 1 apart, and $far with sites 9,000 apart; no warning"
