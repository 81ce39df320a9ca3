# shellcheck shell=bash
# A switch goes on with the page in its flash. That names a host that is gone, and Ann, its owner, as the second gateway.
# shellcheck source=../common/switch.sh
. "$ROOT/checks/compat/common/switch.sh"

# provision FILE OPTION...: Ann owns it in any case.
provision() { as ann provision "$1" --to "${address[ann]}" "${@:2}"; }
second=(--udp localhost:5002 --second-udp 127.0.0.1:5001)

if [ -n "$save" ]; then
    erase_flash
    node ann "$tom" --listen 127.0.0.1:5001
    node ben "$tom" --listen 127.0.0.1:5002 --seed "${peer[ann]}"
    as ben id >ben.id
    check "a first page" provision switch/page.bin --gateway "${address[ann]}" --udp 127.0.0.1:5001
    power_on
    check "it reports" is_reported ann "started off"
    check "a command" as ann send "$device" on --wait "$PATIENCE"
    check "it reports that" is_reported ann on
    check "a second page" provision page.bin --gateway "${address[ben]}" --second-gateway "${address[ann]}" "${second[@]}"
    check "it is sent" as ann send "$device" --wait "$PATIENCE" <page.bin
    check "and kept" is_reported ann "page kept"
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
check "it turns to its second gateway, in the state that it had" is_reported ann "started on"
check "a command is proven" as ann send "$device" off --wait "$PATIENCE"
check "and carried out" is_reported ann off
