# shellcheck shell=bash
# Compiles the example switch of 0.6 with its header, and links it with today's library.
# It goes on with the page in its flash. That names a host that is gone, and Ann, its owner, as the second gateway.
# shellcheck source=../common/folders.sh
. "$ROOT/checks/compat/common/folders.sh"
# shellcheck source=../common/sensor.sh
. "$ROOT/checks/compat/common/sensor.sh"

program=$COMPAT/0.6/switch
# The library of the tests has the features of the whole workspace, and so needs more memory than a shipped one.
sed -i 's/define TOM_DEVICE_WIDE_MEMORY .*/define TOM_DEVICE_WIDE_MEMORY (1 << 18)/' "$program/tom_device.h"
check "the library is there" make_archive || finish
check "the program links with it" cc -std=gnu11 -I"$program" -I"$program/sources/board" \
    "$program"/sources/{switch,device,ring,board/emulated,board/pc}.c libtom.a -Wl,--gc-sections,--strip-all \
    -lpthread -ldl -lm -o program || finish

power_on() {
    env --chdir switch "$work/program" 2>switch.log &
    pid[switch]=$!
    check "the switch starts" until_true grep -q '^address ' switch.log || { cat switch.log; finish; }
    device=$(sed -n 's/^address //p' switch.log)
}

# The switch also sends empty messages, to try its gateway.
is_reported() { until_true hears ann "$1"; }

# provision FILE OPTION...: Ann owns it in any case.
provision() { as ann provision "$1" --to "${address[ann]}" "${@:2}"; }
second=(--udp localhost:5002 --second-udp 127.0.0.1:5001)

if [ -n "$save" ]; then
    mkdir switch
    head -c 1M /dev/zero | tr '\0' '\377' >switch/flash.bin
    node ann "$tom" --listen 127.0.0.1:5001
    node ben "$tom" --listen 127.0.0.1:5002 --seed "${peer[ann]}"
    as ben id >ben.id
    check "a first page" provision switch/page.bin --gateway "${address[ann]}" --udp 127.0.0.1:5001
    power_on
    check "it reports" is_reported "started off"
    check "a command" as ann send "$device" on --wait "$PATIENCE"
    check "it reports that" is_reported on
    check "a second page" provision page.bin --gateway "${address[ben]}" --second-gateway "${address[ann]}" "${second[@]}"
    check "it is sent" as ann send "$device" --wait "$PATIENCE" <page.bin
    check "and kept" is_reported "page kept"
    date +%s >when
    for who in switch ann ben; do stop $who; done
    rm switch/page.bin
    pack folders ben.id page.bin ann switch
    finish
fi

unpack folders
node ann "$tom" --listen 127.0.0.1:5001
check "today's command writes a page" provision today.bin --gateway "$(cat ben.id)" --second-gateway "${address[ann]}" "${second[@]}"
check "which is the same" cmp today.bin page.bin
power_on
check "it turns to its second gateway, in the state that it had" is_reported "started on"
check "a command is proven" as ann send "$device" off --wait "$PATIENCE"
check "and carried out" is_reported off
