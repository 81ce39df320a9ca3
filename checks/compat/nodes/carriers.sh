# shellcheck shell=bash
# Mixes two releases on a carrier and a bus, each way, with a guest that a stranger reaches and a recall at holders.
# shellcheck source=../common/interop.sh
. "$ROOT/checks/compat/common/interop.sh"

wait=(--wait "$PATIENCE")

reach_a_guest() {
    run gateway "$1" --listen 127.0.0.1:5001
    run stranger "$2" --listen 127.0.0.1:5002 --seed "${peer[gateway]}"
    run guest "$2" --listen 127.0.0.1:5003 --closed --advertise none \
        --carrier "exec:${runs[gateway]} --data $work/gateway attach"
    check "$2 writes to $1 over a carrier" as guest send "${address[gateway]}" hello "${wait[@]}" || finish
    check "it arrives" hears gateway hello
    check "a stranger reaches the guest of $1" as stranger send "${address[guest]}" "who is there?" "${wait[@]}"
    check "it arrives there" hears guest "who is there?"
}

join_a_bus() {
    local bus=bus,speed=100000
    run rider "$2" --listen 127.0.0.1:5006 --closed --advertise none \
        --carrier "exec,$bus:${runs[gateway]} --data $work/gateway attach $bus,gateway"
    check "$2 writes over the bus of $1" as rider send "${address[stranger]}" "from the bus" "${wait[@]}"
    check "it arrives beyond the gateway" hears stranger "from the bus"
    check "the answer is proven" as stranger send "${address[rider]}" "to the bus" "${wait[@]}"
    check "it arrives on the bus" hears rider "to the bus"
}

# The message that is not recalled shows when the holders have handed over all that they have.
recall() {
    local id
    run holder "$1" --listen 127.0.0.1:5004 --seed "${peer[gateway]}"
    run away "$1" --listen 127.0.0.1:5005 --seed "${peer[gateway]}"
    check "they know each other" as stranger send "${address[away]}" hello "${wait[@]}"
    check "the first message" hears away hello
    stop away
    id=$(as stranger --json send "${address[away]}" recalled --no-wait | jq -r .id)
    check "$1 holds mail of $2" until_true reports '.holders >= 1' stranger outbox
    check "$2 recalls it" as stranger recall "$id"
    check "no holder is left" until_true answers '.recalling_at == 0' stranger "{\"do\":\"path\",\"id\":\"$id\"}"
    check "another message" as stranger send "${address[away]}" kept --no-wait
    check "is held" until_true reports '.holders >= 1' stranger outbox
    stop stranger
    run away "$1" --listen 127.0.0.1:5005 --seed "${peer[gateway]}"
    check "that one arrives" hears away kept
    check "and no other" reports '.waiting == 0' away status
}

for mix in "old new" "new old"; do
    for part in reach_a_guest join_a_bus recall; do $part "${mix% *}" "${mix#* }"; done
    start_over
done
