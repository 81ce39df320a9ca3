# shellcheck shell=bash
# Compiles and runs the release's examples in Rust, and the programs in its README and on its crates' front pages.
# The libraries have the features of the whole workspace here. features/check.sh tries programs with only their own.
# shellcheck source=../common/rust.sh
. "$ROOT/checks/compat/common/rust.sh"

# runs SOURCE ARGUMENT...
runs() { compile program "$1" && bounded ./program "${@:2}"; }

for example in examples/{hello,evil_relay}/src/main.rs tom-core/examples/{two_nodes,custom_io}.rs \
    drivers/node/examples/service.rs drivers/host/examples/own_transport/main.rs; do
    check "$example" runs "$OLD_SOURCE/$example"
done

tells_its_address() { runs "$1" folder 127.0.0.1:0 <<<'{"do":"status"}' | grep '"address"'; }
check "whole_node" tells_its_address "$OLD_SOURCE/drivers/host/examples/whole_node/main.rs"

# These need a radio.
for example in drivers/device/examples/sleeper.rs drivers/radio/examples/sensor.rs; do
    check "$example compiles" compile program.rmeta "$OLD_SOURCE/$example" --emit metadata
done

blocks rust README.md first
node ann "$tom" --listen 127.0.0.1:4001
INVITE=$(as ann invite --at 127.0.0.1:4001 2>/dev/null) check "the first program" runs first_1.rust &&
    check "it is heard" hears ann "hi from Rust"

# The release's docs tell users not to use tom-embed, which is not published.
printf '%s\n' "$OLD_SOURCE"/{tom-core,tom-engine,drivers/*}/src/lib.rs | grep -v /embed/ |
    xargs -d '\n' sed -n 's|^//! \?||p' >front_pages.md
check "the front pages" bounded rustdoc --test "${rust_flags[@]}" front_pages.md
