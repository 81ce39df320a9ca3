#!/bin/bash
# Ann has forwarded a port by hand. Two people have dialled it, and told her node its address.
# Right: her next invite names that address, and Dan gets through.
# Covers: INV-4
# shellcheck source=homes.sh
. "$(dirname "$(readlink -f "$0")")/homes.sh"
home ann 1
home ben 2
home cat 3
home dan 4
on router_ann nft add rule ip router forwarded iifname wan udp dport 4500 dnat to 192.168.1.2
node ann --listen 0.0.0.0:4500
for name in ben cat; do
  node "$name" --join "$(invite ann --at 11.0.1.2:4500)"
  reaches "$name" ann || verdict 2 "the port is not forwarded"
done
eventually prints '11\.0\.1\.2:4500' invite ann
link=$(invite ann)
node dan --join "$link"
reaches dan ann
verdict $? "the invite is $link"
