#!/bin/bash
# The status should tell a closed port from a proxy's rules, a bad onion address, and a server that is no proxy.
# shellcheck source=pair.sh
. "$(dirname "$(readlink -f "$0")")/pair.sh"

socks 1081 --reply 5
socks 1082 --reply 2
socks 1083 --reply 246
web
ports=(1081 1082 1083 8000)
invite=tom://$(t ann id)@ann.onion:4433
for port in "${ports[@]}"; do
  behind "$port.log" "$TOM" --data "$port" node --proxy "socks5h://127.0.0.1:$port" --join "$invite"
done

reasons() {
  for port in "${ports[@]}"; do t "$port" status | grep ^proxy | sed "s/$port//g"; done
}
end=$((SECONDS + 2 * PATIENCE))
# The web server never answers, so its node needs this long to give up.
sleep 30
until (($(reasons | sort -u | wc -l) == ${#ports[@]})); do
  ((SECONDS < end)) || verdict 1 "$(reasons)"
  sleep 1
done
verdict 0 "$(reasons)"
