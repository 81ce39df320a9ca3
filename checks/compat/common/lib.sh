# shellcheck shell=bash
# What all checks share: a place of their own, nodes in it, and the counting. `run` has made the namespaces.
# shellcheck disable=SC2034  # the checks use these variables
set -u

work=${WORK:?start a check with checks/compat/run}
# What the release has written for this check.
data=$COMPAT_HOME/$CHECK/$RELEASE
save=${SAVE:-}
tom=${TOM:?}
# Seconds after which a wait counts as a hang. Speed is not judged here, and the machine may be very busy.
PATIENCE=${TOM_PATIENCE:-120}

PATH=$PATH:/usr/sbin:/sbin
[ "$CHECK" = features/check ] || ip link set lo up || exit 2
# Process ids repeat between checks, and libfaketime's semaphores and temporary files are named after them.
mount -t tmpfs none /dev/shm || exit 2
export TMPDIR=$work/tmp
# `tom` leaves a note in the home folder. Rust's tools still need the real one.
export CARGO_HOME=${CARGO_HOME:-~/.cargo} RUSTUP_HOME=${RUSTUP_HOME:-~/.rustup}
export HOME=$work/user
mkdir "$TMPDIR" "$HOME"
unset "${!XDG_@}" TOM_DATA TOM_NO_STORE TOM_API_FILE TOM_TCP_FALLBACK TOM_PASSPHRASE TOM_UNLOCK_COMMAND TOM_TOPIC_SECRET TOM_MCP_TOKEN
cd "$work" || exit 2

passed=0 failed=0
declare -A pid peer address

# check WHAT COMMAND...: counts whether it succeeds; what it said is shown if it does not.
check() {
    local what=$1
    shift
    if "$@" >"$work/said" 2>&1; then
        passed=$((passed + 1))
        [ -z "${VERBOSE:-}" ] || echo "ok    $what ($SECONDS s)"
    else
        failed=$((failed + 1))
        echo "FAIL  $what"
        uniq "$work/said" | head -c 600 | awk '{ print "      " $0 }'
        return 1
    fi
}

# code N COMMAND...: succeeds if it exits with N.
code() {
    local want=$1 got
    shift
    "$@"
    got=$?
    [ "$got" = "$want" ] || { echo "exit code $got, not $want: $*"; return 1; }
}

# until_true COMMAND...: tries again, ever more seldom, since most tries start processes.
until_true() {
    local end=$((SECONDS + PATIENCE)) pauses=(0.05 0.1 0.2 0.3 0.5 0.5 0.5) tries=0
    until "$@"; do
        [ "$SECONDS" -lt "$end" ] || return 1
        sleep "${pauses[tries]:-1}"
        tries=$((tries + 1))
    done
}

# bounded PROGRAM ARGS...: ends it if it hangs, but later than its own wait would, which says more.
bounded() { timeout --kill-after 10 $((2 * PATIENCE)) "$@"; }

# needs PROGRAM HINT
needs() { type -P "$1" >/dev/null || { echo "$1 is missing: $2"; exit 2; }; }

is() { [ "$1" = "$2" ] || { echo "it is $1, not $2"; return 1; }; }

# as WHO ARGS...: the command with that one's folder.
as() { bounded "$tom" --data "$work/$1" "${@:2}"; }

# reports FILTER WHO ARGS...: the filter holds for a line of that command's JSON.
reports() {
    as "$2" --json "${@:3}" >"$work/report" || return
    jq -en "any(inputs; $1)" "$work/report" || { cat "$work/report"; return 1; }
}

# answers FILTER WHO REQUEST: the filter holds for the answer of that one's local API.
answers() {
    bounded python3 -I -S -c '
import socket, sys
node = socket.socket(socket.AF_UNIX)
node.connect(sys.argv[1])
node.sendall(sys.argv[2].encode() + b"\n")
print(node.makefile().readline())' "$work/$2/control" "$3" | jq -en "input | debug | $1"
}

# saved_file NAME: prints the path for a new file of stored data.
saved_file() {
    mkdir -p "$data"
    echo "$data/$1"
}

# blocks LANGUAGE PAGE NAME: writes that page's blocks of code to the files NAME_1.LANGUAGE, NAME_2.LANGUAGE and so on.
blocks() {
    awk -v language="$1" -v name="$3" '
        /^```$/ { file = "" }
        file { print >file }
        $0 == "```" language { file = name "_" ++count "." language }
        END { exit !count }' "$OLD_SOURCE/$2" || exit 2
}

# hears WHO TEXT [FILTER]: the next message at that one's node is this one, and the filter holds for it.
hears() {
    as "$1" --json listen --count 1 --read >"$work/heard"
    [ -s "$work/heard" ] || { echo "nothing comes"; return 1; }
    jq -en --arg text "$2" "input | .text == \$text and (${3:-true})" "$work/heard" || { head -c 400 "$work/heard"; return 1; }
}

is_gone() { ! kill -0 "$1" 2>/dev/null; }
is_ready_or_gone() { [ -s "$work/$1.out" ] || is_gone "${pid[$1]}"; }

# node WHO BINARY ARGS...: starts a node with the folder $work/WHO; sets peer[WHO], address[WHO] and pid[WHO].
node() {
    local who=$1 tom=$2
    shift 2
    : >"$work/$who.out"
    "$tom" --data "$work/$who" --json node "$@" >>"$work/$who.out" 2>>"$work/$who.err" &
    pid[$who]=$!
    until_true is_ready_or_gone "$who"
    peer[$who]=$(jq -r '.ready.peer // empty' "$work/$who.out")
    address[$who]=${peer[$who]%@*}
    if [ -z "${peer[$who]}" ]; then
        echo "FAIL  the node of $who does not start:"
        cat "$work/$who".{out,err}
        failed=$((failed + 1))
        finish
    fi
}

# stop WHO [SIGNAL]: ends a node and waits for it.
stop() {
    kill "-${2:-TERM}" "${pid[$1]}" 2>/dev/null
    wait "${pid[$1]}" 2>/dev/null
    unset "pid[$1]"
}

finish() {
    echo "$passed passed, $failed failed"
    [ "$failed" = 0 ] && [ "$passed" -gt 0 ]
    exit
}
