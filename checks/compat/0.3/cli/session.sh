# shellcheck shell=bash
# Uses what the command line of 0.3 has beyond that of 0.2, in one session.
. "$ROOT/checks/compat/common/cli.sh"

absent=tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4
wait=(--wait "$PATIENCE")

# The reasons and situations that come up change with the protocol.
simulate() { "$sim" run "$base/scenarios/invites.toml" --seed 3 --json | jq 'del(.lost[], .situations[], .spent[])'; }
check "tom-sim runs whole engines" has_keys sim-run simulate
check "they pass" holds '.verdict == "passed"'

echo "# nodes and settings"
public=(--public --dht-router 127.0.0.1:7002)
run ann --listen 127.0.0.1:4001 --name Ann --metrics 127.0.0.1:4000 --host localhost:4001 --max-waiting 100 --max-waiting-mb 5
check "node" has_keys node cat "$work/ann.out"
python3 -I -B "$base/mocks.py" "$work" &
pid[mocks]=$!
check "the mocks listen" until_true test -e "$work/mocks"
mkdir -m 700 "$work/ben"
printf 'name = "Ben"\nlisten = "127.0.0.1:4002"\nseed = ["%s"]\n' "${peer[ann]}" >"$work/ben/config.toml"
run ben
check "config.toml is read" shows ben '.name == "Ben" and .listen == "127.0.0.1:4002"'
check "config" has_keys config as ben --json config
run cat --listen 127.0.0.1:4003 --seed "${peer[ann]}" --contacts-only "${public[@]}"
check "--dht-router is asked" until_true test -e "$work/dht-asked"
for who in ann ben cat; do
    for other in ann ben cat; do [ $who = $other ] || as $who name "${other^}" "${address[$other]}" >/dev/null; done
done
check "invite" has_keys invite as ann --json invite
check "it has --host" holds '.invite | contains("localhost:4001")'
invite=$(as ann invite --at 127.0.0.1:4001 2>/dev/null)
for region in EU868 EU433 US915 AU915 AS923 IN865; do
    check "--region $region" says "$region" as gil service install --print --radio "$work/modem" --region $region
done
# A node with a region would wait for its modem.
used node --region
check "service install --print" says --contacts-only as gil service install --print --contacts-only "${public[@]}" \
    --host localhost --max-waiting 100 --max-waiting-mb 5

echo "# ports and blocks"
check "port --allow" has_keys port as ann --json port org.example.chat --allow Ben
check "port --anybody" as ann port org.example.all --anybody
check "port lists them" has_keys ports as ann --json port
check "send --port" has_keys send as ben --json send Ann hello --port org.example.chat "${wait[@]}"
check "listen --port" has_keys listen as ann --json listen --port org.example.chat --count 1
check "it is that message" holds '.text == "hello"'
check "port --close" has_keys port-close as ann --json port org.example.all --close
check "block" has_keys block as ann --json block $absent
check "block lists them" has_keys blocks as ann --json block
check "unblock" has_keys unblock as ann --json unblock $absent
# Which frames were dropped is a matter of chance.
status() { as ann --json status | jq 'del(.drops[])'; }
check "status" has_keys status status
check "--max-waiting" holds '.queues.outgoing.max_messages < 20000'
check "metrics" keeps metrics.txt metrics

echo "# files"
mkdir "$work/in" "$work/posted" "$work/shared"
echo "a note" >"$work/note"
echo "no, thanks" >"$work/spam"
behind offer ann send Ben --file "$work/note"
check "the offer comes" until_true says note as ben get
check "get lists it" has_keys offers as ben --json get
check "get --into" has_keys get as ben --json get "$(field .id)" --into "$work/in"
check "it is whole" cmp "$work/note" "$work/in/note"
check "send --file ends" ends offer 0
check "send --file" has_keys send-file cat "$work/offer.got"
check "another offer" as ann send Ben --file "$work/spam" --no-wait
check "it comes too" until_true says spam as ben get
check "get --cancel" has_keys get-cancel as ben --json get Ann --cancel

echo "# groups"
check "create" has_keys group-create as ann --json group create club
check "nobody else has it: 3" code 3 as ann group post club alone --wait 1
check "invite" has_keys group-invite as ann --json group invite club Ben
check "invite another" as ann group invite club Cat
for who in ben cat; do check "$who is invited" until_true says club as $who group list; done
check "list" has_keys group-list as ben --json group list
check "decline" has_keys group-decline as cat --json group decline club
check "accept" has_keys group-accept as ben --json group accept club "${wait[@]}"
check "members" has_keys group-members as ann --json group members club
behind follow ben group read club --follow
check "post" has_keys group-post given hello as ann --json group post club - "${wait[@]}"
check "proofs" has_keys group-proofs as ann --json group proofs club "$(field .id)" "${wait[@]}"
check "read --follow" prints follow hello
stop follow
check "post --file" has_keys group-post-file as ann --json group post club --file "$work/note" "${wait[@]}"
post=$(field .id)
check "read" has_keys group-read as ben --json group read club
check "get" has_keys group-get as ben --json group get club "$post" --into "$work/posted"
check "it is whole" cmp "$work/note" "$work/posted/note"
check "admin" has_keys group-admin as ann --json group admin club Ben
check "admin --remove --undo" as ann group admin club Ben --remove --undo
check "remove" has_keys group-remove as ann --json group remove club Ben
check "leave" has_keys group-leave as ann --json group leave club --force

