# shellcheck shell=bash
# The release's examples in Rust pass `cargo check` with only the features that each asks for.
# shellcheck source=../common/lib.sh
. "$ROOT/checks/compat/common/lib.sh"

export CARGO_TARGET_DIR=$TARGET/compat/features
# Build scripts would otherwise optimise C code that never runs.
export CARGO_PROFILE_DEV_OPT_LEVEL=0
export CARGO_PROFILE_DEV_DEBUG=false
export CARGO_INCREMENTAL=0
export RUSTFLAGS=-Awarnings

# compiles EXAMPLE DEPENDENCY...: as a package of its own.
compiles() {
    # Other people's crates have the same versions as in the checkout.
    cp "$ROOT/Cargo.lock" .
    printf '%s\n' '[workspace]' '[package]' 'name = "program"' 'edition = "2024"' \
        '[[bin]]' 'name = "program"' "path = '$OLD_SOURCE/$1'" '[dependencies]' "${@:2}" >Cargo.toml
    cargo check --quiet
}

check "hello" compiles examples/hello/src/main.rs \
    "tom = { path = '$ROOT/drivers/node', default-features = false }" \
    "tokio = { version = '1', features = ['rt-multi-thread', 'macros'] }"
check "custom_io" compiles tom-core/examples/custom_io.rs \
    "tom-core = { path = '$ROOT/tom-core', features = ['alloc'] }" \
    "tom-framing = { path = '$ROOT/drivers/framing' }"
check "sleeper" compiles drivers/device/examples/sleeper.rs \
    "tom-core = { path = '$ROOT/tom-core', default-features = false }" \
    "tom-device = { path = '$ROOT/drivers/device', features = ['radio'] }" \
    "tom-host = { path = '$ROOT/drivers/host' }" \
    "tom-radio = { path = '$ROOT/drivers/radio', features = ['rnode'] }" \
    "tokio = { version = '1', features = ['macros', 'rt'] }"
