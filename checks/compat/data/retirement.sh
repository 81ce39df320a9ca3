# shellcheck shell=bash
# Opens folders with the retirement of Ann's key.
#   Dan, her new identity, has retired it from her backup. Ben has heard that, and Cat was away.
# shellcheck source=../common/folders.sh
. "$ROOT/checks/compat/common/folders.sh"

export TOM_PASSPHRASE="correct horse battery staple"
has_heard() { reports ".address == \"$(cat ann.id)\"" "$1" retired; }
untold_are() { reports ".untold == $1" dan retired; }
is_refused() { as "$1" --json send "$(cat ann.id)" hello --no-wait 2>&1 | jq -en 'any(inputs; .code == "retired")'; }

if [ -n "$save" ]; then
    node ben "$tom" --listen 127.0.0.1:5002
    node ann "$tom" --listen 127.0.0.1:5001 --seed "${peer[ben]}"
    node cat "$tom" --listen 127.0.0.1:5003 --seed "${peer[ben]}"
    for who in ann cat; do as $who id >$who.id; done
    for who in ben cat; do
        check "Ann writes to $who" as ann send "${address[$who]}" hello --wait "$PATIENCE"
        check "$who names her" as $who name Ann "${address[ann]}"
    done
    check "a backup" as ann backup "$work/ann.backup"
    as ann retire --print >paper 2>/dev/null
    for who in ann cat; do stop $who; done
    node dan "$tom" --listen 127.0.0.1:5004 --seed "${peer[ben]}"
    check "Dan retires her key" as dan retire --backup "$work/ann.backup" --yes
    check "only Cat has yet to hear" until_true untold_are "[\"${address[cat]}\"]"
    date +%s >when
    for who in dan ben; do stop $who; done
    pack folders paper ann.id cat.id ben cat dan
    finish
fi

unpack folders
echo "# each alone, so that it knows only what it has stored"
node ben "$tom" --listen 127.0.0.1:5002
check "Ben has heard" has_heard ben
check "and sends nothing to the key" is_refused ben
stop ben
node eve "$tom" --listen 127.0.0.1:5005
check "the text on paper is taken" as eve retire "$(cat paper)" --yes
check "as Ann's" has_heard eve
stop eve
node dan "$tom" --listen 127.0.0.1:5004
check "Dan knows who has yet to hear" untold_are "[\"$(cat cat.id)\"]"

echo "# together"
node cat "$tom" --listen 127.0.0.1:5003 --peer "${peer[dan]}"
check "he tells Cat" until_true has_heard cat
check "who proves it" until_true untold_are '[]'
check "and sends nothing to the key" is_refused cat
