#!/usr/bin/env bash
# Opens what the npm packages and the demo page of an earlier release stored in a browser: run.sh TOM CHECKOUT
# In CHECKOUT, bindings/js/build has built today's packages and page, and installed esbuild and playwright-core.
# run.sh --save NAME TOM CHECKOUT writes NAME.tar.zst. Run that once for each release, and keep the old ones.
# shellcheck disable=SC2317  # `check` calls the functions
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$here/../lib.sh"
[ $# = 2 ] || { [ $# = 4 ] && [ "$1" = --save ]; } || { echo "usage: run.sh [--save NAME] TOM CHECKOUT"; exit 2; }
CHROMIUM=$(command -v chromium) || { echo "chromium is missing: apt install chromium"; exit 2; }
alone "$@"
save=
[ "$1" != --save ] || { save=$2; shift 2; }
tom=$(realpath "$1") checkout=$(realpath "$2")
export CHROMIUM TOM=$tom

# `timeout` starts the program, not lib.sh's function of the same name.
uses() { timeout 150 node uses.mjs "$@"; }

# Home is the node that the tabs join by. It serves the demo page, and beside it an empty one with the SDK.
start_home() {
    node home "$tom" --listen 127.0.0.1:4001 --name Home
    : >web.out
    "$tom" --data home web --page page --port 8066 >web.out 2>&1 &
    pid[web]=$!
    check "the pages are served" until_true grep -q http:// web.out || finish
}

cd "$work" || exit 2
cp "$here/uses.mjs" .
ln -s "$checkout/bindings/js/node_modules" .
check "the page is built" cp -r "$checkout/examples/web/dist" page || finish
echo '<!doctype html><title>empty</title>' >page/empty.html
check "the SDK bundles" node_modules/.bin/esbuild --bundle --format=esm --outfile=page/sdk.js <<<'export * from "tom-sdk"' || finish

if [ -n "$save" ]; then
    start_home
    check "the SDK writes" uses write_sdk
    check "the page writes" uses write_page
    tar -c sdk.json page.json home/identity | zstd -19 -q -f -o "$here/$save.tar.zst"
    finish
fi

for archive in "$here"/*.tar.zst; do
    echo "# $(basename "$archive" .tar.zst)"
    rm -rf home
    mkdir -m 700 home
    tar --zstd --no-same-owner -xf "$archive"
    start_home
    check "the SDK and the page find all of it, and go on" uses read_sdk read_page rejoin
    for who in web home; do stop $who KILL; done
done
finish
