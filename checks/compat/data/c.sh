# shellcheck shell=bash
# Restores the records that the release's libtom gave its program to store.
# shellcheck source=../common/c.sh
. "$ROOT/checks/compat/common/c.sh"

check "the reader compiles" compile records "$include" "$COMPAT_HOME/data/c/records.c" || finish
if [ -n "$save" ]; then
    for sample in session members keys decisions; do
        check "$sample is written" bounded ./records write $sample "$(saved_file $sample.txt)"
    done
    finish
fi
for file in "$data"/*.txt; do check "${file##*/}" bounded ./records read "$(basename "$file" .txt)" "$file"; done
