# shellcheck shell=bash
# What the sessions share in which nodes of the previous release meet today's.
. "$ROOT/checks/compat/common/lib.sh"

needs "$OLD_TOM" "set OLD_TOM to the command of release $RELEASE"
declare -A binary=([old]=$OLD_TOM [new]=$TOM) runs

# run WHO old|new ARGS...: that one's node, from here on in that release.
run() {
    runs[$1]=${binary[$2]}
    node "$1" "${binary[$2]}" "${@:3}"
}

as() { bounded "${runs[$1]}" --data "$work/$1" "${@:2}"; }

# Ends all nodes, and removes their folders.
start_over() {
    local who
    for who in "${!pid[@]}"; do stop "$who" KILL; done
    for who in "${!runs[@]}"; do rm -rf "${work:?}/$who"; done
}

# each_mix FUNCTION: calls it with the releases of three parts, in each mix that has both.
each_mix() {
    local mix parts
    for mix in {old,new}\ {old,new}\ {old,new}; do
        [[ $mix == *old* && $mix == *new* ]] || continue
        read -ra parts <<<"$mix"
        "$1" "${parts[@]}"
        start_over
    done
}
