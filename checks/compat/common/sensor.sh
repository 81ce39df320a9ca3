# shellcheck shell=bash
# What the checks with a sensor share: the program sensor.c, and emulated radios. Source it last.
# shellcheck disable=SC2034,SC2154  # the checks and lib.sh share these variables

channel=(--sf 7 --bandwidth 500 --frequency 869.525 --duty none)
gateway=(--listen 127.0.0.1:5001 --radio "$work/modems/0" "${channel[@]}")
provision=(--every 600 --udp 127.0.0.1:5001 --radio "${channel[@]}")

library() { jq -r "select(.reason == \"compiler-artifact\" and .target.name == \"tom_device_c\") | $1" "$TOM_ARTIFACTS"; }
manifest=$(library .manifest_path)
include=${manifest%/*}/include

# The archives that are shipped are for microcontrollers. This one has the same code, as the tests have compiled it.
make_archive() {
    local rlib
    rlib=$(library '.filenames[] | select(endswith(".rlib"))')
    rustc --edition 2024 --crate-type staticlib -L "dependency=${rlib%/*}" -L "dependency=${rlib%/*}/deps" \
        --extern "tom_device_c=$rlib" -o "$work/libtom.a" - <<<'extern crate tom_device_c;'
}

link_flags=("-Wl,--gc-sections,--strip-all" -lpthread -ldl -lm)

# build_sensor FOLDER ARCHIVE: with the header in that folder.
build_sensor() {
    check "the sensor compiles" cc -std=c11 -Wall -Werror -I"$1" "$COMPAT_HOME/common/sensor.c" "$2" "${link_flags[@]}" \
        -o "$work/sensor-program" || finish
}

start_modems() {
    python3 -I -B "$ROOT/drivers/radio/rnode_emulator.py" "$work/modems" --modems 2 >/dev/null 2>&1 &
    pid[modems]=$!
    check "the modems are there" until_true test -e "$work/modems/1" || finish
}

# sensor CASE ARGUMENT...: runs the program, whose page, flash and memo are in $work/sensor.
sensor() { bounded "$work/sensor-program" "$1" "$work/sensor" "${@:2}"; }
wake_up() { sensor radio "$work/modems/1" "$1"; }
has_guest() { reports "any(.radio.guests[]; . == \"$(sensor address)\")" "$1" status; }
# A command may need more than one wake-up, as when the gateway begins a new session.
gets_command() { wake_up "one more" | grep -Fx "command $1"; }
has_all_proofs() { [ -z "$(as "$1" --json outbox)" ]; }
