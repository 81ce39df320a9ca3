# shellcheck shell=bash
# The manifest that `cargo add --path` wrote for the release's libraries still resolves. Nothing is compiled.
. "$ROOT/checks/compat/common/lib.sh"

# `cargo metadata` would also need the sources of crates for other systems.
resolves() { cargo update --quiet --offline --workspace --manifest-path program/Cargo.toml; }

# Cargo only warns of a dependency that has no library.
are_libraries() {
    cargo metadata --offline --no-deps --format-version 1 --manifest-path program/Cargo.toml >program.json || return
    cargo metadata --offline --no-deps --format-version 1 --manifest-path checkout/Cargo.toml >checkout.json || return
    jq -en 'input as $program | input as $checkout
        | [$program.packages[].dependencies[].name] - [$checkout.packages[] | select(any(.targets[].kind[]; . == "lib")).name]
        | debug | . == []' program.json checkout.json
}

cp -r "$base" program
# The manifest stays as it was written: its paths begin with ../checkout.
ln -s "$ROOT" checkout
# Other people's crates have the same versions as in the checkout.
cp "$ROOT/Cargo.lock" program
check "the versions, paths and features resolve" resolves
check "each crate still has a library" are_libraries
