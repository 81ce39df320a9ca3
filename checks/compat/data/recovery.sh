# shellcheck shell=bash
# A switch goes on with a page that names a recovery key.
#   Ann is its owner and gateway, and Ben has the recovery key. He has sent a page, so an older one is a replay.
# shellcheck source=../common/switch.sh
. "$ROOT/checks/compat/common/switch.sh"

# provision FILE OWNER RECOVERY
provision() { as ann provision "$1" --gateway "${address[ann]}" --udp 127.0.0.1:5001 --to "$2" --recovery "$3"; }
sends() { as "$1" send "$device" --wait "$PATIENCE" <"$2"; }

start_nodes() {
    node ann "$tom" --listen 127.0.0.1:5001
    for who in ben cat; do node $who "$tom" --listen 127.0.0.1:0 --seed "${peer[ann]}"; done
}

if [ -n "$save" ]; then
    erase_flash
    start_nodes
    check "a first page" provision switch/page.bin "${address[ann]}" "${address[ben]}"
    sleep 2
    check "a page that is never sent" provision older.bin "${address[cat]}" "${address[ben]}"
    sleep 2
    check "a later one" provision page.bin "${address[ann]}" "${address[ben]}"
    power_on
    check "it reports" is_reported ann "started off"
    check "Ben sends the later one" sends ben page.bin
    for _ in 1 2; do check "it is kept" is_reported ann "page kept"; done
    date +%s >when
    for who in switch ann ben cat; do stop $who; done
    rm switch/page.bin
    pack folders older.bin switch ann ben cat
    finish
fi

unpack folders
start_nodes
power_on
check "it reports to its owner" is_reported ann "started off"
check "she writes a page with another recovery key" provision stolen.bin "${address[ann]}" "${address[cat]}"
check "and sends it" sends ann stolen.bin
check "it is refused" is_reported ann "page refused"
check "Ben sends the older page" sends ben older.bin
check "it is refused too" is_reported ann "page refused"
check "a page that gives the switch to Cat" provision rescue.bin "${address[cat]}" "${address[ben]}"
check "Ben sends it" sends ben rescue.bin
check "the new owner hears from it" is_reported cat "page kept"
check "her command is proven" as cat send "$device" on --wait "$PATIENCE"
check "and carried out" is_reported cat on
