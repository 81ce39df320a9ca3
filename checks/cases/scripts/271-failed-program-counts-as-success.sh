#!/bin/bash
# `tom connect` should fail if the exposed program does, and succeed only after that has done its work.
# shellcheck source=pair.sh
. "$(dirname "$(readlink -f "$0")")/pair.sh"

start_pair
serve dump sh -c 'echo half; exit 3'
serve upload sh -c 'exec >/dev/null; cat >part; sleep 5; mv part whole'

output=$(run_within 5 ben connect Ann/dump </dev/null) && verdict 1 "half a dump ends with 0"
[ "$output" = half ] || verdict 1 "the output before the failure is lost"
run_within 10 ben connect Ann/upload <<<data || verdict 1 "the upload fails"
test -e whole
verdict $? "the dump fails, and the upload leaves: $(cat whole)"
