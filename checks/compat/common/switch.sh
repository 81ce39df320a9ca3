# shellcheck shell=bash
# What the checks share that run the previous release's example switch, with its header, on today's firmware library.
# shellcheck source=../common/folders.sh
. "$ROOT/checks/compat/common/folders.sh"
# shellcheck source=../common/sensor.sh
. "$ROOT/checks/compat/common/sensor.sh"

sources=$OLD_SOURCE/examples/firmware/c
# The library of the tests has the features of the whole workspace, and so needs more memory than a shipped one.
sed 's/define TOM_DEVICE_WIDE_MEMORY .*/define TOM_DEVICE_WIDE_MEMORY (1 << 18)/' \
    "$OLD_SOURCE/bindings/firmware/include/tom_device.h" >tom_device.h
check "the library is there" make_archive || finish
check "the program links with it" cc -std=gnu11 -DWITH_RECORDS -I. -I"$sources/board" \
    "$sources"/{switch,device,ring,board/emulated,board/pc}.c libtom.a "${link_flags[@]}" -o program || finish

erase_flash() {
    mkdir switch
    head -c 1M /dev/zero | tr '\0' '\377' >switch/flash.bin
}

# Sets `device` to its address.
power_on() {
    env --chdir switch "$work/program" 2>switch.log &
    pid[switch]=$!
    check "the switch starts" until_true grep -q '^address ' switch.log || { cat switch.log; finish; }
    # shellcheck disable=SC2034  # the checks use it
    device=$(sed -n 's/^address //p' switch.log)
}

# is_reported WHO TEXT: the switch also sends empty messages, to try its gateway.
is_reported() { until_true hears "$@"; }
