# shellcheck shell=bash
# Uses what the command line of 0.2 has beyond that of 0.1, in one session.
. "$ROOT/checks/compat/common/cli.sh"

echo "# nodes"
run ann --listen 127.0.0.1:4001 --name Ann --link quic,noise --server --metrics 127.0.0.1:4000 --api 127.0.0.1:0 \
    --tcp 127.0.0.1:4005 --no-port-mapping
check "node" has_keys node cat "$work/ann.out"
noise=$(jq -r .ready.noise "$work/ann.out")
invite=$(as ann invite --at 127.0.0.1:4009 --at 127.0.0.1:4001 2>/dev/null)
check "an invite is a URI with the node's name" grep -E "^tom://${address[ann]}@127.0.0.1:4009\?(.*&)?name=Ann&(.*&)?at=127.0.0.1:4001(&|\$)" <<<"$invite"
run ben --listen 127.0.0.1:4011 --join "$invite" --name Ben --phone --no-lan --strict
run cat --listen 127.0.0.1:4012 --seed "${peer[ann]}" --roaming --no-relay
run dan --listen 127.0.0.1:4013 --peer "$noise" --link noise
# At this port Ann has TCP only.
run eve --listen 127.0.0.1:4014 --peer "${address[ann]}@127.0.0.1:4005" --tcp-fallback any --advertise none
run fay --listen '[::1]:4015' --ipv6-only --no-lan --tcp
for who in ben:quic cat:quic dan:noise eve:tcp; do
    check "${who%:*} links by ${who#*:}" until_true shows "${who%:*}" "any(.links[]; .transport == \"${who#*:}\")"
done
check "--tcp alone takes the number of the UDP port" shows fay 'any(.tcp[]; endswith(":4015"))'
check "an invite's name is saved" says "Ann ${address[ann]}" as ben names

echo "# messages"
check "send takes several words" has_keys send as ben --json send Ann two words --wait "$PATIENCE"
id=$(jq -r .id "$work/json")
as ann name Ben "${address[ben]}" >/dev/null
check "listen" has_keys listen as ann --json listen --count 1
check "it has the time, the name and the sender's id" holds ".text == \"two words\" and .name == \"Ben\" and .id == \"$id\" and .time"
printf 'one\ntwo' >"$work/text"
check "send without words reads all of stdin" as eve send "${address[ann]}" --wait "$PATIENCE" <"$work/text"
check "it came over TCP, byte for byte" hears ann $'one\ntwo'
check "trace" has_keys trace as dan --json trace "${address[eve]}" --wait "$PATIENCE"
check "status" has_keys status as ann --json status
check "peers" has_keys peers as ann --json peers
check "metrics" bash -c "curl -sf 'http://127.0.0.1:4000/metrics?x=1' | sed -nE 's/^# TYPE //p' | sort >'$work/metrics'"
[ -z "$save" ] || cp "$work/metrics" "$base/metrics.txt"
check "metrics of today" nothing_gone "$base/metrics.txt" "$work/metrics"
check "metrics answer HEAD" curl -sfI http://127.0.0.1:4000/metrics
check "--api-file" says "${address[ann]}" as nobody status --api-file "$work/ann/api.json"
check "TOM_API_FILE" says "${address[ann]}" env TOM_API_FILE="$work/ann/api.json" "$tom" --data "$work/nobody" status
check "TOM_TCP_FALLBACK" code 2 env TOM_TCP_FALLBACK=wrong "$tom" --data "$work/nobody" send "${address[ann]}" hello
check "no room on stdout: 1" code 1 bash -c '"$@" >/dev/full' - "$tom" --data "$work/ann" id

echo "# anchors"
state=$(printf 'ab%.0s' {1..32})
# Fay has no observer, and needs some seconds to say so.
as fay anchor >/dev/null 2>&1 &
pid[unanswered]=$!
as fay anchor --set "$state" >/dev/null 2>&1 &
pid[unconfirmed]=$!
check "Ben has observers" until_true as ben anchor
check "anchor --set" has_keys anchor-set as ben --json anchor --set "$state"
check "it is confirmed" holds '.set.confirmed and .set.version == 1'
check "anchor" has_keys anchor as ann --json anchor Ben
check "it is what was set" holds ".state == \"$state\" and .version == 1 and .evidence == null"
check "no state: 2" code 2 as ben anchor --set ab
ended() { wait "${pid[$1]}" && code=0 || code=$?; unset "pid[$1]"; }
ended unanswered
check "no observer answers: 1" test "$code" = 1
ended unconfirmed
check "no observer shows it: 3" test "$code" = 3

echo "# commands that are nodes themselves"
flags=(--peer "${peer[fay]}" --ipv6-only --no-port-mapping --no-relay --strict --tcp-fallback off)
check "send" as gil-send send "${address[fay]}" hello "${flags[@]}" --wait "$PATIENCE"
check "trace" as gil-trace trace "${address[fay]}" "${flags[@]}" --wait "$PATIENCE"
echo hello >"$work/text"
check "chat" as gil-chat chat "${address[fay]}" "${flags[@]}" --wait "$PATIENCE" <"$work/text"
as hal listen --count 1 "${flags[@]}" >/dev/null 2>&1 &
pid[hal]=$!
check "listen" as fay send "$(as hal id)" hello --wait "$PATIENCE"
ended hal
check "listen ends" test "$code" = 0
# This installs nothing. The other subcommands of `service` would change the machine.
check "service install --print" says '"node" "--listen=127.0.0.1:4016" "--phone"' as gil service install --print --listen 127.0.0.1:4016 --phone
for who in "${!pid[@]}"; do stop "$who"; done

echo "# radio"
python3 -I -B "$base/rnode_emulator.py" "$work/air" --modems 2 >/dev/null 2>&1 &
pid[air]=$!
check "the modems are there" until_true test -e "$work/air/1"
lora=(--closed --sf 7 --duty 10% --frequency 869.525 --bandwidth 250 --power 10)
run ida --radio "$work/air/0" "${lora[@]}"
run jon --radio "$work/air/1" "${lora[@]}"
check "a message crosses the air" as ida send "${address[jon]}" hello --wait "$PATIENCE"
radio() { as ida --json status | jq '.radio | del(.guests[])'; }
check "status" has_keys radio radio
check "the modem is set as asked" holds '[.modem, .sf, .frequency_hz, .bandwidth_hz, .power_dbm, .budget_ms] == ["works", 7, 869525000, 250000, 10, 360000]'

# Was every new flag of `tom` used above? Those of all subcommands count once, and `service install` has those of `node`.
for sub in $(subcommands "$base/help/tom.txt"); do
    old=$COMPAT/0.1/cli/help/tom-$sub.txt
    comm -23 <(flags_of "$base/help/tom-$sub.txt" "$sub") <([ ! -e "$old" ] || flags_of "$old" "$sub")
done | grep -vE -- '--(help|json|log|data|api-file)$' >"$work/new"
check "every new flag is used" nothing_gone "$work/new" "$work/used"
