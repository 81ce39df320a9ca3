# shellcheck shell=bash
# After its cases, the program shares a folder with the command.
. "$ROOT/checks/compat/common/python.sh"

check "the command sees a running client" uses command "$tom" "$work/ann"
