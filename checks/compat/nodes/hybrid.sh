# shellcheck shell=bash
# Mixes two releases, each way, in hybrid encryption, safety numbers and a group's handover.
. "$ROOT/checks/compat/common/interop.sh"

wait=(--wait "$PATIENCE")
hybrid='.protection == "hybrid"'

# A first message may leave classically if the key takes over 5 s, so only the answer relies on the default.
meet() {
    run ann "$1" --listen 127.0.0.1:5001
    run ben "$2" --listen 127.0.0.1:5002 --seed "${peer[ann]}"
    check "$1 agrees on a key with $2" reports "$hybrid" ann send "${address[ben]}" hello --require-hybrid "${wait[@]}" || finish
    check "it arrives as hybrid" hears ben hello "$hybrid"
    check "$2 answers so unasked" reports "$hybrid" ben send "${address[ann]}" "hello too" "${wait[@]}"
    check "the answer arrives as hybrid" hears ann "hello too" "$hybrid"
    check "both have one safety number" as ben verify "${address[ann]}" "$(as ann --json verify "${address[ben]}" | jq .digits -r)"
}

hand_over() {
    local who force=()
    # Only an heir of the previous release needs it.
    if [ "$2" = old ]; then force=(--force); fi
    check "$1 makes a group" as ann group create club
    check "and invites $2" as ann group invite club "${address[ben]}"
    check "who accepts" until_true as ben group accept club "${wait[@]}"
    check "$1 hands it over" until_true as ann group admin club "${address[ben]}" --owner
    for who in ann ben; do
        check "$who sees the new owner" until_true reports ".owner == \"${address[ben]}\"" $who group list
    done
    check "$2 posts" as ben group post club hello "${wait[@]}"
    run eve "$1" --listen 127.0.0.1:5005 --seed "${peer[ann]}"
    check "$2 invites another" as ben group invite club "${address[eve]}"
    check "who accepts" until_true as eve group accept club "${wait[@]}"
    check "and becomes an admin" until_true as ben group admin club "${address[eve]}" "${force[@]}"
    check "the founder accepts that" until_true reports ".address == \"${address[eve]}\" and .role == \"admin\"" ann group members club
}

# Ann is gone before Ben returns, so no handshake can replace the key that both have stored.
leave_mail() {
    run cat "$1" --listen 127.0.0.1:5003 --seed "${peer[ann]}"
    run dan "$2" --listen 127.0.0.1:5004 --seed "${peer[ann]}"
    stop ben
    check "$1 writes while $2 is away" as ann send "${address[ben]}" later --no-wait
    check "others keep it" until_true reports '.holders >= 1' ann outbox
    stop ann
    run ben "$2" --listen 127.0.0.1:5002 --seed "${peer[cat]}"
    check "the mail arrives as hybrid" hears ben later "$hybrid"
}

for mix in "old new" "new old"; do
    for part in meet hand_over leave_mail; do $part "${mix% *}" "${mix#* }"; done
    start_over
done
