# shellcheck shell=bash
# Uses every documented subcommand and flag of the first release's `tom` in one session.
. "$ROOT/checks/compat/common/cli.sh"

# says TEXT COMMAND...: its output has this text, even if it fails.
says() {
    local text=$1
    shift
    "$@" >"$work/out" 2>&1
    grep -qF -- "$text" "$work/out" || { cat "$work/out"; return 1; }
}

check "tom help send" says "Exit code 3" "$tom" help send
check "tom --version" says "tom " "$tom" --version

echo "# people and places"
check "the address alone" bash -c "'$tom' --data '$work/ann' id | grep -qxE 'tom1[a-z0-9]{59}'"
check "id" has_keys id as ann --json id
export TOM_DATA=$work/ann
check "TOM_DATA" says "$(as ann id)" "$tom" id
unset TOM_DATA
check "TOM_NO_STORE" code 2 env TOM_NO_STORE=true "$tom" --data "$work/ann" send "$(as ben id)" lost --no-wait
node ann "$tom" --log info --listen 127.0.0.1:4001 --name Ann --link quic,noise --metrics 127.0.0.1:4000 \
    --tape "$work/tape" --tape-size 65536
used node --listen --name --link --metrics --tape --tape-size
check "node" has_keys node cat "$work/ann.out"
check "invite" has_keys invite as ann --json invite --at ann.example:4001 --at 127.0.0.1:4001 --name "Ann A."
check "invite as text" says "@127.0.0.1:4001?name=Ann" as ann invite --at 127.0.0.1:4001 --name Ann --qr
invite=$(as ann invite --at 127.0.0.1:4001 --name Ann 2>/dev/null)
mkdir -m 700 "$work/dan" && echo "${peer[ann]}  # where Dan begins" >"$work/dan/seeds"
node ben "$tom" --listen 127.0.0.1:4011 --join "$invite" --name Ben --advertise 127.0.0.1:4011
node dan "$tom" --listen 127.0.0.1:4012 --lan
node eve "$tom" --listen 127.0.0.1:4013 --seed "${peer[ben]}"
node cid "$tom" --listen 127.0.0.1:4014 --peer "${peer[ann]}" --closed --advertise none --no-store
node fay "$tom" --listen 127.0.0.1:4015 --peer "${peer[ann]}" --closed --advertise none
used node --join --advertise --lan --seed --peer --closed --no-store
linked() { [ "$(as "$1" --json status | jq '.links | length')" -ge "$2" ]; }
for who in ann:4 ben:1 dan:1 eve:1 cid:1 fay:1; do check "$who links" until_true linked "${who%:*}" "${who#*:}"; done

check "name" has_keys name as ann --json name Ben "${address[ben]}"
check "name of an invite" says "Annie is ${address[ann]}" as ben name Annie "$invite"
check "name of a name" code 0 as ben name Ann Annie
check "name --remove" code 0 as ben name --remove Annie
check "names" has_keys names as ann --json names
check "names as text" says "Ann ${address[ann]}" as ben names
check "peers" has_keys peers as ann --json peers
check "peers PAGE" code 0 as ann --json peers 3
check "metrics" bash -c "curl -sf http://127.0.0.1:4000/metrics | sed -nE 's/^# TYPE //p' | sort >'$work/metrics'"
[ -z "$save" ] || cp "$work/metrics" "$base/metrics.txt"
check "metrics of today" bash -c "comm -23 '$base/metrics.txt' '$work/metrics' | grep . && exit 1 || exit 0"

echo "# messages"
check "send" has_keys send as ann --json send Ben hello --wait "$PATIENCE"
check "it is delivered" jq -en 'input | .delivered and .state == "delivered"' "$work/json"
check "listen" has_keys listen as ben --json listen --read --count 1
check "send from stdin" bash -c "echo 'a line' | '$tom' --data '$work/ben' send Ann - --wait $PATIENCE | grep -q '^delivered in .* message [0-9a-f]\{32\}$'"
check "listen as text" says "Ben: a line" as ann listen --count 1
check "send --no-wait" code 0 as ann send Ben quickly --no-wait
absent=$(as nobody id)
check "not proven: 3" code 3 as ann send "$absent" later --wait 1
# In a ring, the random keys decide which relay gives such a message up. Hal has nobody to pass it to.
node hal "$tom" --listen 127.0.0.1:4016 --advertise 127.0.0.1:4016
node ivy "$tom" --listen 127.0.0.1:4017 --peer "${peer[hal]}" --closed --advertise none
check "ivy:1 links" until_true linked ivy 1
check "send over a relay that is alone" code 0 as ivy send "$absent" later --no-wait
dropped() { as hal --json status | jq -en 'input.drops | any(.reason == "NoRoute")'; }
check "Hal knows no way to somebody absent" until_true dropped
check "status" has_keys status as hal --json status
stop ivy
stop hal
check "outbox" has_keys outbox as ann --json outbox
id=$(as ann --json outbox | jq -r .id | head -1)
check "recall" has_keys recall as ann --json recall "$id"
check "wrong input: 2" code 2 as ann send no-such-name hello
check "cannot be done: 1" code 1 as nobody status
check "an error is an object" says '{"error":' as nobody --json status

