#!/bin/bash
# A port is given what `tom invite` prints. The book's grammar should have its scheme and each of its parameters,
# and `via=`, which is the only way to a node behind a NAT.
# shellcheck source=../lib.sh
. "$(dirname "$(readlink -f "$0")")/../lib.sh"

start ann --no-lan --no-port-mapping --name Ann
invite=$(t ann invite --at 127.0.0.1:1 --at 127.0.0.2:2 2>/dev/null | grep tom://) || verdict 2 "not judged: no invite"
mapfile -t parameters < <(grep -oP '[?&]\K[^=&]+=' <<<"$invite")
((${#parameters[@]})) || verdict 2 "not judged: no parameter in $invite"
for word in tom:// via= "${parameters[@]}"; do
  grep -qF "\"$word\"" "$HERE/../../spec/src/invites.md" || verdict 1 "the grammar lacks $word"
done
verdict 0 "the grammar has tom://, via= and this invite's ${parameters[*]}"
