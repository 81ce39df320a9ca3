# shellcheck shell=bash
# Opens data folders that were closed, and others that were killed, and goes on with them.
. "$ROOT/checks/compat/common/folders.sh"

of() { as "$1" --json status | jq "$2"; }
none_waits() { [ -z "$(as ann --json outbox)" ]; }
kept() { [ "$(as ann --json outbox | jq .holders)" -ge 1 ]; }
knows() { grep -q "${address[ben]}@127.0.0.1:5002" "$work/ann/peers"; }

# Ann writes with three others: one who is away for a while, one who has just left, and one who stays.
write() {
    local how=$1 signal=$2 who
    node ben "$tom" --listen 127.0.0.1:5002 --name Ben
    mkdir -m 700 "$work/ann"
    echo "${peer[ben]}  # a friend" >"$work/ann/seeds"
    node ann "$tom" --listen 127.0.0.1:5001 --name Ann
    node cat "$tom" --listen 127.0.0.1:5003 --seed "${peer[ben]}"
    node dan "$tom" --listen 127.0.0.1:5004 --seed "${peer[ben]}"
    as ann name Ben "${address[ben]}"
    as ann name Zoë "${address[cat]}"
    for who in ben cat dan; do
        as "$who" name Ann "${address[ann]}"
        check "$how: Ann writes to $who" as ann send "${address[$who]}" hello
        check "$how: $who answers" as "$who" send Ann hello
        check "$how: Ann writes again, in their session" as ann send "${address[$who]}" "and again"
        check "$how: $who reads" as "$who" listen --count 2
        check "$how: Ann reads" as ann listen --count 1
    done
    check "$how: Ann does not read" as ben send Ann "not read yet"
    check "$how: Ann remembers where Ben is" until_true knows

    # Ben goes: what Ann writes to him stays in her outbox, and others keep it too.
    stop ben "$signal"
    check "$how: Ann writes to Ben" as ann send Ben "not delivered yet" --no-wait
    check "$how: others keep it" until_true kept
    # Cat goes, and right after a word to her so does Ann.
    stop cat "$signal"
    check "$how: Ann writes to Cat" as ann send Zoë "just now" --no-wait
    date +%s >"$work/when"
    stop ann "$signal"
    stop dan "$signal"

    for who in ann ben cat dan; do as "$who" id >"$work/$who.id"; done
    rm "$work/ann/seeds"
    pack "$how" {ann,ben,cat,dan}{,.id}
    rm -rf "$work"/{ann,ben,cat,dan}
}

if [ -n "$save" ]; then
    write closed TERM
    write killed KILL
    finish
fi

for archive in closed killed; do
    echo "# $archive"
    unpack "$archive"
    for who in ann ben cat dan; do check "$who is who they were" is "$(as $who id)" "$(cat "$work/$who.id")"; done
    ben=$(cat "$work/ben.id") cat=$(cat "$work/cat.id")
    check "names" is "$(as ann names | tr '\n' ' ')" "Ben $ben Zoë $cat "
    check "the outbox without a node" is "$(as ann --json outbox | jq -r .to | tr '\n' ' ')" "$ben $cat "

    # Nobody is told where the others are: they remember.
    node dan "$tom" --listen 127.0.0.1:5004
    node ann "$tom" --listen 127.0.0.1:5001
    # These folders are copies, so a node may begin a new session instead of using a stored one.
    check "a conversation goes on" as ann send "$(cat "$work/dan.id")" "still there?" --wait "$PATIENCE"
    check "it goes on at the other end" hears dan "still there?"
    node cat "$tom" --listen 127.0.0.1:5003
    check "what was written last arrives" hears cat "just now"
    node ben "$tom" --listen 127.0.0.1:5002
    check "what Ben missed arrives" hears ben "not delivered yet"
    check "Ann has both proofs" until_true none_waits
    check "what was not read is still there" hears ann "not read yet"
    check "nothing is broken" is "$(of ann .counters.bugs) $(of ben .counters.bugs) $(of cat .counters.bugs)" "0 0 0"
    for who in ann ben cat dan; do stop $who KILL; done

    # Ann does not come back: the others have kept her message for Ben.
    unpack "$archive"
    node cat "$tom" --listen 127.0.0.1:5003
    check "others still keep it" is "$(of cat '.network.kept > 0')" true
    node dan "$tom" --listen 127.0.0.1:5004
    node ben "$tom" --listen 127.0.0.1:5002
    check "and hand it over" hears ben "not delivered yet"
    for who in ben cat dan; do stop $who KILL; done
done
