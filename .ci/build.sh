# Sourced by the gate and the packaging scripts: which compiler, where it builds, and the releases.

TARGET=$(realpath -m "${CARGO_TARGET_DIR:-target}")
# Checks that run beside other builds use this folder, where they do not lock those out.
CHECK=$TARGET/check
# The commits of releases 0.1 to 0.6.
RELEASES=(98f6eca 4d8f416b 10b29516 a5567549 b11cd38d 904abe6a)
FIRST_RELEASE=${RELEASES[0]}
PREVIOUS_RELEASE=${RELEASES[-1]}
# Lints, sizes and instruction counts depend on the compiler. A rust-toolchain.toml would make every user download this one.
RUST=${TOM_RUST:-1.95.0}
# With a fixed seed only a change can fail a step. `.ci/run release` draws a new one.
SEED=${TOM_SEED:-1}

fail() { echo "error: $1" >&2; exit 1; }

use_pinned_compiler() {
  if [[ $(rustc --version) == "rustc $RUST "* ]]; then return; fi
  command -v rustup >/dev/null || fail "this needs rustup, or Rust $RUST. To try another version, set TOM_RUST to it"
  rustup --quiet toolchain install --no-self-update --profile minimal --component clippy,rustfmt "$RUST"
  export RUSTUP_TOOLCHAIN=$RUST
}

need_releases() {
  local release
  for release in "${RELEASES[@]}"; do
    git cat-file -e "$release^{commit}" || fail "the release $release is not in this clone; run: git fetch --unshallow"
  done
}

# build --bin NAME...: reuses what `cargo test --workspace` has built.
# With `-p`, cargo would pick other features and compile many dependencies again.
# The example makes cargo include the features of the dev-dependencies.
build() {
  # After the step `build`, cargo would take a second to find nothing to do.
  if [ -e "${TOM_RUN:-/nonexistent}/built" ]; then return; fi
  cargo build --quiet --workspace --example two_nodes "$@"
}
