# shellcheck shell=bash
# The programs in the release's README, which use its typed objects, and its test of the four calls for carriers.
# shellcheck source=../../common/lib.sh
. "$ROOT/checks/compat/common/lib.sh"

awk '/^```$/ { file = "" } file { print >file } /^```python$/ { file = "readme_" ++n ".py" }' "$base/README.md"
for program in readme_*.py; do check "$program" bounded "$TOM_PYTHON" -I -B "$program"; done
check "carriers" bounded "$TOM_PYTHON" -I -B -m unittest discover --start-directory "$base"
