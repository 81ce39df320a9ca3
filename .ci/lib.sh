# Sourced first by each step: it stops at an error, works in the checkout's root, and has the functions that steps share.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. .ci/build.sh
. .ci/bare.sh
. .ci/tools.sh
PATH=$PATH:/usr/sbin:/sbin
# The nodes of a step must not be those of whoever runs it.
unset TOM_API_FILE TOM_DATA TOM_NO_STORE

# Runs a command with a network, mounts and processes of its own.
ALONE=(unshare --net --mount --pid --fork --kill-child --mount-proc)
if [ "$(id -u)" != 0 ]; then ALONE+=(--map-root-user); fi

need_namespaces() {
  "${ALONE[@]}" true || fail 'this needs Linux namespaces, which this user cannot make here'
  need_packages ip iproute2
  need_packages nft nftables
}

need_nat_lab() {
  need_namespaces
  need_packages conntrack conntrack
  python3 -m checks.natlab probe || fail 'the NAT lab needs nftables with NAT, IPv6, veth, bridges and tun devices'
}

# The NAT lab's lines with delay and loss.
need_delay_lines() {
  need_packages wirefilter vde-wirefilter
  need_packages vde_plug vdeplug
}

# For a private BitTorrent DHT. Only Debian's own Python has the module.
need_libtorrent() { /usr/bin/python3 -c 'import libtorrent' 2>/dev/null || install_packages python3-libtorrent; }

# once COMMAND: runs it once in a run of the gate. A second caller waits for the first.
once() (
  if [ -z "${TOM_RUN:-}" ]; then "$1"; return; fi
  mark=$TOM_RUN/${1##*/}
  exec 9>"$mark.lock"
  flock 9
  if [ -e "$mark.done" ]; then return; fi
  "$1"
  touch "$mark.done"
)

# Makes $TARGET/c/libtom and its archive. Only with TOM_C_PROFILE is it optimised, which takes minutes.
package_c() {
  need_cargo_c
  CARGO_TARGET_DIR=$TARGET TOM_C_PROFILE=${TOM_C_PROFILE:-dev} bindings/c/package \
    --config=profile.dev.package.tom-{core,engine,embed}.opt-level=0 >/dev/null
}

package_javascript() { bindings/js/build; }

WHEEL=${TOM_WHEEL:-$TARGET/wheel}

# install_wheel [MATURIN_FLAG...]: builds the wheel `tom-protocol` and installs it, alone, for $WHEEL/venv/bin/python.
install_wheel() {
  need_pypi maturin 1.16.0
  rm -rf "$WHEEL"
  mkdir -p "$WHEEL"
  # maturin asks for one package, which would compile most dependencies again with other features.
  # Unless flags ask for another build, this wrapper builds as `build` does instead.
  cat >"$WHEEL/cargo" <<'END'
#!/usr/bin/env bash
unset CARGO "${!PYO3_@}"
[ "$1" = rustc ] || exec cargo "$@"
exec cargo build --quiet --locked --workspace --example two_nodes --lib --message-format json-render-diagnostics
END
  chmod +x "$WHEEL/cargo"
  local maturin=(maturin build --quiet --manifest-path bindings/python/Cargo.toml --out "$WHEEL")
  if (($#)); then "${maturin[@]}" "$@"; else CARGO=$WHEEL/cargo "${maturin[@]}" --compression-method stored; fi
  need_venv "$WHEEL/venv" --no-index --find-links "$WHEEL" tom-protocol
}

# Sets VENV to an environment with what the port in Python needs.
need_port_venv() {
  VENV=$TARGET/conformance/venv
  need_venv "$VENV" -r conformance/ports/python/requirements.txt
}

need_c_leaf_tools() {
  need_packages make make
  need_packages pkg-config pkg-config
  pkg-config --exists libsodium || install_packages libsodium-dev
}

# Sets SIM to an optimised simulator. One build serves the sweeps, the planted bugs and the simulator's Python module.
# The bugs are off until a run selects one.
need_optimised_sim() {
  with_planted_bugs cargo build --quiet --release --locked --manifest-path drivers/sim/python/Cargo.toml -p tom-sim --bin tom-sim
  SIM=$TARGET/planted/release/tom-sim
}

with_planted_bugs() { RUSTFLAGS='--cfg tom_planted' CARGO_TARGET_DIR=$TARGET/planted "$@"; }

# Sets TOM, unless it is set, to the command as `cargo install` builds it.
need_optimised_tom() {
  [ -n "${TOM:-}" ] || cargo build --quiet --release -p tom
  TOM=${TOM:-$TARGET/release/tom}
}

# Sets TOM, unless it is set, to the command that the tests use.
need_tom() {
  [ -n "${TOM:-}" ] || build --bin tom
  TOM=${TOM:-$TARGET/debug/tom}
}

# build_c_chat OUT: the example `chat`, linked with the library that the tests use.
build_c_chat() {
  build --lib
  cc -Ibindings/c/include bindings/c/examples/{chat,store}.c -L"$TARGET/debug" -ltom_c -Wl,-rpath,"$TARGET/debug" -o "$1"
}
