# shellcheck shell=bash
# Runs the release's client of the local API, which holds each answer against the release's schema.
. "$ROOT/checks/compat/common/lib.sh"

# A version manager's shim takes longer to start than most cases take to run.
python=$(python3 -c 'import sys; print(sys.executable)')
uses() { bounded "$python" -I -S -B "$work/program/uses.py" "$1" "$work"; }

copy_program
node ann "$tom" --listen 127.0.0.1:4001 --name Ann --api 127.0.0.1:0
node ben "$tom" --listen 127.0.0.1:4002 --name Ben --seed "${peer[ann]}" --dht-router 127.0.0.1:9
node cat "$tom" --listen 127.0.0.1:4003 --closed
node dan "$tom" --listen 127.0.0.1:4004 --closed
each_case uses
