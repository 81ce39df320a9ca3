# shellcheck shell=bash
# Opens a gateway's folders, with mail from its guest and with mail for him.
#   Ann is the gateway of Ben, who has only a carrier. He and Cat write while the other is off.
# shellcheck source=../common/folders.sh
. "$ROOT/checks/compat/common/folders.sh"

start_gateway() { node ann "$tom" --listen 127.0.0.1:5001; }
start_cat() { node cat "$tom" --listen 127.0.0.1:5003 --seed "${peer[ann]}"; }
start_guest() {
    node ben "$tom" --listen 127.0.0.1:5002 --closed --advertise none --carrier "exec:$tom --data $work/ann attach"
}
has_all_proofs() { [ -z "$(as "$1" --json outbox)" ]; }

if [ -n "$save" ]; then
    start_gateway
    start_cat
    start_guest
    check "they know each other" as ben send "${address[cat]}" hello --wait "$PATIENCE"
    check "Cat reads" hears cat hello
    check "Ann is his gateway" until_true reports '.gateway != null' ben status
    stop cat
    check "the guest writes" as ben send "${address[cat]}" "from the guest" --no-wait
    check "Ann holds that" until_true answers .ok ben '{"do":"deposit"}'
    stop ben
    stop ann
    date +%s >when
    pack outgoing ann ben cat

    start_gateway
    start_cat
    check "Cat has it" hears cat "from the guest"
    check "she answers" as cat send "${address[ben]}" "to the guest" --no-wait
    check "Ann holds that" until_true reports '.holders >= 1' cat outbox
    for who in cat ann; do stop $who; done
    date +%s >when
    pack incoming ann ben cat
    finish
fi

echo "# from the guest, who stays off"
unpack outgoing
start_gateway
start_cat
check "Cat gets his mail" hears cat "from the guest"
start_guest
check "he gets the proof when he is back" until_true has_all_proofs ben
for who in ben cat ann; do stop $who KILL; done

echo "# to the guest, while its sender stays off"
unpack incoming
start_gateway
start_guest
check "he gets his mail" hears ben "to the guest"
start_cat
check "Cat gets the proof when she is back" until_true has_all_proofs cat
