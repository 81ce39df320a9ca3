# shellcheck shell=bash
# Links over Noise, TCP and radio, and anchors, with each release at each end.
. "$ROOT/checks/compat/common/interop.sh"

declare -A port=([old]=61 [new]=62) modem=([old]=0 [new]=1)

links_by() { as "$1" --json status | jq -en --arg kind "$2" 'input | any(.links[]; .transport == $kind)'; }
state=$(printf 'ab%.0s' {1..32})
has_anchor() { as "$1" --json anchor "${address[$2]}" | jq -en --arg state "$state" 'input | .state == $state and .agree > 0'; }

python3 -I -B "$ROOT/drivers/radio/rnode_emulator.py" "$work/modems" --modems 2 >/dev/null 2>&1 &
pid[modems]=$!
check "the modems are there" until_true test -e "$work/modems/1" || finish
run old old --listen 127.0.0.1:6100 --link quic,noise --tcp 127.0.0.1:6105
run new new --listen 127.0.0.1:6200 --link quic,noise --tcp 127.0.0.1:6205 --seed "${peer[old]}"
for it in old new; do run air-$it $it --closed --radio "$work/modems/${modem[$it]}" --sf 7 --bandwidth 500 --frequency 869.525 --duty none; done

# shellcheck disable=SC2086  # each is one word
for mix in "old new" "new old"; do
    from=${mix% *} to=${mix#* }
    run noise-$from $from --listen 127.0.0.1:0 --link noise --peer "$(jq -r .ready.noise "$work/$to.out")" --advertise none
    # At this port the other has TCP only.
    run tcp-$from $from --listen 127.0.0.1:0 --peer "${address[$to]}@127.0.0.1:${port[$to]}05" --tcp-fallback any --advertise none
    for kind in noise tcp; do
        check "$mix: a link by $kind" until_true links_by $kind-$from $kind &&
            check "$mix: a message by $kind" as $kind-$from send "${address[$to]}" $kind --wait "$PATIENCE" &&
            check "$mix: it is whole" hears $to $kind
    done
    check "$mix: a message by radio" as air-$from send "${address[air-$to]}" radio --wait "$PATIENCE" &&
        check "$mix: it is whole" hears air-$to radio
    check "$mix: there is an observer" until_true as $from anchor &&
        check "$mix: an anchor is set" as $from anchor --set "$state" &&
        check "$mix: and read" until_true has_anchor $to $from
done
