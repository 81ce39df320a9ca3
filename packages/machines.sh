# Sourced by the scripts here: the machines that get a static binary.

MACHINES=(x86_64 aarch64 armv7 riscv64 mips mipsel)

# describe MACHINE: sets its Rust target, its emulator, its Debian architecture, and the usual one of OpenWrt.
describe() {
  local row
  case $1 in
    x86_64) row='x86_64-unknown-linux-musl qemu-x86_64 amd64 x86_64' ;;
    aarch64) row='aarch64-unknown-linux-musl qemu-aarch64 arm64 aarch64_cortex-a53' ;;
    armv7) row='armv7-unknown-linux-musleabi qemu-arm armhf arm_cortex-a7_neon-vfpv4' ;;
    riscv64) row='riscv64gc-unknown-linux-musl qemu-riscv64 riscv64 riscv64_generic' ;;
    mips) row='mips-unknown-linux-musl qemu-mips mips mips_24kc' ;;
    mipsel) row='mipsel-unknown-linux-musl qemu-mipsel mipsel mipsel_24kc' ;;
    *) echo "error: unknown machine: $1" >&2; return 1 ;;
  esac
  # shellcheck disable=SC2034  # for the caller
  read -r TRIPLE QEMU DEBIAN OPENWRT <<<"$row"
}

# describe_binary FILE: the same for a binary that `packages/build` has named.
describe_binary() {
  [ -f "${1:-}" ] || { echo "usage: $0 BINARY, where packages/build made BINARY" >&2; exit 2; }
  describe "${1##*-}" || exit 2
  # The packages of both builds install as `tom`, so only their files' names differ.
  # shellcheck disable=SC2034
  if [[ ${1##*/} == tom-radio-* ]]; then FILE_NAME=tom-radio; else FILE_NAME=tom; fi
  # shellcheck disable=SC2034
  VERSION=$(sed -n 's/^version = "\(.*\)"/\1/p' "$(dirname "${BASH_SOURCE[0]}")/../Cargo.toml")
}
