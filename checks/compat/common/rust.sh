# shellcheck shell=bash
# Compiles the release's Rust programs against the libraries that the tests use, and runs them.
# Those have the features of the whole workspace. features.sh checks that each program's own are enough.
. "$ROOT/checks/compat/common/lib.sh"

rlibs=$(jq -r 'select(.reason == "compiler-artifact") | .filenames[] | select(endswith(".rlib"))' "$TOM_ARTIFACTS")
deps=$(dirname "$(grep -m 1 /deps/ <<<"$rlibs")")

dependencies() { sed -nE '/^\[dependencies\]/,/^\[/ s/^([a-z0-9_-]+)[ .].*/\1/p' "$1/Cargo.toml" | tr - _; }

# compile FOLDER: makes $work/uses, which sees only the crates that its manifest names.
compile() {
    local crate found externs=()
    for crate in $(dependencies "$1"); do
        mapfile -t found < <(grep -E "/lib$crate(-[0-9a-f]+)?\.rlib\$" <<<"$rlibs")
        [ ${#found[@]} = 1 ] || { echo "the workspace has ${#found[@]} builds of $crate, not one"; return 1; }
        externs+=(--extern "$crate=${found[0]}")
    done
    rustc --edition 2024 --allow warnings -C strip=debuginfo -L "dependency=$deps" "${externs[@]}" "$1/src/main.rs" -o "$work/uses"
}

run_case() { bounded "$work/uses" "$1" "$work"; }

# A release has one program with cases, or a workspace of several programs.
if [ -e "$base/cases" ]; then
    check "it compiles" compile "$base" || finish
    each_case run_case
else
    for manifest in "$base"/*/Cargo.toml; do
        folder=${manifest%/*}
        check "${folder##*/} compiles" compile "$folder" || continue
        check "${folder##*/} runs" bounded "$work/uses"
    done
fi
