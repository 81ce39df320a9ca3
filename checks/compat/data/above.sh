# shellcheck shell=bash
# Opens data folders with a group, an invitation, grants, a port, a block and half a file, and a backup.
. "$ROOT/checks/compat/common/folders.sh"

# A transfer remembers its paths, so the files lie at the same place in every run, in a mount of the check's own.
files=/mnt/files
mkdir "$work/mnt"
mount --bind "$work/mnt" /mnt || exit 2

says() { as "${@:2}" 2>&1 | grep -F -- "$1"; }
fetch() { as ben get "$(cat "$work/ann.id")" --into $files/in; }
has_part() { [ "$(du -sk "$work/mnt/files/in" | cut -f1)" -ge 1000 ]; }
is_whole() { [ -e "$work/mnt/files/in/film" ]; }
moves_from() { is_whole || [ "$(du -sk "$work/mnt/files/in" 2>/dev/null)" != "$1" ]; }
# How long 40 MB take depends on the machine, so only a transfer that stands still fails.
arrives() {
    until is_whole; do
        until_true moves_from "$(du -sk "$work/mnt/files/in" 2>/dev/null)" || return
    done
    cmp "$work/mnt/files/film" "$work/mnt/files/in/film"
}
# Ann offers an echo as a service. Ben holds a grant for it, and so did Cat.
serve() {
    python3 -c '
import socket
server = socket.create_server(("127.0.0.1", 7000))
while True:
    client, _ = server.accept()
    client.sendall(client.recv(100))
    client.close()' &
    pid[echo]=$!
    "$tom" --data "$work/ann" expose 7000 --as echo >/dev/null 2>&1 &
    pid[expose]=$!
}
echoes() { is "$(echo hi | as "$1" connect "$(cat "$work/ann.id")/echo" --grant "$(cat "$work/$1.grant")")" hi; }

if [ -n "$save" ]; then
    mkdir -p "$work/mnt/files/in"
    yes "a line of the film" | head -c 40M >"$work/mnt/files/film"
    node ann "$tom" --listen 127.0.0.1:5001 --name Ann
    node ben "$tom" --listen 127.0.0.1:5002 --seed "${peer[ann]}"
    node cat "$tom" --listen 127.0.0.1:5003 --seed "${peer[ann]}"
    node dan "$tom" --listen 127.0.0.1:5004 --seed "${peer[ann]}"
    for who in ann ben cat dan; do as $who id >"$work/$who.id"; done
    for who in ben cat dan; do as ann name "${who^}" "${address[$who]}" >/dev/null; done
    check "a group" as ann group create club
    for who in ben cat; do check "$who is invited" as ann group invite club "${who^}"; done
    check "Ben accepts" until_true as ben group accept club
    check "Ben is an admin" until_true as ann group admin club Ben
    check "a post" as ann group post club "before the upgrade"
    check "a port" as ann port org.example.chat --allow Ben
    check "a message there" as ben send "${address[ann]}" "on a port" --port org.example.chat
    check "a block" as ann block Dan
    for who in ben cat; do as ann grant "${who^}" echo >"$work/$who.grant" 2>/dev/null; done
    serve
    check "a grant works" until_true echoes cat
    check "it is revoked" as ann revoke "$(cat "$work/cat.grant")"
    echo "correct horse battery staple" >"$work/passphrase"
    check "a backup" as ann backup "$work/ann.backup" --passphrase-file "$work/passphrase"
    check "an offer" as ann send Ben --file $files/film --no-wait
    tc qdisc add dev lo root tbf rate 20mbit burst 100k latency 100ms
    fetch >/dev/null 2>&1 &
    pid[get]=$!
    check "a part has come" until_true has_part
    stop ben KILL
    check "a post that Ben misses" code 3 as ann group post club "while Ben is off" --wait 1
    date +%s >"$work/when"
    for who in expose ann cat dan; do stop $who; done
    check "the file is not whole" test ! -e "$work/mnt/files/in/film"
    pack folders passphrase ann.backup {ben,cat}.grant mnt {ann,ben,cat,dan}{,.id}
    finish
fi

unpack folders NO_FAKE_STAT=1
ann=$(cat "$work/ann.id")
check "the backup opens" as new restore "$work/ann.backup" --passphrase-file "$work/passphrase"
check "with its identity" is "$(as new id)" "$ann"
check "and its names" says "$(cat "$work/ben.id")" new names
port=5001
for who in ann ben cat dan; do node $who "$tom" --listen 127.0.0.1:$((port++)); done
check "the post is still there" says "before the upgrade" ben group read club
check "the missed one comes" until_true says "while Ben is off" ben group read club
check "the invitation can be accepted" until_true as cat group accept club
check "Ben is still an admin" as ben group invite club "$(cat "$work/dan.id")"
check "the group goes on" as ben group post club "after the upgrade" --wait "$PATIENCE"
check "the port has its message" says "on a port" ann listen --port org.example.chat --count 1
check "the block holds" code 3 as dan send "$ann" hello --wait 3
serve
# From 0.5 on, a folder knows that it is a copy.
if [[ $RELEASE != 0.[34] ]]; then
    check "the grant is shut" reports .shut ann grants
    check "until Ann confirms it" as ann grants --confirm
fi
check "the grant works" until_true echoes ben
check "the revoked one does not" code 1 echoes cat
check "the file arrives" arrives
for who in expose echo ann ben cat dan; do stop $who KILL; done
