#!/bin/bash
# A planner places four radios with a file from a map, headed name,lat,lon. They stand in four cities, 150 km or more apart.
# The simulator should convert the degrees or refuse the header, and not report that all is delivered.
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
cd "$W" || exit 2
cat >s.toml <<'T'
[scenario]
name = "cities"
duration = "20min"
[topology]
nodes = 4
shape = { kind = "none" }
transport = "radio"
latency = { model = "coordinates", file = "places.csv" }
[[profile]]
class = "radio"
size = "mcu"
radio = "eu868-sf9"
[[traffic]]
kind = "uniform"
per_hour = 20
from = "2min"
until = "10min"
size = "20B"
T
run() { printf '%s\n' "$@" >places.csv; "$(dirname "$TOM")/tom-sim" run s.toml 2>&1 | grep -oE '^tom-sim: .*|[0-9]+ accepted \([0-9]+ delivered' | paste -sd' '; }
metres=$(run name,x,y Jena,0,0 Dresden,150000,14000 Berlin,125000,177000 Munich,0,-310000)
[[ $metres == *"(0 delivered" ]] || verdict 2 "in metres: $metres"
degrees=$(run name,lat,lon Jena,50.93,11.59 Dresden,51.05,13.74 Berlin,52.52,13.40 Munich,48.14,11.58)
[[ $degrees == tom-sim:* || $degrees == *"(0 delivered" ]]; verdict $? "in metres: $metres); in degrees: $degrees)"
