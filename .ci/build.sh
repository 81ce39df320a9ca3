# Sourced by the gate and the packaging scripts: which compiler, where it builds, and the previous release.

TARGET=$(realpath -m "${CARGO_TARGET_DIR:-target}")
# Checks that run beside other builds use this folder, where they do not lock those out.
CHECK=$TARGET/check
# The release whose programs and nodes must keep working, and its commit.
PREVIOUS_VERSION=0.7
PREVIOUS_RELEASE=e8ee99db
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

need_commit() { git cat-file -e "$1^{commit}" || fail "the commit $1 is not in this clone; run: git fetch --unshallow"; }

# Prints the folder with the previous release's files, which are unpacked on first use.
previous_source() (
  local folder=$TARGET/release-source/$PREVIOUS_RELEASE
  mkdir -p "${folder%/*}"
  exec 9>"$folder.lock"
  flock 9
  if [ ! -d "$folder" ]; then
    need_commit "$PREVIOUS_RELEASE"
    rm -rf "$folder.part"
    git archive --prefix "$PREVIOUS_RELEASE.part/" "$PREVIOUS_RELEASE" | tar -x -C "${folder%/*}" || exit
    mv "$folder.part" "$folder"
  fi
  echo "$folder"
)

# build --bin NAME...: reuses what `cargo test --workspace` has built.
# With `-p`, cargo would pick other features and compile many dependencies again.
# The example makes cargo include the features of the dev-dependencies.
build() {
  # After the step `build`, cargo would take a second to find nothing to do.
  if [ -e "${TOM_RUN:-/nonexistent}/built" ]; then return; fi
  cargo build --quiet --workspace --example two_nodes "$@"
}
