# shellcheck shell=bash
# Uses what the command line of 0.5 has beyond that of 0.4, in one session.
. "$ROOT/checks/compat/common/cli.sh"

absent=tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4
wait=(--wait "$PATIENCE")

# errors_of CODE COMMAND...: it ends with this exit code. Prints what it wrote to stderr.
errors_of() { { code "$@" >/dev/null; } 2>&1; }

echo "# the simulator"
cat >engines.toml <<END
scenario = { schema = 3, name = "engines", duration = "30s" }
topology = { nodes = 2 }
event = [{ at = "1s", kind = "join", node = 1, inviter = 0 }, { at = "10s", kind = "send", from = 1, to = 0 }]
assert = [{ metric = "messages.delivered", value = 1 }]
END
check "whole engines run" has_keys sim-engines bounded "$sim" run engines.toml --json
cat >fleet.toml <<END
scenario = { name = "fleet", duration = "3h" }
topology = { nodes = 3 }
fleet = { commands_at = "90min" }
assert = [{ metric = "proven_rate", class = "commands", value = "100%" }]
END
check "a fleet runs" has_keys sim-fleet bounded "$sim" run fleet.toml --json

echo "# a page for sensors"
check "provision --udp" has_keys provision as ann --json provision udp.bin --gateway $absent --to $absent --every 60 --udp 127.0.0.1:4001
check "provision --radio" as ann provision radio.bin --gateway $absent --radio --region EU868 --sf 8 --duty 10% \
    --frequency 869.525 --bandwidth 125 --power 10
# The bytes from 96 on are free for later releases.
pages() { for page in udp radio; do od -An -v -w96 -N96 -tx1 $page.bin | tr -d ' '; done; }
check "they have the same fields" keeps pages.txt pages
check "no link: 2" code 2 as ann provision none.bin --gateway $absent

echo "# codes"
run ann --listen 127.0.0.1:4001 --name Ann --metrics 127.0.0.1:4000
link=$(as ann --json invite --at 127.0.0.1:4001 --page https://page.example/ | grep -oE 'https://page.example/#[^"]+')
run ben --listen 127.0.0.1:4002 --name Ben
check "a page's link is an invite" as ben send "$link" hello "${wait[@]}"
check "it arrives" hears ann hello
as ann name Ben "${address[ben]}" >/dev/null
as ben name Ann "${address[ann]}" >/dev/null
check "an error is JSON" has_keys error errors_of 1 given hi as ben --json connect Ann/nothing
check "with its code" holds '.code == "no_service" and .retry == false'
check "no proof: 3" code 3 as ben send $absent later --require-hybrid --wait 1
check "outbox" has_keys outbox as ben --json outbox
check "it says what it waits for" holds '.code | startswith("awaits_")'
behind broken ann expose --as broken --allow Ben -- sh -c 'read -r _; exit 1'
check "expose" prints broken
check "its program fails: 1" code 1 given hi as ben connect Ann/broken
stop broken

echo "# status and tools"
check "tom.discard proves" as ben send Ann nothing --port tom.discard "${wait[@]}"
check "and keeps nothing" shows ann '.waiting == 0'
# Which frames were dropped is a matter of chance.
status() { as ann --json status | jq 'del(.drops[])'; }
check "status" has_keys status status
check "metrics" keeps metrics.txt metrics
mkdir shared
check "the MCP tools and their fields" keeps tools.txt tool_fields

echo "# files that are sent together"
echo 1 >first
echo 2 >second
check "send" has_keys send-file as ann --json send Ben --file first --file second --no-wait
check "get" has_keys get as ben --json get Ann --into in
check "it has waited for both" is "$(cat in/{first,second})" $'1\n2'

echo "# a revocation under way"
check "grant" has_keys grant as ann --json grant Ben echo
check "revoke --at" as ann revoke "$(field .id)" --at $absent
check "grants" has_keys grants as ann --json grants
check "it lists who does not know" holds ".revoking_at == [\"$absent\"]"
for who in ann ben; do stop $who; done

echo "# options for privacy last"
check "send --closed" code 3 as cat send $absent hi --closed --listen 127.0.0.1:0 --wait 1
check "it is saved" reports '.option == "closed" and .value == ["true"]' cat config

echo "# the lock"
export TOM_PASSPHRASE="correct horse battery staple"
check "lock" as ben lock
echo "Eve $absent" >>ben/names
check "a name in the clear: 1" code 1 as ben names
check "lock --import" has_keys lock-import as ben --json lock --import
check "it counts" says Eve as ben names

# That can change only with what is written down.
[ -z "$save" ] || check "every new flag is used" uses_new_flags 0.4
