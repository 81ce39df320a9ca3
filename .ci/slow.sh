# Sourced by .ci/run: a slow step runs only if its own inputs differ from those with which it last passed.
# The hashes are committed, so a tree gives the same answer on every machine.

PASSED=.ci/passed.txt

# The Git pathspecs of each slow step's own inputs. The code that a step merely compiles is not among them:
# the other steps test it, and `--full` runs everything.
declare -A INPUTS=(
  [routers]='.ci/routers .ci/tools.sh packages Cargo.toml Cargo.lock drivers/node/Cargo.toml drivers/node/src/flavour.rs'
  [boards]='.ci/boards .ci/bare.sh examples/boards drivers/radio/Cargo.toml drivers/radio/src drivers/radio/tests/phy* tom-core/Cargo.toml'
  [crates]='.ci/crates Cargo.lock *Cargo.toml */LICENSE examples/hello tom-core/examples drivers/*/examples/*
    :(glob)*/README.md :(glob)drivers/*/README.md :(glob)*/src/lib.rs :(glob)drivers/*/src/lib.rs'
  [systems]='.ci/systems .ci/wine.c Cargo.lock drivers/host drivers/node/Cargo.toml drivers/node/src drivers/quinn/src drivers/udp drivers/radio/src :!*.md'
  [cluster]='.ci/cluster drivers/sim/Cargo.toml drivers/sim/cluster drivers/sim/python'
  [natlab]='.ci/natlab natlab Cargo.lock tom-core/src/open/traversal drivers/udp drivers/quinn/src tom-engine/src/links'
  [mcp]='.ci/mcp .ci/mcp_clients.py natlab Cargo.lock drivers/node/src/bin/tom/mcp drivers/node/src/bin/tom/services :!*.md'
  [files]='.ci/files .ci/files_check.py Cargo.lock tom-engine/src/files tom-engine/src/streams drivers/host/src/transfer.rs
    drivers/node/src/bin/tom/transfer.rs'
  [groups]='.ci/groups .ci/groups_check.py tom-engine/src/groups bindings/c/examples'
  [web]='.ci/web natlab/browsers.py package-lock.json bindings/js examples/web/src examples/web/*.html examples/web/*.css
    examples/browser-extension examples/vscode tom-engine/src/web tom-engine/src/wire/web drivers/quinn/src/browsers'
  [release]='release packages/build bindings/c/package bindings/js/build bindings/python/pyproject.toml
    examples/vscode/package.json examples/browser-extension/manifest.json :!*.md'
  [readme]='.ci/readme'
  [throughput]='drivers/quinn/src drivers/quinn/benches'
  [firmware]='.ci/firmware .ci/bare.sh examples/firmware conformance/matrix tom-core/Cargo.toml tom-core/src drivers/flash/src
    drivers/framing/src drivers/radio/src drivers/smol/src tom-engine/src/noise Cargo.lock :!*.md'
  [semver]='.ci/semver .ci/inline.py .ci/build.sh rust-toolchain.toml Cargo.lock *Cargo.toml :(glob)**/src/**/*.rs :!drivers/node/src/bin'
)

# These steps have fixed seeds and no real network, and their inputs hold all the code that they run.
# With the same inputs they would give the same result, so skipping them loses nothing.
# Of Cargo.lock, only what CORE_CRATES depend on counts for them.
CORE_CRATES='tom-core tom-engine tom-framing tom-radio tom-sim tom-tape'
CORE='rust-toolchain.toml Cargo.toml .ci/build.sh tom-core/Cargo.toml tom-core/src'
INPUTS+=(
  [sim]="$CORE .ci/sim .ci/with_planted_bugs tom-core/tests drivers/sim drivers/tape :!*.md"
  [large]="$CORE .ci/large tom-engine/src drivers/sim/src drivers/sim/scenarios/engine"
  [coverage]="$CORE .ci/coverage tom-core/tests drivers/framing/src"
  [mixed]="$CORE .ci/mixed"
  [fuzz]="$CORE .ci/fuzz tom-core/tests/tape fuzz drivers/framing/src drivers/radio/src/rnode/kiss.rs drivers/sim/src/scenario
    drivers/quinn/src/browsers/preface.rs tom-engine/src :!*.md"
  [instructions]="$CORE .ci/instructions* tom-core/benches"
  [benches]="$CORE tom-core/benches"
  [engines]="$CORE tom-engine/src drivers/sim/src drivers/sim/scenarios/engine"
  [footprint]="$CORE .ci/footprint .ci/firmware .ci/bare.sh examples/firmware drivers/flash/src drivers/framing/src drivers/radio/src :!*.md"
  [bare]="$CORE .ci/bare .ci/bare.sh .ci/probe tom-engine/Cargo.toml tom-engine/src"
  [mutants]="$CORE .ci/mutants Cargo.lock conformance/Cargo.toml conformance/src conformance/schema conformance/mutants
    conformance/vectors conformance/transcripts conformance/ports/rust drivers/framing/Cargo.toml drivers/framing/src"
  [conformance]="$CORE .ci/conformance .ci/venv.sh Cargo.lock conformance spec/src/*.md tom-engine/src drivers/framing/src drivers/tape/src :!spec/src/manual"
)

is_slow() { [ -n "${INPUTS[$1]:-}" ]; }

is_deterministic() { [[ ${INPUTS[$1]:-} == "$CORE"* ]]; }

# checksums PATHSPEC...: of the names and contents in the working tree, committed or not.
checksums() {
  git ls-files -z --cached --others --exclude-standard -- "$@" | LC_ALL=C sort -zu |
    while IFS= read -rd '' file; do if [ -f "$file" ]; then printf '%s\0' "$file"; fi; done |
    xargs -0r sha256sum
}

short_hash() { sha256sum | cut -c1-16; }

inputs_hash() (
  set -f
  # shellcheck disable=SC2086  # one word per pathspec
  {
    checksums ${INPUTS[$1]}
    if [ "$1" = readme ]; then sed -n '/^## Use it in a program/,/^## /p' README.md; fi
    if is_deterministic "$1"; then python3 .ci/locked.py $CORE_CRATES; fi
  } | short_hash
)

# passes_of STEP: the lines of $PASSED that it would earn now, that of a full run last.
# A full pass depends on all that the step might run: every file except those that take a run's results.
passes_of() {
  local owner=${1/#soak_*/large}
  if is_slow "$1"; then echo "$1 $(inputs_hash "$1")"; fi
  full || return 0
  if is_deterministic "$owner"; then
    echo "full:$1 $(inputs_hash "$owner")"
  else
    echo "full:$1 $(checksums . ":!$PASSED" ':!MEASUREMENTS.md' | short_hash)"
  fi
}

# has_passed LINE
has_passed() { grep -qx "$1" "$PASSED"; }

# record_pass LINE: the background's steps do that too, hence the lock.
record_pass() (
  flock 9
  { sed "/^${1% *} /d" "$PASSED"; echo "$1"; } | LC_ALL=C sort -o "$TOM_RUN/passed"
  mv "$TOM_RUN/passed" "$PASSED"
) 9>"$TOM_RUN/lock"

# Fails if a pathspec matches nothing: after a move, its step would no longer notice changes.
check_inputs() (
  set -f
  for step in "${!INPUTS[@]}"; do
    for path in ${INPUTS[$step]}; do
      [ -n "$(git ls-files --cached --others --exclude-standard -- "$path")" ] ||
        fail "$path, an input of the step $step, is gone; correct .ci/slow.sh"
    done
  done
)
