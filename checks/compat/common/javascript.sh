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

check "folders are written" uses save state || finish
[ -z "$save" ] || tar -c state | zstd -19 -q -f -o "$base/state-$RELEASE.tar.zst"
check "they open again" uses reopen state
rm -r state
check "the archive unpacks" tar --zstd --no-same-owner -xf "$base/state-$RELEASE.tar.zst" || finish
check "folders of $RELEASE open, with what they stored" uses reopen state
