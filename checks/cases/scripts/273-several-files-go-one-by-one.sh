#!/bin/bash
# A round trip takes 0.6 s. Two dozen files should arrive in a few of them, not in two for each.
# shellcheck source=pair.sh
. "$(dirname "$(readlink -f "$0")")/pair.sh"

socks 1080 --delay 0.3
launch ann --listen 127.0.0.1:4433 --tcp 127.0.0.1:4433 --no-lan
launch ben --proxy socks5h://127.0.0.1:1080 --peer "${PEER_ann:?}"
introduce

mkdir photos
for number in {1..24}; do echo "$number" >"photos/$number"; done
behind send.log "$TOM" --data ann send Ben --file photos/*
run_within 12 ben get Ann --into got >/dev/null || verdict 1 "tom get fails"
diff -r photos got
verdict $? "Ben has $(find got -type f | wc -l) of 24 files"
