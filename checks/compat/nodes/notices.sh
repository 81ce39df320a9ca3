# shellcheck shell=bash
# Mixes two releases in what a node tells another, each way: further files, a failure, a revocation, its stop
# and the retirement of its key.
. "$ROOT/checks/compat/common/interop.sh"

wait=(--wait "$PATIENCE")

ben_connects() { as ben --json connect "${address[ann]}/$1" --grant "$2" <<<hi; }
fails_with() { ben_connects "${@:2}" 2>&1 >/dev/null | jq -en --arg code "$1" 'any(inputs; .code == $code)'; }
is_echoed() { is "$(ben_connects "$@")" hi; }
is_linked() { reports "any(.links[]; .peer == \"${address[ann]}\" and .transport == \"noise\")" ben status; }

meet() {
    run ann "$1" --listen 127.0.0.1:5001 --link noise
    run ben "$2" --listen 127.0.0.1:5002 --link noise --peer "$(jq -r .ready.noise ann.out)"
    check "$2 has a Noise link to $1" until_true is_linked || finish
    check "$1 proves a message to tom.discard" as ben send "${address[ann]}" nothing --port tom.discard "${wait[@]}"
    check "and keeps nothing" reports '.waiting == 0' ann status
}

send_files() {
    check "$1 sends two files together" as ann send "${address[ben]}" --file first --file second --no-wait
    check "$2 fetches them" as ben get "${address[ann]}" --into "in-$2"
    check "it has waited for both" is "$(cat "in-$2"/{first,second})" $'1\n2'
}

serve() {
    local hers his
    "${runs[ann]}" --data ann expose --as echo -- cat >/dev/null 2>&1 &
    pid[echo]=$!
    "${runs[ann]}" --data ann expose --as broken -- sh -c 'read -r _; exit 1' >/dev/null 2>&1 &
    pid[broken]=$!
    his=$(as ann grant "${address[ben]}" broken 2>/dev/null)
    check "$2 learns that a program of $1 has failed" until_true fails_with aborted broken "$his"

    # Ben passes a grant on to himself, so that he has a link of it to revoke.
    hers=$(as ann grant "${address[ben]}" echo --depth 1 2>/dev/null)
    his=$(as ben grant "${address[ben]}" echo --from "$hers" 2>/dev/null)
    check "$1 honours a grant that $2 has passed on" until_true is_echoed echo "$his"
    check "$2 revokes it" as ben revoke "$his"
    check "$1 proves that it knows" until_true answers '. == []' ben '{"do":"grants","revoking":true}'
    check "and refuses it" fails_with grant_revoked echo "$his"
}

# Silence would take far longer than this to end the link.
say_goodbye() {
    stop ann
    PATIENCE=5 check "$2 learns at once that $1 has stopped" until_true code 1 is_linked
}

# Ann returns only to retire her key.
retire() {
    run ann "$1" --listen 127.0.0.1:5001 --link noise --peer "$(jq -r .ready.noise ben.out)"
    check "$2 writes to $1" as ben send "${address[ann]}" hello "${wait[@]}"
    check "$1 retires its key" as ann retire --yes
    check "$2 hears that" until_true reports ".address == \"${address[ann]}\"" ben retired
    check "and proves it" until_true reports '.untold == []' ann retired
}

echo 1 >first
echo 2 >second
for mix in "old new" "new old"; do
    for part in meet send_files serve say_goodbye retire; do $part "${mix% *}" "${mix#* }"; done
    start_over
done