echo "# topics"
echo "nobody guesses this" >"$work/secret"
grant=$(as ann grant Ben news --right 0 2>/dev/null)
behind sub ann sub "news@${address[ann]}" --secret-file "$work/secret"
# Nothing proves a publication, and one is lost until the subscribers have found each other.
published() { "$@" "news@${address[ann]}" "$text" --grant "$grant" >"$work/pub" && grep -q "$text" "$work/sub.got"; }
text=rain
check "pub reaches sub" until_true published as ben --json pub --secret-file "$work/secret" --wait 10
check "pub" has_keys pub cat "$work/pub"
check "sub" has_keys sub cat "$work/sub.got"
text=snow
TOM_TOPIC_SECRET=$(cat "$work/secret") check "TOM_TOPIC_SECRET" until_true published as ben pub
stop sub
check "no subscriber: 3" code 3 as ben pub unheard hello --wait 1

echo "# services and grants"
check "grant" has_keys grant as ann --json grant Ben upper --for 2h --depth 1
grant=$(field .grant) id=$(field .id)
check "grants" has_keys grants as ann --json grants
check "grant --from" has_keys grant-from as ben --json grant Cat upper --for 1h --from "$grant"
passed_on=$(field .grant)
check "find" until_true has_keys find as ben --json find upper --tag calls
check "call" has_keys call as ben --json call upper hi --tag calls --grant "$grant" --idempotent "${wait[@]}"
check "a grant that was passed on" says HI given hi as cat call Ann/upper - --grant "$passed_on" "${wait[@]}"
check "refused: 1" code 1 as cat call Ann/upper hi "${wait[@]}"
check "no reply: 3" code 3 as ben call Ann/upper --grant "$grant" "${wait[@]}"
check "revoke" has_keys revoke as ann --json revoke "$id" --at Cat
check "what was made from it is refused" code 1 as cat call Ann/upper hi --grant "$passed_on" "${wait[@]}"

listing=$(as cat grant Ann tools --right 31 2>/dev/null)
behind shout ann expose 7000 --as shout --allow Cat
behind listed ann expose 127.0.0.1:7000 --as "tools@${address[cat]}" --anybody --list --tag loud --grant "$listing"
for name in shout listed; do check "expose, $name" prints $name; done
check "expose" has_keys expose cat "$work/shout.got"
check "connect" says HI given hi as cat connect Ann/shout
check "connect --grant" says HI given hi as ben connect Ann/shout --grant "$(as ann grant Ben shout 2>/dev/null)"
check "the directory has it" until_true says "${address[ann]}" as ben --json find "tools@${address[cat]}" --tag loud
behind tunnel ben connect "tools@${address[cat]}" --tag loud --listen 0.0.0.0:7010 --anybody
check "connect --listen" prints tunnel
check "it says where" has_keys connect cat "$work/tunnel.got"
check "the tunnel carries" says HI bounded bash -c 'exec 3<>/dev/tcp/127.0.0.1/7010; echo hi >&3; head -1 <&3'
for name in tunnel shout listed; do stop $name; done

echo "# MCP"
only_tool() { lists_tools "${@:2}" | jq -en --arg name "$1" 'input | [.result.tools[].name] == [$name]'; }
check "the tools and their fields" keeps tools.txt tool_fields
own=(-- "$tom" --data "$work/ann" mcp)
behind some ann mcp serve some --allow Ben:status --right 0=peers "${own[@]}"
listing=$(as cat grant Ann assistant --right 31 2>/dev/null)
behind all ann mcp serve "assistant@${address[cat]}" --anybody --list --tag mcp --grant "$listing" "${own[@]}"
for name in some all; do check "mcp serve, $name" prints $name; done
check "mcp serve" has_keys mcp-serve cat "$work/some.got"
check "--allow WHO:TOOL" only_tool status as ben mcp connect Ann/some
check "--right N=TOOL" only_tool peers as cat mcp connect Ann/some --grant "$(as ann grant Cat some --right 0 2>/dev/null)"
check "the directory has it" until_true says "${address[ann]}" as ben --json find "assistant@${address[cat]}" --tag mcp
check "mcp connect --tag" says read_posts lists_tools as ben mcp connect "assistant@${address[cat]}" --tag mcp
token=0123456789abcdef0123456789abcdef
TOM_MCP_TOKEN=$token behind http ann mcp --http 7020
check "TOM_MCP_TOKEN" prints http "http://127.0.0.1:7020/mcp/$token"
check "mcp --http" has_keys mcp-http cat "$work/http.got"
check "it answers" says serverInfo curl -sf "http://127.0.0.1:7020/mcp/$token" -d "$hello" \
    -H 'Content-Type: application/json' -H 'Accept: application/json, text/event-stream'
