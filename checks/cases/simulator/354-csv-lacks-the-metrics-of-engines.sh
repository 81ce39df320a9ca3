#!/bin/bash
# A researcher sweeps a scenario of default engines with a file and a call, and loads outcomes.csv.
# A CSV file of the sweep should have every metric that outcomes.jsonl has.
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
S=$(realpath "${TOM_SIM:-$(dirname "$TOM")/tom-sim}"); [ -x "$S" ] || verdict 2 "needs tom-sim"; cd "$W" || exit 2
cat >s.toml <<'X'
scenario = { schema = 3, name = "csv", duration = "3min" }
topology.nodes = 4
event = [{ at = "20s", kind = "serve", node = 2, service = 1, public = true }, { at = "30s", kind = "send", from = 3, to = 2 },
  { at = "40s", kind = "call", from = 3, to = 2, service = 1 }, { at = "50s", kind = "send-file", from = 3, to = 2, size = "20KB" }]
X
"$S" sweep s.toml --seeds 1..2 --jobs 1 --out out >log 2>&1 || verdict 2 "$(tail -1 log)"
grep -q latency_p50 out/*.csv || verdict 2 "$(tail -1 log)"
lacks=; for name in file_time.p50 call_time.p50 node_traffic.mean classical.mean; do
  grep -q "$name" out/outcomes.jsonl || verdict 2 "no $name was measured"; grep -q "$name" out/*.csv || lacks+=" $name"; done
[ -z "$lacks" ]
verdict $? "measured, but in no CSV file:${lacks:- nothing}"
