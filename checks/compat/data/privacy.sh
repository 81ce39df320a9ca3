# shellcheck shell=bash
# Opens data folders with what protects their users, and a group that was handed over.
#   Ann's is locked, and has a verified name, pair keys, a port for hybrid messages, decisions and a backup.
#   Ben owns the group that Ann founded. Cat stores only decisions. Dan is behind a proxy.
. "$ROOT/checks/compat/common/folders.sh"

export TOM_PASSPHRASE="correct horse battery staple"
proxy=socks5h://127.0.0.1:1080
wait=(--wait "$PATIENCE")

encryption() { answers "$1" "$2" "{\"do\":\"encryption\",\"address\":\"$3\"}"; }
has_key() { encryption '.pinned and .protection == "hybrid"' "$@"; }
owns() { reports ".owner == \"$2\"" "$1" group list; }

if [ -n "$save" ]; then
    for who in ann ben cat dan; do as $who id >"$work/$who.id"; done
    check "Ann locks her folder" as ann lock
    node ann "$tom" --listen 127.0.0.1:5001 --name Ann
    node ben "$tom" --listen 127.0.0.1:5002 --seed "${peer[ann]}" --hybrid-only
    node cat "$tom" --listen 127.0.0.1:5003 --seed "${peer[ann]}" --no-store
    node dan "$tom" --proxy $proxy --seed "${peer[ann]}"
    check "a pair key" as ben send "${address[ann]}" "not read yet" "${wait[@]}"
    for who in ann cat; do
        check "$who names Ben" as $who name Ben "${address[ben]}"
        check "$who verifies him" as $who verify Ben --confirm
        check "$who writes to him" as $who send Ben hello --require-hybrid "${wait[@]}"
        check "he reads it" hears ben hello
        check "$who blocks Dan" as $who block "${address[dan]}"
        check "$who opens a port" as $who port org.example.chat --allow Ben --require-hybrid
        check "$who makes a grant" as $who grant Ben echo
        check "$who revokes another" as $who revoke "$(as $who grant Ben gone 2>/dev/null)"
    done
    check "Ann pins Ben" until_true has_key ann "${address[ben]}"
    check "Ben pins Ann" until_true has_key ben "${address[ann]}"
    check "a group" as ann group create club
    for who in ben cat; do
        check "$who is invited" as ann group invite club "${address[$who]}"
        check "$who accepts" until_true as $who group accept club
    done
    check "it is handed over" until_true as ann group admin club Ben --owner
    for who in ann ben cat; do check "$who knows that" until_true owns $who "${address[ben]}"; done
    check "a backup" as ann backup "$work/ann.backup"
    date +%s >"$work/when"
    for who in ann ben cat dan; do stop $who; done
    pack folders ann.backup {ann,ben,cat,dan}{,.id}
    finish
fi

unpack folders
ann=$(cat "$work/ann.id")
ben=$(cat "$work/ben.id")
dan=$(cat "$work/dan.id")

has_decisions() {
    check "$1: the verified name" reports '.name == "Ben" and .verified' "$1" names
    check "$1: the contact" answers "any(.address == \"$ben\")" "$1" '{"do":"contacts"}'
    check "$1: the block" answers ". == [\"$dan\"]" "$1" '{"do":"blocked"}'
    check "$1: the port" reports ".require_hybrid and .allow == [\"$ben\"]" "$1" port
    check "$1: the grant, and not the revoked one" answers 'map(.service) == ["echo"]' "$1" '{"do":"grants"}'
    check "$1: the group's owner" owns "$1" "$ben"
}

echo "# each alone, so that it knows only what it has stored"
TOM_PASSPHRASE="a wrong passphrase" check "a wrong passphrase opens nothing" code 2 as ann names
node ann "$tom" --listen 127.0.0.1:5001
check "the right one gives her identity and settings" reports ".address == \"$ann\" and .name == \"Ann\"" ann status
has_decisions ann
check "Ann has the key and the pin" has_key ann "$ben"
check "her unread message" hears ann "not read yet" '.verified and .protection == "hybrid"'
stop ann

check "the backup opens" as restored restore "$work/ann.backup"
TOM_PASSPHRASE="a wrong passphrase" check "into a locked folder" code 2 as restored names
node restored "$tom" --listen 127.0.0.1:5001
has_decisions restored
check "the backup has the pin" encryption .pinned restored "$ben"
check "its grant is shut" reports .shut restored grants
stop restored KILL

node cat "$tom" --listen 127.0.0.1:5003 --no-store
has_decisions cat
stop cat

node dan "$tom" --seed "${peer[ann]}"
check "Dan still dials through his proxy, which is down" until_true reports ".proxy == \"$proxy\" and .proxy_fails" dan status
check "he listens nowhere" is "$(ss --no-header --listening --tcp --udp || echo unknown)" ""
stop dan KILL

check "Ben still takes only hybrid messages" reports '.option == "hybrid-only" and .value == ["true"]' ben config
node ben "$tom" --listen 127.0.0.1:5002
check "Ben has the key and the pin" has_key ben "$ann"
check "and the group" owns ben "$ben"

echo "# together"
check "the lock can be undone" as ann lock --undo
unset TOM_PASSPHRASE
node ann "$tom" --listen 127.0.0.1:5001
check "the conversation goes on" reports '.protection == "hybrid"' ann send Ben "after the upgrade" "${wait[@]}"
check "the new owner makes an admin" as ben group admin club "${address[cat]}" --force
check "the founder accepts that" until_true reports ".address == \"${address[cat]}\" and .role == \"admin\"" ann group members club
