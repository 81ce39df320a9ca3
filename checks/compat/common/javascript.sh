# shellcheck shell=bash
# What the checks share that run programs in Node.js, with today's npm packages.
# shellcheck source=../common/lib.sh
. "$ROOT/checks/compat/common/lib.sh"

# `bounded` starts Node.js, not lib.sh's function of the same name.
javascript() { bounded node "$@"; }

install_package() {
    mkdir -p "node_modules/$1"
    tar -xzf "$TOM_PACKAGES/$1"-[0-9]*.tgz -C "node_modules/$1" --strip-components 1
}

echo '{"type": "module"}' >package.json
for package in tom-protocol tom-sdk; do check "$package unpacks" install_package $package || finish; done
