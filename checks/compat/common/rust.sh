# shellcheck shell=bash
# What the checks share that link Rust programs with the libraries that the tests use.
# shellcheck source=../common/lib.sh
. "$ROOT/checks/compat/common/lib.sh"

# The flags with which a program sees ToM's crates, and those that the examples use besides.
rust_flags=(--edition 2024 -C strip=debuginfo)
while read -r crate rlib; do
    rust_flags+=(--extern "$crate=$rlib" -L "dependency=${rlib%/*}")
done < <(jq -r 'select(.reason == "compiler-artifact" and (.target.name | test("^(tom(_.*)?|tokio|async_io)$")))
    | "\(.target.name) \(.filenames[] | select(endswith(".rlib")))"' "$TOM_ARTIFACTS")

# compile PROGRAM SOURCE [FLAG...]
compile() { rustc "${rust_flags[@]}" --cap-lints allow -o "$@"; }
