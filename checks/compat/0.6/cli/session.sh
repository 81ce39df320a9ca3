# shellcheck shell=bash
# Uses what the command line of 0.6 has beyond that of 0.5, in one session.
# shellcheck source=../../common/cli.sh
. "$ROOT/checks/compat/common/cli.sh"

absent=tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4
# Which frames were dropped is a matter of chance.
status() { as "$1" --json status | jq 'del(.drops[])'; }

echo "# carriers"
run ann --listen 127.0.0.1:4001 --no-slow-strangers --meet --dht-router 127.0.0.1:9
run ben --listen 127.0.0.1:4002 --carrier "exec,peer=${address[ann]}:$tom --data $work/ann attach"
check "a message crosses the pipes" as ben send "${address[ann]}" hello --wait "$PATIENCE"
check "it arrives" hears ann hello
check "status" has_keys status-carrier status ben
check "it has the carrier and the release" holds '.carriers[0].error == null and (.release | test("^0[.]"))'
run cat --listen 127.0.0.1:4003 --closed --carrier "exec,bus=200,speed=960,gateway:sleep infinity"
check "status on a bus" has_keys status-bus status cat

echo "# a node that is reached by TCP"
run dan --listen 127.0.0.1:4004 --closed --api 127.0.0.1:0
check "id" has_keys id-api bounded "$tom" --api-file "$work/dan/api.json" --json id

echo "# meeting"
check "invite --meet" has_keys invite as ann --json invite --meet
check "it has a ticket" holds '.invite | contains("via=")'
check "send --meet: 3" code 3 as ann send $absent hello --meet --wait 1
check "the DHT is missed" until_true reports '.rendezvous.sought[0].code == "awaits_dht"' ann status
check "status" has_keys status-meet status ann
check "it is saved" reports '.option == "meet" and .value == ["true"]' ann config

echo "# a recall"
check "send --no-wait" has_keys send as ann --json send $absent later --no-wait
check "recall" has_keys recall as ann --json recall "$(field .id)"

echo "# a page with a second gateway"
check "provision" has_keys provision as ann --json provision page.bin --gateway $absent --udp gw.example:4433 \
    --to "${address[ann]}" --second-gateway "${address[ben]}" --second-udp 127.0.0.1:4002
check "it is a long one" is "$(wc -c <page.bin)" 256
