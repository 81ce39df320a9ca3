#!/bin/bash
# Whole engines are refused NATs, wrong clocks, sleep, disk faults and adversaries, so no simulated file, grant or group ever meets one.
# Each setting that bare cores take should run with engines too.
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
S=$(realpath "${TOM_SIM:-$(dirname "$TOM")/tom-sim}"); [ -x "$S" ] || verdict 2 "needs tom-sim"; cd "$W" || exit 2
no=; try() { printf '%s\n' 'scenario = { name = "s", duration = "3min" }' 'topology = { nodes = 6 }' "$2" >s.toml
  "$S" run s.toml >out 2>&1; [ $? != 2 ] || verdict 2 "$(cat out)"
  printf '%s\n' 'engine = {}' 'open = {}' 'event = [{ at = "1s", kind = "join-all", over = "5s" }]' >>s.toml
  "$S" run s.toml >out 2>&1; [ $? != 2 ] || no="$no $1"; }
try nat 'profile = [{ class = "a", share = "50%" }, { class = "b", share = "50%", nat = "cgnat" }]'
try clock 'profile = [{ clock = { offset = "uniform(-30s,30s)" } }]'
try slow-reader 'profile = [{ takes_after = "5s" }]'
try clock-step 'fault = [{ kind = "clock-step", at = "30s", by = "1h", fraction = "50%" }]'
try suspend 'fault = [{ kind = "suspend", at = "30s", lasts = "30s", fraction = "50%" }]'
try disk 'fault = [{ kind = "disk", at = "30s", lasts = "30s", fraction = "50%" }]'
try adversary 'adversary = [{ kind = "black-hole", fraction = "34%" }]'
[ -z "$no" ]; verdict $? "refused with engines:${no:- nothing}"
