# shellcheck shell=bash
# Opens what the release's npm packages and demo page stored in a browser.
# In TOM_CHECKOUT, bindings/js/build has built today's packages and page, and installed esbuild and playwright-core.
. "$ROOT/checks/compat/common/lib.sh"

needs chromium "apt install chromium"
CHROMIUM=$(type -P chromium)
export CHROMIUM PATIENCE

# `bounded` starts Node.js, not lib.sh's function of the same name.
uses() { bounded node uses.mjs "$@"; }

# Home is the node that the tabs join by. It serves the demo page, and beside it an empty one with the SDK.
start_home() {
    node home "$tom" --listen 127.0.0.1:4001 --name Home
    : >web.out
    "$tom" --data home web --page page --port 8066 >web.out 2>&1 &
    pid[web]=$!
    check "the pages are served" until_true grep -q http:// web.out || finish
}

cp "$COMPAT_HOME/data/browser.mjs" uses.mjs
ln -s "$TOM_CHECKOUT/bindings/js/node_modules" .
check "the page is built" cp -r "$TOM_CHECKOUT/examples/web/dist" page || finish
echo '<!doctype html><title>empty</title>' >page/empty.html
check "the SDK bundles" node_modules/.bin/esbuild --bundle --format=esm --outfile=page/sdk.js <<<'export * from "tom-sdk"' || finish

if [ -n "$save" ]; then
    start_home
    check "the SDK writes" uses write_sdk
    check "the page writes" uses write_page
    tar -c sdk.json page.json home/identity | zstd -19 -q -f -o "$(saved_file storage.tar.zst)"
    printf '%s\n' read_sdk read_page read_page_later rejoin >"$(saved_file cases)"
    finish
fi

mkdir -m 700 home
tar --zstd --no-same-owner -xf "$data/storage.tar.zst"
start_home
# In one run, since a browser takes long to start.
mapfile -t cases <"$data/cases" || exit 2
check "the SDK and the page find all of it, and go on" uses "${cases[@]}"
for who in web home; do stop $who KILL; done
