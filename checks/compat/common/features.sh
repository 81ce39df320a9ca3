# shellcheck shell=bash
# Each of the release's Rust programs passes `cargo check` with only the features that it asks for.
. "$ROOT/checks/compat/common/lib.sh"

# All releases share this folder, so that a crate is checked once for each set of features. Cargo locks it.
export CARGO_TARGET_DIR=$TARGET/compat/features
# Build scripts would otherwise optimise C code that never runs.
export CARGO_PROFILE_DEV_OPT_LEVEL=0
export CARGO_INCREMENTAL=0
export RUSTFLAGS=-Awarnings

# packages FOLDER: the name and the manifest of each member of that workspace.
packages() {
    cargo metadata --no-deps --format-version 1 --manifest-path "$1/Cargo.toml" | jq -r '.packages[] | [.name, .manifest_path] | @tsv'
}

cp -r "$COMPAT/$RELEASE/rust" programs
# Other people's crates have the same versions as in the checkout.
cp "$ROOT/Cargo.lock" programs
# Crates are found by their names, since their place in the checkout is not promised.
while IFS=$'\t' read -r name manifest; do
    sed -i "s|@$name@|${manifest%/*}|" programs/Cargo.toml
done < <(packages "$ROOT")

# One at a time, so that the features that one asks for do not reach the others.
for name in $(packages programs | cut -f 1); do
    check "$name" cargo check --quiet --manifest-path programs/Cargo.toml --package "$name"
done
