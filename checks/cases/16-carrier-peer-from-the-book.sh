#!/bin/bash
# Somebody writes the other end of a carrier from the book alone. It should link as initiator and as responder, repair
# a lost cell in each direction, get a proof, and learn where its gateway is and what that offers.
# $PORT_PYTHON is a Python with the requirements of conformance/ports/python.
# shellcheck source=lib.sh
. "$(dirname "$(readlink -f "$0")")/lib.sh"

book() { PYTHONPATH=$HERE/../../conformance/ports/python "${PORT_PYTHON:-python3}" -B "$HERE/carrier/$1" "${@:2}"; }

book vectors.py || verdict 1 "the vectors do not check"
start seed --no-lan --no-port-mapping
for part in initiator responder; do
  # shellcheck disable=SC2154  # set by `start`
  within 10 "the peer as $part" book peer.py "$part" \
    "$TOM" --data "$W/$part" node --carrier stdio --no-lan --no-port-mapping \
    --listen 127.0.0.1:0 --seed "$PEER_seed" >"$W/places" 2>"$W/$part.err" ||
    verdict 1 "as $part: $(tail -5 "$W/$part.err")"
  place=$(sed -n 's/.*--peer .*@//p' "$W/$part.err" | head -1)
  grep -qxF "$place" "$W/places" || verdict 1 "the node listens at $place, but says $(cat "$W/places")"
done
verdict 0 "the vectors check, and the peer got a proof and a gateway as initiator and as responder"
