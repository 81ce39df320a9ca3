# shellcheck shell=bash
# Sourced by the cases of this folder, which run in their temporary folder.
# shellcheck source=../lib.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../lib.sh"
[ -n "${CASE_NS:-}" ] || verdict 2 "needs root, for a network namespace"
TOM=$(readlink -f "$TOM")
cd "$W" || exit 2

# Ann and Ben, who know each other by name.
start_pair() {
  start ann --no-lan
  start ben --no-lan --peer "${PEER_ann:?}"
  introduce
}

introduce() {
  t ann name Ben "$(t ben id)" >/dev/null
  t ben name Ann "$(t ann id)" >/dev/null
  deliver 10 ben Ann hello >/dev/null || verdict 2 "Ben does not reach Ann"
}

# behind LOG COMMAND: runs a command until the case ends.
behind() {
  "${@:2}" >"$1" 2>&1 &
  PIDS+=($!)
}

# serve NAME PROGRAM: Ann exposes it to Ben.
serve() {
  behind "$1.log" "$TOM" --data ann expose --as "$1" --allow Ben -- "${@:2}"
  eventually grep serving "$1.log" || verdict 2 "$(cat "$1.log")"
}

# socks PORT [options]
socks() {
  behind "socks-$1.log" python3 -B "$HERE/scripts/socks.py" "$@"
  eventually prints ":$1" ss -Hltn || verdict 2 "no proxy"
}
