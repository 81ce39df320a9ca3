# shellcheck shell=bash
# After its cases, the program is linked statically, and meets real nodes.
. "$ROOT/checks/compat/common/c.sh"

check "it links with the static library" cc "$uses.o" "$lib/libtom.a" -lpthread -ldl -lm -o "$uses-static"
check "pair, linked statically" bounded "$uses-static" pair

# The program links with Ann over Noise. Ben speaks QUIC only, and is behind her.
node ann "$tom" --listen 127.0.0.1:4001 --link quic,noise
node ben "$tom" --listen 127.0.0.1:4011 --seed "${peer[ann]}"
check "Ann and Ben are linked" as ben send "${address[ann]}" hello --wait "$PATIENCE"
as ann listen --count 1 >/dev/null
for who in ann ben; do
    "$uses" real "$(jq -r .ready.noise "$work/ann.out")" "${address[$who]}" &
    pid[c]=$!
    check "$who hears the program" hears $who ping &&
        check "$who answers" as $who send "$(jq -r .from "$work/heard")" pong --wait "$PATIENCE"
    check "the program has its proof and the answer of $who" wait "${pid[c]}"
    unset 'pid[c]'
done
