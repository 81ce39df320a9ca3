# Sourced by the scripts here: where and how to build, so that little is compiled twice.

TARGET=$(realpath -m "${CARGO_TARGET_DIR:-target}")
# Clippy and rustdoc share this folder. They need no machine code, and there they do not lock out other builds.
CHECK=$TARGET/check
# The commit of the last release.
RELEASE=98f6eca

fail() { echo "error: $1" >&2; exit 1; }

# Whether `.ci/run --full` was asked for.
full() { [ -n "${TOM_FULL:-}" ]; }

need_release() {
  git cat-file -e "$RELEASE^{commit}" || fail "the release $RELEASE is not in this clone; run: git fetch --unshallow"
}

# build --bin NAME...: reuses what `cargo test --workspace` has built.
# With `-p`, cargo would pick other features and compile many dependencies again.
# The example makes cargo include the features of the dev-dependencies.
build() { cargo build --quiet --workspace --example two_nodes "$@"; }

# with_sim_build COMMAND...: one optimised build of the simulator serves the sweeps, the planted bugs and the Python wheel.
# The bugs are off until a run selects one, and runs are compared with those of the ordinary debug build.
with_sim_build() { RUSTFLAGS='--cfg tom_planted' CARGO_TARGET_DIR=$TARGET/planted "$@"; }
