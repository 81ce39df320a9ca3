# Sourced by the scripts here: where and how to build, so that little is compiled twice.

TARGET=$(realpath -m "${CARGO_TARGET_DIR:-target}")
# Clippy and rustdoc share this folder. They need no machine code, and there they do not lock out other builds.
CHECK=$TARGET/check
# The commits of releases 0.1 and 0.2.
RELEASES=(98f6eca 4d8f416b)
FIRST_RELEASE=${RELEASES[0]}

fail() { echo "error: $1" >&2; exit 1; }

# Whether `.ci/run --full` was asked for.
full() { [ -n "${TOM_FULL:-}" ]; }

# The gate's seed is 1, so that only a change can fail it. `--full` draws a new one.
SEED=${TOM_SEED:-1}

# skip REASON: ends a step that cannot run here. The gate's summary gives the reason.
skip() { report_skip "skipped: $1"; exit 0; }

# skip_part REASON: the same for a step that goes on without some of its checks.
skip_part() { report_skip "partly skipped: $1"; }

report_skip() {
  echo "$1"
  if [ -n "${TOM_SKIPPED:-}" ]; then echo "$1" >"$TOM_SKIPPED"; fi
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
build() { cargo build --quiet --workspace --example two_nodes "$@"; }

# with_sim_build COMMAND...: one optimised build of the simulator serves the sweeps, the planted bugs and the Python wheel.
# The bugs are off until a run selects one, and runs are compared with those of the ordinary debug build.
with_sim_build() { RUSTFLAGS='--cfg tom_planted' CARGO_TARGET_DIR=$TARGET/planted "$@"; }
