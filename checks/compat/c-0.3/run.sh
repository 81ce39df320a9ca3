#!/usr/bin/env bash
# Compiles a C program with the header of 0.3, and links it with a later libtom: run.sh LIBTOM
# LIBTOM is the unpacked archive, or the prefix that the library is installed in.
# records-0.3.txt is what `uses write` printed with 0.3.
# shellcheck disable=SC2317  # `check` calls the functions
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$here/../lib.sh"
[ $# = 1 ] || { echo "usage: run.sh LIBTOM"; exit 2; }
alone "$@"
uses=$work/uses
pc=$(find "$(realpath "$1")" -name tom.pc -print -quit)
[ -n "$pc" ] || { echo "there is no tom.pc in $1"; exit 2; }
export PKG_CONFIG_PATH=${pc%/*}
lib=$(pkg-config --variable libdir tom) include=$(pkg-config --variable includedir tom)
export LD_LIBRARY_PATH=$lib

numbers() { grep -E '^#define TOM_\w+ ' "$1" | grep -vE 'TOM_(MAJOR|MINOR|PATCH) ' | sort; }
same_numbers() { ! comm -23 <(numbers "$here/tom.h") <(numbers "$include/tom.h") | grep .; }

check "the new header has the old numbers" same_numbers
check "the program compiles with the new header" cc -std=c11 -Wall -Werror -Wno-deprecated-declarations -fsyntax-only -I"$include" "$here/uses.c"
check "it compiles with the old one, and links" cc -std=c11 -I"$here" "$here/uses.c" -L"$lib" -ltom -o "$uses" || finish
for case in options requests messages services crash; do check "$case" timeout 90 "$uses" $case; done
check "files" timeout 90 "$uses" files "$work"
for file in "$here"/records-*.txt; do check "$(basename "$file")" timeout 90 "$uses" restore "$file"; done
finish
