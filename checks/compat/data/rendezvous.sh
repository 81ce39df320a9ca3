# shellcheck shell=bash
# Opens folders with the invites and secrets of a rendezvous. All nodes have moved, so only the DHT can join them.
#   Ann has made an invite. Ben has met her with it, Cat has used it while Ann was off, and Dan only has its text.
# shellcheck source=../common/dht.sh
. "$ROOT/checks/compat/common/dht.sh"

if [ -n "$save" ]; then
    start ann 127.101.0.1:5001 --meet
    as ann id >ann.id
    as ann invite 2>/dev/null >"$work/invite"
    start ben 127.102.0.1:5002 --meet --join "$(cat invite)"
    check "Ben meets Ann" as ben send "${address[ann]}" hello "${wait[@]}"
    check "she reads it" hears ann hello
    check "she answers" as ann send "${address[ben]}" "hello too" "${wait[@]}"
    for who in ann ben; do stop $who; done
    start cat 127.103.0.1:5003 --meet --join "$(cat invite)"
    check "Cat looks for her" until_true reports '.rendezvous.sought != []' cat status
    stop cat
    date +%s >when
    pack folders invite ann.id ann ben cat
    finish
fi

unpack folders
ann=$(cat ann.id)
start ann 127.111.0.1:5011
start ben 127.112.0.1:5012
start cat 127.113.0.1:5013
start dan 127.114.0.1:5014 --meet --join "$(cat invite)"
for who in ben cat dan; do
    check "$who finds Ann" as $who send "$ann" "from $who" "${wait[@]}" || continue
    check "she reads it" hears ann "from $who"
done
