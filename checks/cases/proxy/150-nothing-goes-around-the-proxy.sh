#!/bin/bash
# Ann's only way out is a SOCKS server. She should reach Ben by his IP address and by a name that only the server knows,
# and send no other packet: not with the server killed, and not after a start without the flag.
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
[ -n "${CASE_NS:-}" ] || verdict 2 "needs root, for network namespaces"
for tool in microsocks tcpdump; do command -v $tool >/dev/null || verdict 2 "needs $tool"; done
PROXY=socks5h://192.168.1.1:1080
BEN=198.51.100.1

fail() { tail -n 20 "$W"/*.err "$W/capture"; verdict 1 "$1"; }
# inside NAME ARGUMENTS: tom on Ann's machine.
inside() { local name=$1; shift; within 20 "tom $1 at $name" on home timeout $((2 * PATIENCE)) "$TOM" --data "$W/$name" "$@" 2>>"$W/commands.err"; }
start_ann() {
  nsenter -t "$NS_home" -n "$TOM" --data "$W/ann" node "$@" >"$W/ann.out" 2>"$W/ann.err" &
  PID_ann=$!
  PIDS+=($!)
  eventually t ann status || fail "Ann's node does not start"
}
start_proxy() {
  nsenter -t "$NS_world" -n unshare -m sh -c 'mount --bind "$0" /etc/hosts && exec microsocks -i 192.168.1.1' "$W/hosts" 2>>"$W/proxy.err" &
  PID_proxy=$!
  PIDS+=($!)
  eventually sh -c "nsenter -t $NS_world -n ss -Hltn | grep :1080" || fail "the proxy does not start"
}
ann_says() { t ann status | grep -q "$1"; }

host home
host world
wire home eth 192.168.1.2/24 world eth 192.168.1.1/24
on home ip route add default via 192.168.1.1
on world ip addr add $BEN/32 dev lo
on world nft 'table inet f { chain c { type filter hook input priority 0; iif eth tcp dport 1080 accept; iif eth drop; }; }'
echo "$BEN ben.onion" >"$W/hosts"
# The kernel's own search for neighbours is left out. Loopback is not, since a resolver may be there.
nsenter -t "$NS_home" -n tcpdump -Z root --immediate-mode -lni any 'not (host 192.168.1.1 and tcp port 1080) and not arp and not icmp6 and not ip6 proto 0' \
  >"$W/capture" 2>"$W/tcpdump.err" &
PIDS+=($!)
eventually grep listening "$W/tcpdump.err" || fail "tcpdump does not start"
start_proxy
at world ben --listen $BEN:4433 --tcp $BEN:4433 --no-lan
ben=$(t ben id)
invite=$(t ben invite)

within 10 "a proof by number" inside cat send --proxy $PROXY "$invite" 'by number' --wait "$PATIENCE" || fail "no proof from Ben at his IP address"
within 10 "a proof without the flag" inside cat send "$ben" 'without the flag' --wait "$PATIENCE" || fail "tom send has not saved the proxy"

start_ann --proxy $PROXY --join "$(t ben invite --at ben.onion:4433)"
within 10 "a proof by name" inside ann send "$ben" 'by name' --wait "$PATIENCE" || fail "no proof from Ben at his name"
head -c 300000 /dev/urandom >"$W/file"
inside ann send "$ben" --file "$W/file" & sending=$!
run_within 20 ben get "$(t ann id)" --into "$W/got" && wait $sending && cmp "$W/file" "$W/got/file" || fail "no proof of the file"
anns_invite=$(t ann invite)
[[ $anns_invite == "tom://$(t ann id)@tab.invalid:1?via=$ben@ben.onion:4433" ]] || fail "her invite is $anns_invite"
within 10 "a proof for dan" on world timeout $((2 * PATIENCE)) "$TOM" --data "$W/dan" send --seed "$invite" "$anns_invite" 'to Ann' --wait "$PATIENCE" 2>"$W/dan.err" ||
  fail "no proof from Ann through her relay"
[ -z "$(on home ss -Hlntu)" ] || fail "she listens: $(on home ss -Hlntu)"

stop proxy
within 10 "she is told" eventually ann_says 'does not work' && eventually grep -q 'does not work' "$W/ann.err" || fail "she is not told that the proxy is down"
inside ann send "$ben" 'around the proxy' --wait 1 && fail "a proof came without the proxy"
stop ann
inside ann block "$(t dan id)" || fail "a command that needs no network fails"

# With a route for IPv6 alone, a node would ask the resolver about NAT64.
on home ip route del default
on home ip addr add 2001:db8::2/64 dev eth nodad
on home ip route add default via 2001:db8::1
start_ann
within 10 "she is told" eventually ann_says 'does not work' || fail "she has forgotten the proxy"
start_proxy
within 15 "a proof after the return" inside ann send "$ben" 'back again' --wait "$PATIENCE" || fail "no proof after the proxy's return"
stop ann
[ ! -s "$W/capture" ] || fail "packets went around the proxy"

# This also shows that the capture works.
on home ip route add default via 192.168.1.1
inside cat send --proxy none "$ben" direct --wait 1
eventually grep "$BEN.4433: UDP" "$W/capture" && ! grep -q '^proxy' "$W/cat/config.toml"
verdict $? "no packet beside the proxy, and $(wc -l <"$W/capture") after --proxy none"
