# shellcheck shell=bash
# Machines and homes around one router, which stands for the internet. It has no route out.
# shellcheck source=../lib.sh
. "$(dirname "$(readlink -f "$0")")/../lib.sh"
[ -n "${CASE_NS:-}" ] || verdict 2 "needs root"
host internet
on internet sysctl -qw net.ipv4.ip_forward=1

# public NAME N: a machine at 11.0.N.2.
public() {
  host "$1"
  wire internet "to$2" "11.0.$2.1/24" "$1" wan "11.0.$2.2/24"
  on "$1" ip route add default via "11.0.$2.1"
}

# home NAME N: a machine at 192.168.N.2, behind router_NAME at 11.0.N.2.
home() {
  local router=router_$1
  public "$router" "$2"
  host "$1"
  wire "$router" lan "192.168.$2.1/24" "$1" eth "192.168.$2.2/24"
  on "$1" ip route add default via "192.168.$2.1"
  on "$router" sysctl -qw net.ipv4.ip_forward=1
  on "$router" nft -f - <<<'table ip router {
    chain outgoing { type nat hook postrouting priority srcnat; oifname wan masquerade; }
    chain forwarded { type nat hook prerouting priority dstnat; }
    chain own { type filter hook input priority 0; iifname wan ct state new drop; }
  }'
}

node() { at "$1" "$1" --no-lan "${@:2}"; }
invite() { t "$1" invite "${@:2}" 2>/dev/null | grep -m1 -o 'tom://[^ ]*'; }
reaches() { t "$1" send --wait 60 "$(t "$2" id)" hello >/dev/null; }
