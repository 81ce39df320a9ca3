# shellcheck shell=bash
# What the checks share that link programs with today's libtom.
# shellcheck source=../common/lib.sh
. "$ROOT/checks/compat/common/lib.sh"

pc=$(find -H "$LIBTOM" -name tom.pc -print -quit)
[ -n "$pc" ] || { echo "there is no tom.pc in $LIBTOM: set LIBTOM"; exit 2; }
export PKG_CONFIG_PATH=${pc%/*}
LD_LIBRARY_PATH=$(pkg-config --variable libdir tom)
export LD_LIBRARY_PATH
# shellcheck disable=SC2034  # the checks use it
include=$(pkg-config --variable includedir tom)
read -ra libs < <(pkg-config --libs tom)

# compile PROGRAM FOLDER SOURCE...: with the header in that folder.
compile() { cc -Wall -Werror -I"$2" "${@:3}" "${libs[@]}" -o "$1"; }
