#!/usr/bin/env bash
# Builds and runs a program that uses what is new in 0.3, against a checkout: run.sh CHECKOUT
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$here/../lib.sh"
[ $# = 1 ] || { echo "usage: run.sh CHECKOUT"; exit 2; }
export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$here/../programs-0.2/target}

# `build` is that of programs-0.2, whose script never changes and cannot be sourced whole.
# shellcheck source=/dev/null
. <(sed -n '/^build() {/,/^}/ { s/uses-0-2/uses-0-3/g; p }' "$here/../programs-0.2/run.sh")

# Cargo may need the network, so it runs first.
[ -n "${COMPAT_ALONE:-}" ] || build "$1"
alone "$@"
uses=$CARGO_TARGET_DIR/debug/uses-0-3
check "it compiles" test -x "$uses" || finish
for case in engine client; do check "$case" timeout 120 "$uses" $case; done
finish
