#!/usr/bin/env bash
# Runs a program that uses what the package `tom-protocol` of 0.3 added: run.sh TOM PYTHON
# PYTHON is an interpreter that has a later wheel installed. names.txt is what `uses.py print_names` printed with 0.3.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$here/../lib.sh"
[ $# = 2 ] || { echo "usage: run.sh TOM PYTHON"; exit 2; }
alone "$@"
tom=$(realpath "$1") python=$2

for case in names requests messages services without_asyncio member; do
    check "${case//_/ }" timeout 90 "$python" -I -B "$here/uses.py" $case
done
check "the command sees a running client" timeout 90 "$python" -I -B "$here/uses.py" command "$tom" "$work/ann"
finish