as fay --json listen --count 1 >"$work/traced" &
check "trace" has_keys trace as cid --json trace "${address[fay]}" --wait "$PATIENCE"
wait $!
check "trace at the other end" has_keys traced cat "$work/traced"
check "a relay counts" bash -c "'$tom' --data '$work/ann' --json status | jq -en 'input.counters.forwarded > 0'"
# A chat ends with its input, so each input stays open until the other's line has come.
has_read() { until_true grep -qsF "\"text\":\"$2\"" "$work/chat.$1"; }
(echo "are you there?"; has_read ben yes) | as ben --json chat Ann --wait "$PATIENCE" >"$work/chat.ben" &
(has_read ann "are you there?"; echo yes) | as ann --json chat Ben --wait "$PATIENCE" >"$work/chat.ann"
check "chat" code 0 wait $!
check "chat says what was sent and heard" has_keys chat cat "$work/chat.ben"

echo "# commands that are nodes themselves"
# Two sets, since not all flags go together.
# shellcheck disable=SC2034  # `flags` refers to it
first=(--listen 127.0.0.1:4020 --peer "${peer[ann]}" --closed --name Gil --advertise none --no-store)
# shellcheck disable=SC2034  # `flags` refers to it
second=(--seed "${peer[ann]}" --join "$invite" --lan)
for set in first second; do
    declare -n flags=$set
    check "send, $set" code 0 as "gil-$set" send "${address[ann]}" hello "${flags[@]}" --wait "$PATIENCE"
    as ann listen --count 1 >/dev/null
    as ann --json listen --count 1 >"$work/got" &
    check "trace, $set" code 0 as "gil-$set" trace "${address[ann]}" "${flags[@]}" --wait "$PATIENCE"
    wait $!
    check "chat, $set" bash -c 'echo hello | "$@"' - "$tom" --data "$work/gil-$set" chat "${address[ann]}" --wait "$PATIENCE" "${flags[@]}"
    used chat --wait "${flags[@]}"
    as "gil-$set" --json listen --count 1 "${flags[@]}" >"$work/got" &
    check "listen, $set" code 0 as ann send "$(as "gil-$set" id)" hello --wait "$PATIENCE"
    wait $!
done

echo "# bytes, shells, promises"
seal=11220800d2496bb2b4aba0d083885c00c919440aa1e7762f7b0d47d93427f8311160781c7c733fd89f88970aef490d8aa0ee19a4cb8a1b14
seal+=ba9dd566a6c4cdf878b18bab40c156a7f67e0cf90ec16eb3a8954bafedb4106477f2f871fabfcf4eeaaf132bcf4c7bb8506a966773d3b180
seal+=47996022d1a3b81c37600e915b7c020bc79254394e15ea
check "decode" has_keys decode as ann --json decode $seal
for form in "guess $seal" "envelope $seal" "frames 0408001011121314151617" "content 8168656c6c6f20546f4d"; do
    check "decode --as ${form% *}" code 0 as ann decode --as "${form% *}" "${form#* }"
done
check "decode from stdin" bash -c "echo 04 08 00 10 11 12 13 14 15 16 17 | '$tom' decode -"
check "decode of what is no frame: 1" code 1 as ann decode 0408
for shell in bash elvish fish powershell zsh; do check "completions $shell" says recall as ann completions "$shell"; done
check "demo" has_keys demo as ann --json demo
check "demo --break" code 1 as ann demo --break relayed
stop ann
check "tom-sim replay of a tape" code 0 "$sim" replay "$work/tape"

# Was every flag of that time used above? Those of all subcommands count once.
for file in "$base"/help/tom-*.txt; do
    sub=$(basename "$file" .txt)
    promises "$file" | sed -nE "s/^flag (--[a-z-]+)=?$/${sub#tom-} \1/p"
done | grep -vE -- '--(help|json|log|data)$' | sort -u >"$work/documented"
check "every documented flag is used" bash -c "comm -23 '$work/documented' <(sort -u '$work/used') | grep . && exit 1 || exit 0"
