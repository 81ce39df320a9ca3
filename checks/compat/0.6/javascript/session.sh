# shellcheck shell=bash
# The program runs the SDK on a node of the command.
# shellcheck source=../../common/javascript.sh
. "$ROOT/checks/compat/common/javascript.sh"

node ann "$tom" --listen 127.0.0.1:4001
check "attach" uses attached "$work/ann"
check "the node goes on running" as ann status
