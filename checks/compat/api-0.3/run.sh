#!/usr/bin/env bash
# Runs a client that was written for version 2 of the local API: run.sh TOM
# It makes every request, and holds each answer against the schema of 0.3.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$here/../lib.sh"
[ $# = 1 ] || { echo "usage: run.sh TOM"; exit 2; }
alone "$@"
tom=$(realpath "$1")
# A version manager's shim takes longer to start than most cases take to run.
python=$(python3 -c 'import sys; print(sys.executable)')

node ann "$tom" --listen 127.0.0.1:4001 --name Ann --api 127.0.0.1:0
node ben "$tom" --listen 127.0.0.1:4002 --name Ben --seed "${peer[ann]}"
node cat "$tom" --listen 127.0.0.1:4003 --closed
node dan "$tom" --listen 127.0.0.1:4004 --closed
# The first row is the client of version 1.
for case in basics messages listeners waiting links anchors tcp \
    version many ports invites broadcasts calls streams grants files groups topics blocks shutdown every_request; do
    check "${case//_/ }" timeout 90 "$python" -I -S -B "$here/uses.py" $case "$work"
done
finish
