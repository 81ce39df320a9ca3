#!/bin/bash
# Ann is linked to a public relay and to two friends behind NATs. The relay restarts, and she then invites Dan.
# Right: her invite names the relay and neither friend, and Dan gets through.
# Covers: INV-3
# shellcheck source=homes.sh
. "$(dirname "$(readlink -f "$0")")/homes.sh"
public hub 1
home ann 2
home ben 3
home cat 4
home dan 5
node hub
for name in ann ben cat; do node "$name" --join "$(invite hub)"; done
for name in ben cat ben cat; do reaches ann "$name"; done
eventually prints '^3' links ann || verdict 2 "Ann lacks a link"
stop hub
node hub
eventually prints '^3' links hub || verdict 2 "the relay lacks a link"
eventually prints '11\.0\.1\.2' invite ann
link=$(invite ann)
node dan --join "$link"
[[ $link != *11.0.[34].2* ]] && reaches dan ann
verdict $? "the invite is $link"
