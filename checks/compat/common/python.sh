# shellcheck shell=bash
# Runs the release's Python program with today's package.
. "$ROOT/checks/compat/common/lib.sh"

needs "$TOM_PYTHON" "set TOM_PYTHON to an interpreter that has the wheel installed"
uses() { bounded "$TOM_PYTHON" -I -B "$base/uses.py" "$@"; }

each_case uses
