# shellcheck shell=bash
# Today's interfaces have all that those of the previous release had, but for what breaks.txt lists.
# Most are listed for both, a promise a line. $OLD_SOURCE has the release's files.
# shellcheck source=../common/lib.sh
. "$ROOT/checks/compat/common/lib.sh"
# shellcheck source=../common/sensor.sh
. "$ROOT/checks/compat/common/sensor.sh"
here=$COMPAT_HOME/interfaces

# is_kept OLD NEW: each line of the first is in the second, or is a listed break.
is_kept() {
    local gone
    gone=$(comm -23 <(sort -u "$1") <(sort -u "$2" "$here/breaks.txt"))
    [ -z "$gone" ] || { echo "these are gone:"$'\n'"$gone"; return 1; }
    [ -s "$1" ]
}

# still_has LISTER OLD NEW: all that it prints for the old one, it prints for the new one.
still_has() { "$1" "$2" >old.txt && "$1" "$3" >new.txt && is_kept old.txt new.txt; }

# help_of PROGRAM [SUBCOMMAND...]: the subcommands, flags, values and variables, down to the last subcommand.
help_of() {
    local listed sub
    listed=$("$@" --help | awk -f "$here/help.awk") || return
    awk -v words="${*:2}" '{ print words ": " $0 }' <<<"$listed"
    while read -r sub; do
        help_of "$@" "$sub" || return
    done < <(awk '$1 == "subcommand" && $2 != "help" { print $2 }' <<<"$listed")
}

hello='{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-06-18","capabilities":{},"clientInfo":{"name":"compat","version":"0"}}}'

# Prints the MCP server's answer to tools/list. Its stdin stays open until then.
list_tools() (
    coproc server { as ann mcp --files "$work/shared"; }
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
    list_tools | jq -er '.result.tools[] | .name as $tool | $tool,
        ("inputSchema", "outputSchema") as $side | .[$side].properties // {} | keys[] | "\($tool) \($side) \(.)"'
}

metrics() { curl -sf http://127.0.0.1:4000/metrics | sed -nE 's/^# TYPE //p'; }

# served_by TOM: the metrics of its node, and its MCP tools with their fields.
served_by() (
    tom=$1
    rm -rf ann
    mkdir -p shared
    node ann "$tom" --listen 127.0.0.1:4001 --metrics 127.0.0.1:4000
    trap 'stop ann' EXIT
    metrics | grep . && tool_fields
)

schema_of() { python3 -I -B "$here/schema.py" "$1/drivers/node/api/schema.json"; }

crates_of() {
    cargo metadata --offline --no-deps --format-version 1 --manifest-path "$1/Cargo.toml" |
        jq -r '.workspace_root as $root | .packages[] | select(.publish != [])
            | "\(.name) at \(.manifest_path | ltrimstr($root))", "\(.name) has the feature \(.features | keys[])"'
}

# header_of FILE: its numbers, the fields of its structs with their places, and its functions with their types.
header_of() {
    cc -fsyntax-only -aux-info functions.txt -x c "$1" || return
    sed -nE 's|^/\* .* \*/ extern (.*\btom_\w+ \(.*)|\1|p' functions.txt | sed 's/struct //g'
    cc -E -P -dD -x c "$1" | awk -f "$here/header.awk"
}

# Firmware has set aside the memory that its header named, so the library may only need less.
needs_no_more_memory() {
    awk '$1 != "#define" || $2 !~ /._MEMORY$/ { next }
         NR == FNR { now[$2] = $3; next }
         !($2 in now) || now[$2] > $3 { print $2 " was " $3; bad = 1 }
         END { exit bad || NR == FNR }' "$2" "$1"
}

# exports HEADER LIBRARY: the library defines each function of the header, but the one that firmware has to supply.
exports() {
    header_of "$1" | grep -oP '\btom_\w+(?= \()' | grep -vx tom_device_panic >old.txt
    nm --defined-only --extern-only --format just-symbols "$2" 2>/dev/null >new.txt
    is_kept old.txt new.txt
}

# keeps_python FOLDER
keeps_python() {
    "${GRIFFE_PYTHON:-python3}" -I -B "$here/python.py" "$OLD_SOURCE/$1" "$ROOT/$1" >found.txt || return
    ! grep -vxFf "$here/breaks.txt" found.txt
}

# Those that name a data set are left out, since no release has the data.
loads_scenarios() {
    grep -rLE --include '*.toml' '\.(gz|csv|txt)"' "$OLD_SOURCE/drivers/sim/scenarios" >scenarios.txt
    [ -s scenarios.txt ] || return
    xargs -I {} "$TOM_SIM" explain {} --seed 3 <scenarios.txt >/dev/null 2>errors.txt || { grep -v warning: errors.txt; return 1; }
}

# No binary of an old simulator is kept, so its help is.
[ -z "$save" ] || help_of "$TOM_SIM" | sort -u >"$here/sim-help.txt"

set -o pipefail
check "the help of tom" still_has help_of "$OLD_TOM" "$TOM"
check "the help of tom-sim" is_kept "$here/sim-help.txt" <(help_of "$TOM_SIM")
check "the simulator's scenarios" loads_scenarios
check "metrics and MCP tools" still_has served_by "$OLD_TOM" "$TOM"
check "the schema of the local API" still_has schema_of "$OLD_SOURCE" "$ROOT"
check "the crates and their features" still_has crates_of "$OLD_SOURCE" "$ROOT"

header=bindings/c/include/tom.h
check "tom.h" still_has header_of "$OLD_SOURCE/$header" "$ROOT/$header"
check "the symbols of libtom" exports "$OLD_SOURCE/$header" "$LIBTOM/lib/libtom.so"
header=bindings/firmware/include/tom_device.h
check "tom_device.h" still_has header_of "$OLD_SOURCE/$header" "$include/tom_device.h"
check "its sizes of memory" needs_no_more_memory "$OLD_SOURCE/$header" "$include/tom_device.h"
check "the firmware's symbols" exports "$OLD_SOURCE/$header" "$(library '.filenames[] | select(endswith(".rlib"))')"

for package in bindings/python/python/tom_protocol drivers/sim/python/python/tom_sim; do
    check "the names in ${package##*/}" keeps_python $package
done
check "the names in the npm packages" bounded node "$here/javascript.mjs" "$OLD_SOURCE/bindings/js" "$TOM_CHECKOUT/bindings/js"
