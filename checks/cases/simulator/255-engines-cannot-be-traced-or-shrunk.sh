#!/bin/bash
# A run of whole engines fails, because a recipient stays down. It can be neither viewed nor shrunk, and the same holds for any run with
# hybrid encryption. The page, the Perfetto trace and the shrinker should work for the node that people run.
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
S=$(realpath "${TOM_SIM:-$(dirname "$TOM")/tom-sim}"); [ -x "$S" ] || verdict 2 "needs tom-sim"; cd "$W" || exit 2
cat > s.toml <<'X'
scenario = { name = "down", duration = "2min" }
topology = { nodes = 4 }
engine = {}
open = {}
event = [
  { at = "1s", kind = "join-all", over = "3s" },
  { at = "10s", kind = "send", from = 0, to = 3, times = 5 },
  { at = "20s", kind = "crash", node = 2 },
  { at = "30s", kind = "send", from = 1, to = 2 },
]
assert = [{ metric = "proven_rate", value = "100%" }]
X
"$S" run s.toml --repro s.repro >out 2>&1; [ $? = 1 ] || verdict 2 "the run did not fail as planned: $(head -1 out)"
no=; for flag in html perfetto; do "$S" run s.toml --$flag f.$flag >/dev/null 2>&1; [ -s f.$flag ] || no="$no --$flag"; done
timeout 150 "$S" shrink s.repro >out 2>&1 || no="$no shrink"
[ -z "$no" ]; verdict $? "refused:${no:- nothing}"
