# shellcheck shell=bash
# Opens the folders that the release's npm packages wrote in Node.js.
# shellcheck source=../common/javascript.sh
. "$ROOT/checks/compat/common/javascript.sh"

cp "$COMPAT_HOME/data/javascript/folders.mjs" .
if [ -n "$save" ]; then
    for sample in group keys names; do
        mkdir state
        check "$sample is written" javascript folders.mjs write $sample state || finish
        tar -c state | zstd -19 -q -f -o "$(saved_file $sample.tar.zst)"
        rm -r state
    done
    finish
fi
for archive in "$data"/*.tar.zst; do
    tar --zstd --no-same-owner -xf "$archive" || exit 2
    check "${archive##*/}" javascript folders.mjs read "$(basename "$archive" .tar.zst)" state
    rm -r state
done
