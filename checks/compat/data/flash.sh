# shellcheck shell=bash
# Opens the flashes of two bare cores, which `tom-flash` wrote.
# shellcheck source=../common/rust.sh
. "$ROOT/checks/compat/common/rust.sh"

check "the reader compiles" compile devices "$COMPAT_HOME/data/flash/devices.rs" || finish
if [ -n "$save" ]; then
    mkdir -p "$data"
    check "the flashes are written" bounded ./devices write "$data"
    finish
fi
action="read"
if [ "$RELEASE" = 0.1 ]; then action="read-unbound"; fi
check "the devices go on" bounded ./devices "$action" "$data"
