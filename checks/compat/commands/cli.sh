# shellcheck shell=bash
# What scripts rely on: exit codes, and the keys of each subcommand's JSON. `--save` writes those to cli-keys.txt.
# shellcheck source=../common/lib.sh
. "$ROOT/checks/compat/common/lib.sh"

promised=$COMPAT_HOME/commands/cli-keys.txt
absent=tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4
wait=(--wait "$PATIENCE")

# Each key of the objects on stdin, as PATH:TYPE.
keys() {
    jq -r 'paths as $path | ($path | map(if type == "number" then "[]" else . end) | join(".")) + ":" + (getpath($path) | type)' |
        sort -u
}

# has_keys NAME COMMAND...: it succeeds, and its JSON has at least the keys that it had. Null stands for any type.
has_keys() {
    "${@:2}" >json || { echo "exit code $?"; cat json; return 1; }
    keys <json >keys.txt
    if [ -n "$save" ]; then
        echo "$1 $(paste -sd ' ' keys.txt)" >>"$promised"
        return
    fi
    [ -s keys.txt ] && sed -n "s/^$1 //p" "$promised" | tr ' ' '\n' | awk -F : '
        NR == FNR { now[$1] = now[$1] " " $2; next }
        { count++ }
        !($1 in now) { print "no key " $1; bad = 1; next }
        $2 != "null" && now[$1] !~ $2 && now[$1] !~ "null" { print $1 " was " $2 " and is" now[$1]; bad = 1 }
        END { exit bad || !count }' keys.txt -
}

# json NAME WHO ARGS...: checks the keys of that subcommand.
json() { check "$1" has_keys "$1" as "$2" --json "${@:3}"; }
field() { jq -r "$1" json; }
# Which frames were dropped is a matter of chance.
status() { as "$1" --json status | jq 'del(.drops[])'; }
# errors_of CODE COMMAND...: it ends with this exit code. Prints all that it wrote.
errors_of() { code "$@" 2>&1; }
given() { "${@:2}" <<<"$1"; }

# behind NAME WHO ARGS...: runs it until `stop NAME`, and writes its JSON to NAME.got.
behind() {
    "$tom" --data "$work/$2" --json "${@:3}" >"$1.got" 2>"$1.err" &
    pid[$1]=$!
}
has_printed() { until_true test -s "$1.got" && has_keys "$1" cat "$1.got"; }

[ -z "$save" ] || : >"$promised"

echo "# people and places"
json id ann id
node ann "$tom" --listen 127.0.0.1:4001 --name Ann --link quic,noise --host localhost:4001
check "node" has_keys node cat ann.out
json invite ann invite
node ben "$tom" --listen 127.0.0.1:4012 --name Ben --join "$(as ann invite --at 127.0.0.1:4001 2>/dev/null)"
node cat "$tom" --listen 127.0.0.1:4013 --closed --advertise none --carrier "exec:$tom --data $work/ann attach"
json name ann name Ben "${address[ben]}"
json names ann names
json config cat config

echo "# messages"
json send ben send Ann hello --require-hybrid "${wait[@]}"
json listen ann listen --read --count 1
check "Ann knows Ben's key" until_true reports '.protection == "hybrid"' ann peers
json peers ann peers
json verify ben verify Ann
json trace cat trace "${address[ben]}" "${wait[@]}"
json traced ben listen --count 1
check "status" has_keys status status ann
check "status with a carrier" has_keys status-carrier status cat
json stress ben stress Ann --pings 2 --interval 10 --burst 5 --size 10 "${wait[@]}"
json no-wait ben send $absent later --require-hybrid --no-wait
id=$(field .id)
check "it waits for a key" until_true reports .awaits_key ben outbox
json outbox ben outbox
json recall ben recall "$id"
json unpin ben unpin $absent
check "Ben has observers" until_true as ben anchor
json anchor-set ben anchor --set "$(printf 'ab%.0s' {1..32})"
json anchor ann anchor Ben

echo "# exit codes"
check "it cannot be done: 1" has_keys error errors_of 1 as nobody --json status
check "wrong input: 2" code 2 as ann send no-such-name hello
check "not proven: 3" code 3 as ben send $absent later --wait 1

echo "# ports and blocks"
json port ann port org.example.chat --allow Ben
json ports ann port
json port-close ann port org.example.chat --close
json block ann block $absent
json blocks ann block
json unblock ann unblock $absent

echo "# files"
echo "a note" >note
json send-file ann send Ben --file note --no-wait
check "the offer comes" until_true reports '.name == "note"' ben get
json offers ben get
json get ben get "$(field .id)" --into in
check "it is whole" cmp note in/note

echo "# groups"
json group-create ann group create club
json group-invite ann group invite club Ben
check "Ben is invited" until_true reports '.name == "club"' ben group list
json group-list ben group list
json group-accept ben group accept club "${wait[@]}"
json group-members ann group members club
json group-post ann group post club hello "${wait[@]}"
json group-proofs ann group proofs club "$(field .id)" "${wait[@]}"
json group-post-file ann group post club --file note "${wait[@]}"
post=$(field .id)
json group-read ben group read club
json group-get ben group get club "$post" --into posted
json group-admin ann group admin club Ben
json group-leave ben group leave club

echo "# topics"
behind sub ann sub news
# Nothing proves a publication, and one is lost until the subscribers have found each other.
is_published() { as ben --json pub news rain >pub.got && test -s sub.got; }
check "pub reaches sub" until_true is_published
for name in pub sub; do check "$name" has_printed $name; done
stop sub

echo "# services and grants"
behind expose ann expose --as echo --list -- cat
check "expose" has_printed expose
json grant ann grant Ben echo --for 2h
grant=$(field .grant)
json grants ann grants
check "connect" is "$(given hi as ben connect Ann/echo --grant "$grant")" hi
json revoke ann revoke "$grant"
check "refused: 1" has_keys refused errors_of 1 given hi as ben --json connect Ann/echo --grant "$grant"
stop expose
behind bot ann bot --allow Ben
check "a message to the bot" as ben send Ann hi "${wait[@]}"
check "it answers" hears ben hi
check "and says so" until_true grep -q outcome bot.got
check "bot" has_printed bot
stop bot

echo "# keys and folders"
export TOM_PASSPHRASE="correct horse battery staple"
json provision ann provision page.bin --gateway $absent --udp 127.0.0.1:4001
json backup ben backup ben.backup
json retire-print ben retire --print
json stop ben stop
json retire ann retire "$(as ben retire --print 2>/dev/null)" --yes
json retired ann retired
json restore moved restore ben.backup
json lock moved lock

echo "# the simulator"
# The reasons and situations that come up change with the protocol.
simulate() { bounded "$TOM_SIM" run engines.toml --json | jq 'del(.lost[], .situations[], .spent[])'; }
cat >engines.toml <<END
scenario = { schema = 3, name = "engines", duration = "30s" }
topology = { nodes = 2 }
event = [{ at = "1s", kind = "join", node = 1, inviter = 0 }, { at = "10s", kind = "send", from = 1, to = 0 }]
assert = [{ metric = "messages.delivered", value = 1 }]
END
check "tom-sim run" has_keys sim-run simulate
