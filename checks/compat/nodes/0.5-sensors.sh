# shellcheck shell=bash
# A sensor on today's firmware library, with a page and a gateway of the release. `firmware` has today's gateway.
. "$ROOT/checks/compat/common/interop.sh"
. "$ROOT/checks/compat/common/sensor.sh"

build_sensor "$COMPAT/0.5/firmware"
start_modems
mkdir sensor
run ann old "${gateway[@]}"
check "a page" as ann provision sensor/page.bin --gateway "${address[ann]}" "${provision[@]}" || finish
check "a reading over UDP is proven" sensor udp "over UDP"
check "it is whole" hears ann "over UDP"
check "a reading by radio is proven" wake_up "by radio"
check "it is whole" hears ann "by radio"
check "the sensor is a guest" has_guest ann
check "a command while it sleeps" as ann send "$(sensor address)" close --no-wait
check "it arrives" until_true gets_command close
check "and is proven" until_true has_all_proofs ann
