# shellcheck shell=bash
# Compiles the release's C program with the release's header, and links it with today's library.
. "$ROOT/checks/compat/common/lib.sh"

pc=$(find -H "$LIBTOM" -name tom.pc -print -quit)
[ -n "$pc" ] || { echo "there is no tom.pc in $LIBTOM: set LIBTOM"; exit 2; }
export PKG_CONFIG_PATH=${pc%/*}
lib=$(pkg-config --variable libdir tom)
include=$(pkg-config --variable includedir tom)
read -ra libs < <(pkg-config --libs tom)
export LD_LIBRARY_PATH=$lib
uses=$work/uses

run_case() { bounded "$uses" "$1" "$work"; }

copy_program
check "programs linked with $RELEASE find their library, libtom.so.0.1" test -e "$lib/libtom.so.0.1"
check "the program compiles with the new header" cc -std=c11 -Wall -Werror -Wno-deprecated-declarations -fsyntax-only -I"$include" program/uses.c
check "it compiles with the old one" cc -std=c11 -c -I"$base" program/uses.c -o "$uses.o" || finish
check "it links with the shared library" cc "$uses.o" "${libs[@]}" -o "$uses" || finish
each_case run_case

[ -z "$save" ] || "$uses" write >"$(saved_file "records-$RELEASE.txt")"
# Each file is what this program wrote with the library of the release in whose folder it lies.
mapfile -t files < <(saved_files "records-$RELEASE.txt")
if grep -qF '"restore"' "$base/uses.c"; then check "its records are there" test ${#files[@]} != 0; fi
for file in "${files[@]}"; do check "${file#"$COMPAT_HOME/"}" bounded "$uses" restore "$file"; done
