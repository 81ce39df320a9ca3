# shellcheck shell=bash
# Runs the release's JavaScript program in Node.js, with today's npm packages.
. "$ROOT/checks/compat/common/lib.sh"

# `bounded` starts Node.js, not lib.sh's function of the same name.
uses() { bounded node uses.mjs "$@"; }

unpack() {
    mkdir -p "node_modules/$1"
    tar -xzf "$TOM_PACKAGES/$1"-[0-9]*.tgz -C "node_modules/$1" --strip-components 1
}

cp "$base/uses.mjs" .
for package in tom-protocol tom-sdk; do check "$package unpacks" unpack $package || finish; done
each_case uses

# Each archive is what this program wrote with the packages of the release in whose folder it lies.
mapfile -t archives < <(saved_files "state-$RELEASE.tar.zst")
if grep -q reopen uses.mjs; then
    [ -n "$save" ] || check "its archives are there" test ${#archives[@]} != 0
    check "folders are written" uses save state || finish
    [ -z "$save" ] || tar -c state | zstd -19 -q -f -o "$(saved_file "state-$RELEASE.tar.zst")"
    check "they open again" uses reopen state
fi
for archive in "${archives[@]}"; do
    rm -r state
    check "the archive unpacks" tar --zstd --no-same-owner -xf "$archive" || finish
    check "${archive#"$COMPAT_HOME/"} opens, with what it stored" uses reopen state
done
