# shellcheck shell=bash
# A sensor on one release's firmware library, with a page and a gateway of the other, over UDP and an emulated radio.
# shellcheck source=../common/interop.sh
. "$ROOT/checks/compat/common/interop.sh"
# shellcheck source=../common/sensor.sh
. "$ROOT/checks/compat/common/sensor.sh"

# meets old|new: the release of the gateway.
meets() {
    mkdir sensor
    run ann "$1" "${gateway[@]}"
    check "a page of $1" as ann provision sensor/page.bin --gateway "${address[ann]}" "${provision[@]}" || finish
    check "a reading over UDP is proven" sensor udp "over UDP"
    check "it is whole" hears ann "over UDP"
    check "a reading by radio is proven" wake_up "by radio"
    check "it is whole" hears ann "by radio"
    check "the sensor is a guest" has_guest ann
    check "a command while it sleeps" as ann send "$(sensor address)" close --no-wait
    check "it arrives" until_true gets_command close
    check "and is proven" until_true has_all_proofs ann
    stop ann
    rm -r sensor ann
}

start_modems
echo "# today's sensor"
check "the library is there" make_archive || finish
build_sensor "$include" libtom.a
meets old

echo "# the release's sensor"
build_sensor "$OLD_SOURCE/bindings/firmware/include" "$OLD_LIBTOM_DEVICE"
meets new
