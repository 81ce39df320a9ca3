# shellcheck shell=bash
# What the command-line sessions share. It loads the release's scenarios, and --save writes the keys in json/.
. "$ROOT/checks/compat/common/lib.sh"

sim=$TOM_SIM
needs "$sim" "set TOM_SIM"

# used SUBCOMMAND WORDS...: notes the flags among them, under the name of the help text that has them.
used() {
    local name=$1 word
    [ ! -e "$base/help/tom-$1-${2:-}.txt" ] || name=$1-$2
    for word in "$@"; do
        case $word in
            --) break ;;
            --*) echo "$name $word" >>"$work/used" ;;
        esac
    done
}

# as WHO [--json] SUBCOMMAND ARGS...: the command with that one's files.
as() {
    if [ "$2" = --json ]; then used "${@:3}"; else used "${@:2}"; fi
    bounded "$tom" --data "$work/$1" "${@:2}"
}

run() {
    used node "${@:2}"
    node "$1" "$tom" "${@:2}"
}

# Each key of the objects on stdin, as a path, with the type of its value.
keys() {
    jq -r '[paths as $p | ($p | map(if type == "number" then "[]" else . end) | join(".")) + " " + (getpath($p) | type)]
           | unique[]' | sort -u
}

# has_keys NAME COMMAND...: its JSON has at least the keys that it had; null stands for any type.
has_keys() {
    local name=$1
    shift
    "$@" >"$work/json" || { echo "exit code $?"; cat "$work/json"; return 1; }
    keys <"$work/json" >"$work/keys"
    if [ -n "$save" ]; then
        install -Dm644 "$work/keys" "$COMPAT_HOME/$RELEASE/cli/json/$name.txt"
        return
    fi
    [ -s "$work/keys" ] && awk -v name="$name" '
        NR == FNR { now[$1] = now[$1] " " $2; next }
        !($1 in now) { print name ": no key " $1; bad = 1; next }
        $2 != "null" && now[$1] !~ $2 && now[$1] !~ "null" { print name ": " $1 " was " $2 " and is" now[$1]; bad = 1 }
        END { exit bad }' "$work/keys" "$base/json/$name.txt"
}

# holds FILTER: it holds for the JSON of the last `has_keys`.
holds() { jq -en "input | $1" "$work/json" || { cat "$work/json"; return 1; }; }
shows() { as "$1" --json status | jq -en "input | $2"; }

# With these and `used`, the sessions of 0.1 and 0.2 check that they have used each flag.
promises() { awk -f "$COMPAT_HOME/interfaces/help.awk" "$1"; }
subcommands() { promises "$1" | awk '$1 == "subcommand" && $2 != "help" { print $2 }'; }
flags_of() { [ ! -e "$1" ] || promises "$1" | sed -nE "s/^flag (--[a-z0-9-]+).*/$2 \1/p" | sort -u; }

# says TEXT COMMAND...: it succeeds, and its output has this text.
says() {
    if "${@:2}" >"$work/out" 2>&1 && grep -qF -- "$1" "$work/out"; then return; fi
    cat "$work/out"
    return 1
}

# behind NAME WHO SUBCOMMAND ARGS...: runs it with --json until `stop NAME`, and writes to $work/NAME.got.
behind() {
    used "${@:3}"
    : >"$work/$1.got"
    "$tom" --data "$work/$2" --json "${@:3}" >>"$work/$1.got" 2>"$work/$1.err" &
    pid[$1]=$!
}

# prints NAME [TEXT]: waits until what runs behind has printed a line, with this text.
prints() { until_true grep -qF -- "${2:-}" "$work/$1.got" || { cat "$work/$1.got" "$work/$1.err"; return 1; }; }

# ends NAME CODE: waits until what runs behind has ended by itself, with this exit code.
ends() {
    local process=${pid[$1]}
    until_true is_gone "$process" || return
    unset "pid[$1]"
    code "$2" wait "$process"
}

# keeps FILE COMMAND...: it prints at least the lines that it did.
keeps() {
    "${@:2}" >"$work/lines" || return
    nothing_gone "$base/$1" "$work/lines"
}

# given TEXT COMMAND...: with this line on stdin.
given() { "${@:2}" <<<"$1"; }
field() { jq -r "$1" "$work/json"; }

hello='{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-06-18","capabilities":{},"clientInfo":{"name":"compat","version":"0"}}}'
# lists_tools COMMAND...: prints a server's answer to tools/list. Its stdin stays open until then.
lists_tools() (
    coproc server { "$@"; }
    exec 3<&"${server[0]}" 4>&"${server[1]}"
    echo "$hello" >&4
    read -r -t "$PATIENCE" _ <&3 || exit
    echo '{"jsonrpc":"2.0","method":"notifications/initialized"}' >&4
    echo '{"jsonrpc":"2.0","id":2,"method":"tools/list"}' >&4
    read -r -t "$PATIENCE" answer <&3 || exit
    eval "exec ${server[1]}>&- 4>&-"
    echo "$answer"
    wait
)
tool_fields() {
    lists_tools as ann mcp --files "$work/shared" | jq -er '.result.tools[] | .name as $tool | $tool,
        ("inputSchema", "outputSchema") as $side | .[$side].properties // {} | keys[] | "\($tool) \($side) \(.)"'
}

metrics() { curl -sf http://127.0.0.1:4000/metrics | sed -nE 's/^# TYPE //p'; }

for file in "$base"/scenarios/*.toml; do
    [ ! -e "$file" ] || check "tom-sim explain $(basename "$file")" "$sim" explain "$file" --seed 3
done
