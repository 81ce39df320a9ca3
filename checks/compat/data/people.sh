# shellcheck shell=bash
# Opens a locked folder with an address book and a revocation under way, and its backup.
#   Cat offers a service. Ann has passed her grant for it on to Ben, and has revoked that while Cat was away.
. "$ROOT/checks/compat/common/folders.sh"

export TOM_PASSPHRASE="correct horse battery staple"
stranger=tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd

if [ -n "$save" ]; then
    for who in ann ben cat; do as $who id >"$who.id"; done
    check "Ann locks her folder" as ann lock
    node cat "$tom" --listen 127.0.0.1:5003
    node ann "$tom" --listen 127.0.0.1:5001 --seed "${peer[cat]}"
    for name in Ben Benny Gone; do
        check "she names Ben $name" answers .names ann "{\"do\":\"set_name\",\"name\":\"$name\",\"address\":\"$(cat ben.id)\"}"
    done
    check "she removes a name" answers .names ann '{"do":"remove_name","name":"Gone"}'
    check "she verifies somebody without one" answers .verified ann "{\"do\":\"set_verified\",\"address\":\"$stranger\",\"verified\":true}"
    hers=$(as cat grant "${address[ann]}" echo --depth 1 2>/dev/null)
    as ann grant Ben echo --from "$hers" >ben.grant 2>/dev/null
    stop cat
    check "she revokes Ben's grant" as ann revoke "$(cat ben.grant)"
    check "Cat does not know" reports ".revoking_at == [\"${address[cat]}\"]" ann grants
    check "a backup" as ann backup "$work/ann.backup"
    date +%s >when
    stop ann
    pack folders ann.backup ben.grant {ann,ben,cat}{,.id}
    finish
fi

unpack folders
ben=$(cat ben.id)
cat=$(cat cat.id)

has_decisions() {
    check "$1: both names, and not the removed one" \
        answers "any(.address == \"$ben\" and .names == [\"Ben\", \"Benny\"] and (.verified | not))" "$1" '{"do":"people"}'
    check "$1: who is verified" answers "map(select(.verified).address) == [\"$stranger\"]" "$1" '{"do":"people"}'
    check "$1: who has yet to learn of the revocation" reports ".revoking_at == [\"$cat\"]" "$1" grants
}
ben_connects() { as ben --json connect "$cat/echo" --grant "$(cat ben.grant)" <<<hi; }
is_echoed() { is "$(ben_connects)" hi; }
is_revoked() { ben_connects 2>&1 | jq -en 'any(inputs; .code == "grant_revoked")'; }
all_know() { answers '. == []' ann '{"do":"grants","revoking":true}'; }

echo "# alone, so that they know only what they have stored"
check "the backup opens" as restored restore "$work/ann.backup"
for who in restored ann; do
    node $who "$tom" --listen 127.0.0.1:5001
    has_decisions $who
    stop $who
done

echo "# the lock"
echo "Eve $stranger" >>ann/names
check "a name that is added in the clear is refused" code 1 as ann names
check "until it is imported" as ann lock --import
check "then it counts" reports '.name == "Eve"' ann names
check "and is encrypted" code 1 grep Eve ann/names

echo "# together"
node cat "$tom" --listen 127.0.0.1:5003
node ben "$tom" --listen 127.0.0.1:5002 --seed "${peer[cat]}"
check "Cat confirms the grants of her copied folder" as cat grants --confirm "$cat"
"$tom" --data cat expose --as echo -- cat >/dev/null 2>&1 &
pid[expose]=$!
check "Ben's grant still works there" until_true is_echoed
node ann "$tom" --listen 127.0.0.1:5001 --seed "${peer[cat]}"
check "the revocation gets its proof" until_true all_know
check "and the grant is refused" is_revoked
