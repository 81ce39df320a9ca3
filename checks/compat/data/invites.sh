# shellcheck shell=bash
# Opens a folder with invites that have a secret each. Ann has moved, so only the DHT leads to her.
#   Ben has used her first invite, nobody the second, and she has cancelled the third.
# shellcheck source=../common/dht.sh
. "$ROOT/checks/compat/common/dht.sh"

listed() { as ann --json invites | jq -cS '{id, used_by}'; }

if [ -n "$save" ]; then
    start ann 127.101.0.1:5001 --meet
    as ann id >ann.id
    for invite in used unused cancelled; do as ann invite >$invite 2>/dev/null; done
    check "one is cancelled" as ann invites --cancel "$(cat cancelled)"
    stop ann
    start ann 127.102.0.1:5001
    start ben 127.103.0.1:5002 --meet --join "$(cat used)"
    check "Ben meets Ann" as ben send "${address[ann]}" hello "${wait[@]}"
    check "she reads it" hears ann hello
    check "she sees which invite he has used" until_true reports ".used_by == [\"${address[ben]}\"]" ann invites
    listed >invites
    for who in ann ben; do stop $who; done
    date +%s >when
    pack folders used unused cancelled invites ann.id ann
    finish
fi

unpack folders
ann=$(cat ann.id)
start ann 127.111.0.1:5011
check "she lists the same invites and users" is "$(listed)" "$(cat invites)"
start cat 127.112.0.1:5012 --meet --join "$(cat cancelled)"
start dan 127.113.0.1:5013 --meet --join "$(cat unused)"
check "Cat writes, with the cancelled one" as cat send "$ann" "from Cat" --no-wait
check "Dan finds her with the unused one" as dan send "$ann" "from Dan" "${wait[@]}"
check "she reads that" hears ann "from Dan"
check "Cat has not found her" reports '.links == []' cat status
check "she cancels the unused one" as ann invites --cancel "$(cat unused)"
check "the first is left" is "$(listed)" "$(head -n 1 invites)"
