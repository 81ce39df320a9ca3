# shellcheck shell=bash
# Today's interfaces have all that those of the previous release had, which in turn had all of the earlier ones.
# Most are listed for both, a promise a line. $OLD_SOURCE has the release's files.
# shellcheck source=../common/cli.sh
. "$ROOT/checks/compat/common/cli.sh"
# shellcheck source=../common/sensor.sh
. "$ROOT/checks/compat/common/sensor.sh"
here=$COMPAT_HOME/interfaces

# still_has LISTER OLD NEW: all that it prints for the old one, it prints for the new one.
still_has() { "$1" "$2" >old.txt && "$1" "$3" >new.txt && nothing_gone old.txt new.txt; }

# help_of PROGRAM [SUBCOMMAND...]: the subcommands, flags, values and variables, down to the last subcommand.
help_of() {
    local listed sub
    listed=$("$@" --help | awk -f "$here/help.awk") || return
    awk -v words="${*:2}" '{ print words ": " $0 }' <<<"$listed"
    while read -r sub; do
        help_of "$@" "$sub" || return
    done < <(awk '$1 == "subcommand" && $2 != "help" { print $2 }' <<<"$listed")
}

# served_by TOM: the metrics of its node, and its MCP tools with their fields.
served_by() (
    tom=$1
    rm -rf ann
    mkdir -p shared
    run ann --listen 127.0.0.1:4001 --metrics 127.0.0.1:4000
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
    nothing_gone old.txt new.txt
}

# Those that name a data set are left out, since no release has the data.
loads_scenarios() {
    grep -rLE --include '*.toml' '\.(gz|csv|txt)"' "$OLD_SOURCE/drivers/sim/scenarios" >scenarios.txt
    [ -s scenarios.txt ] || return
    xargs -I {} "$sim" explain {} --seed 3 <scenarios.txt >/dev/null 2>errors.txt || { grep -v warning: errors.txt; return 1; }
}

# No binary of an old simulator is kept, so its help is.
[ -z "$save" ] || help_of "$sim" | sort -u >"$here/sim-help.txt"

set -o pipefail
check "the help of tom" still_has help_of "$OLD_TOM" "$TOM"
check "the help of tom-sim" nothing_gone "$here/sim-help.txt" <(help_of "$sim")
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
    check "the names in ${package##*/}" "${GRIFFE_PYTHON:-python3}" -I -B "$here/python.py" "$OLD_SOURCE/$package" "$ROOT/$package"
done
check "the names in the npm packages" bounded node "$here/javascript.mjs" "$OLD_SOURCE/bindings/js" "$TOM_CHECKOUT/bindings/js"