for name in some all http; do stop $name; done

echo "# bots, stress and the page"
# shellcheck disable=SC2016  # the bot's shell expands it
behind bot ann bot --allow Ben --timeout 40 -- sh -c 'printf "%s from %s" "$(cat)" "$TOM_FROM"'
check "a message to the bot" as ben send Ann hi "${wait[@]}"
check "it answers" hears ben "hi from ${address[ben]}"
check "it says so" prints bot outcome
check "bot" has_keys bot cat "$work/bot.got"
stop bot
check "stress" has_keys stress as ben --json stress Ann --pings 2 --interval 10 --burst 5 --size 10 "${wait[@]}"
check "nothing is proven: 3" code 3 as ben stress $absent --pings 1 --wait 1
mkdir "$work/page" "$work/bin"
echo "a page" >"$work/page/index.html"
ln -s "$(type -P echo)" "$work/bin/xdg-open"
PATH=$work/bin:$PATH behind web ann web --page "$work/page" --port 7030 --open
check "web --open" until_true grep -q '^http://127.0.0.1:7030/#tom://' "$work/web.got"
check "web" has_keys web grep '^{' "$work/web.got"
check "it serves the page" says "a page" curl -sf http://127.0.0.1:7030/
stop web
check "no page: 2" code 2 as ann web --page "$work/in"

echo "# commands that are nodes themselves"
run dan --listen '[::1]:4004' --closed
# Two sets, since not all flags go together.
first=(--listen '[::1]:4020' --peer "${peer[dan]}" --closed --name Gil --advertise '[::1]:4020' --no-store --contacts-only
    --ipv6-only --no-port-mapping --no-relay --strict --tcp-fallback off)
second=(--seed "${peer[ann]}" --join "$invite" --lan "${public[@]}")
# links WHO NODE: that one's command has linked with the node.
links() { until_true shows "$2" "any(.links[]; .peer == \"$(as "$1" id)\")"; }
for to in dan ann; do
    if [ $to = dan ]; then flags=("${first[@]}"); else flags=("${second[@]}"); fi
    check "stress, to $to" as "stress-$to" stress "${address[$to]}" --pings 1 --burst 1 "${flags[@]}" "${wait[@]}"
    check "mcp, to $to" says read_posts lists_tools as "mcp-$to" mcp "${flags[@]}"
    for command in "bot --anybody" "get $absent" "web --page $work/page --port 0" ui; do
        read -ra words <<<"$command"
        who=${words[0]}-$to
        as "$who" id >/dev/null
        if [ "$command" = ui ]; then
            used ui --no-history "${flags[@]}"
            tmux -f /dev/null -S "$work/tmux-$to" new-session -d "$tom" --data "$work/$who" ui --no-history "${flags[@]}"
            pid[$who]=$(tmux -S "$work/tmux-$to" display-message -p '#{pane_pid}')
        else
            behind "$who" "$who" "${words[@]}" "${flags[@]}"
        fi
        check "${words[0]}, to $to" links "$who" $to
        stop "$who" KILL
    done
done
flags=(--seed "${peer[ann]}" --contacts-only "${public[@]}")
check "send" as gil-send send "${address[ann]}" hello "${flags[@]}" "${wait[@]}"
check "trace" as gil-trace trace "${address[ann]}" "${flags[@]}" "${wait[@]}"
check "chat" given hello as gil-chat chat "${address[ann]}" "${flags[@]}" "${wait[@]}"
as gil-listen id >/dev/null
behind listen gil-listen listen "${flags[@]}"
check "listen" links gil-listen ann
stop listen KILL

echo "# stop, backup and restore"
check "stop" has_keys stop as ben --json stop
check "the node has ended" ends ben 0
echo "correct horse battery staple" >"$work/passphrase"
check "backup" has_keys backup as ben --json backup "$work/backup" --passphrase-file "$work/passphrase"
check "restore" has_keys restore as moved --json restore "$work/backup" --passphrase-file - <"$work/passphrase"
check "with its identity" says "${address[ben]}" as moved id
TOM_PASSPHRASE=$(cat "$work/passphrase") check "TOM_PASSPHRASE" as moved-again restore "$work/backup"

# That can change only with what is written down.
[ -z "$save" ] || check "every new flag is used" uses_new_flags 0.2
