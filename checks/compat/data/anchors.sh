# shellcheck shell=bash
# Opens data folders with anchors, of owners and of observers.
. "$ROOT/checks/compat/common/folders.sh"

state() { printf "0$1%.0s" {1..32}; }
# sees WHO VERSION: that one reads this version of Ann's anchor, and no evidence against her.
sees() {
    as "$1" --json anchor "$(cat "$work/ann.id")" |
        jq -en "input | debug | .version == $2 and .state == \"$(state "$2")\" and .evidence == null"
}

if [ -n "$save" ]; then
    node ben "$tom" --listen 127.0.0.1:5002
    node cat "$tom" --listen 127.0.0.1:5003 --seed "${peer[ben]}"
    node ann "$tom" --listen 127.0.0.1:5001 --seed "${peer[ben]}"
    as ann id >"$work/ann.id"
    check "Ann has observers" until_true as ann anchor
    for version in 1 2; do check "Ann sets version $version" as ann anchor --set "$(state $version)"; done
    for who in ben cat; do check "$who sees it" until_true sees $who 2; done
    check "they remember each other" until_true test -s "$work/ann/peers" -a -s "$work/ben/peers" -a -s "$work/cat/peers"
    date +%s >"$work/when"
    for who in ann ben cat; do stop $who; done
    pack folders ann.id ann ben cat
    finish
fi

unpack folders
node ben "$tom" --listen 127.0.0.1:5002
node cat "$tom" --listen 127.0.0.1:5003
check "observers still hold the anchor of somebody away" until_true sees ben 2
for who in ben cat; do stop $who KILL; done

# New observers can learn it only from Ann's own folder.
unpack folders
rm -rf "$work"/{ben,cat}
node ben "$tom" --listen 127.0.0.1:5012
node ann "$tom" --listen 127.0.0.1:5001 --seed "${peer[ben]}"
check "its owner still has it" until_true sees ben 2
check "she sets the next" as ann anchor --set "$(state 3)"
check "it has the next version" until_true sees ben 3
for who in ann ben; do stop $who KILL; done
