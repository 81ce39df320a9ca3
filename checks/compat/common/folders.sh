# shellcheck shell=bash
# What the checks of saved data folders share. Messages live for a day, so the nodes' wall clock is turned back.
. "$ROOT/checks/compat/common/lib.sh"

needs faketime "apt install faketime"
faked=$(faketime -f +0 printenv LD_PRELOAD)

# pack NAME FILE...: writes the release's archive of that name. The file `when` has the time of writing.
pack() {
    rm -f "$work"/*/control
    # A transfer compares times to the nanosecond, which only this format keeps.
    tar -C "$work" --format=posix -c when "${@:2}" | zstd -19 -q -f -o "$(saved_file "$1.tar.zst")"
}

# unpack NAME [VARIABLE=VALUE]: the folders anew, and a `tom` whose clock goes on a minute after they were written.
unpack() {
    local offset
    rm -rf "$work"/{ann,ben,cat,dan}
    tar -C "$work" --zstd --no-same-owner -xf "$data/$1.tar.zst" || exit 1
    offset=$(($(cat "$work/when") + 60 - $(date +%s)))
    tom=$work/tom
    cat >"$tom" <<END
#!/bin/sh
export LD_PRELOAD='$faked' FAKETIME=$(printf %+d $offset) FAKETIME_DONT_FAKE_MONOTONIC=1 ${2:-}
exec "$TOM" "\$@"
END
    chmod +x "$tom"
}

# Within the boot that wrote it, a store takes its age from the uptime, which libfaketime leaves alone.
if [ -n "$save" ]; then
    cat /proc/sys/kernel/random/uuid >"$work/boot_id"
    mount --bind "$work/boot_id" /proc/sys/kernel/random/boot_id || exit 2
fi
