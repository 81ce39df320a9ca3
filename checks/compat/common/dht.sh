# shellcheck shell=bash
# What the checks of saved folders share whose nodes meet in a private DHT.
# shellcheck source=../common/folders.sh
. "$ROOT/checks/compat/common/folders.sh"

# Far apart, since a routing table refuses nodes with similar addresses.
places=(127.{1..8}.0.1:6881)
/usr/bin/python3 -I "$ROOT/checks/natlab/dht_nodes.py" "${places[@]}" < <(sleep infinity) >dht.out &
check "a DHT of libtorrent runs" until_true test -s dht.out || finish

# shellcheck disable=SC2034  # the checks use it
wait=(--wait "$PATIENCE")
# Each has an IP address of its own, since libtorrent bans one that asks too often.
start() { node "$1" "$tom" --listen "$2" --no-lan --dht-router "${places[0]}" "${@:3}"; }
