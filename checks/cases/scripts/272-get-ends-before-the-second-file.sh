#!/bin/bash
# Ann sends a note with a video that takes long to hash. One `tom get`, which waits already, should take both.
# shellcheck source=pair.sh
. "$(dirname "$(readlink -f "$0")")/pair.sh"

start_pair
echo note >note
truncate --size 100M video
run_within 200 ben get Ann --into got >/dev/null &
getting=$!
behind send.log "$TOM" --data ann send Ben --file note video
wait "$getting" || verdict 1 "tom get fails"
cmp note got/note && cmp video got/video
verdict $? "Ben has $(echo got/*)"
