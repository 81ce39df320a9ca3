# shellcheck shell=bash
# Uses what the command line of 0.4 has beyond that of 0.3, in one session.
. "$ROOT/checks/compat/common/cli.sh"

absent=tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4
proxy=socks5h://127.0.0.1:1080
wait=(--wait "$PATIENCE")

echo "# the simulator"
check "sweep --set" bounded "$sim" sweep "$COMPAT/0.3/cli/scenarios/invites.toml" --seeds 3..3 --jobs 1 \
    --set topology.loss=0%,1% --invariants-only --out swept --overwrite
check "each value has a run" is "$(wc -l <swept/outcomes.jsonl)" 2
check "report names the key" says topology.loss "$sim" report swept --markdown

echo "# hybrid encryption"
run ann --listen 127.0.0.1:4001 --name Ann --metrics 127.0.0.1:4000
run ben --listen 127.0.0.1:4002 --name Ben --seed "${peer[ann]}" --hybrid-only
run cat --listen 127.0.0.1:4003 --name Cat --seed "${peer[ann]}"
as ben name Ann "${address[ann]}" >/dev/null
for who in ben cat; do as ann name "${who^}" "${address[$who]}" >/dev/null; done
check "send --require-hybrid" has_keys send as ben --json send Ann hello --require-hybrid "${wait[@]}"
check "it says so" holds '.protection == "hybrid"'
check "port --require-hybrid" has_keys port as ann --json port org.example.chat --allow Ben --require-hybrid
check "no key: 3" code 3 as ben send $absent later --require-hybrid --wait 1
check "it waits for one" until_true reports .awaits_key ben outbox
check "outbox" has_keys outbox as ben --json outbox
check "unpin" has_keys unpin as ben --json unpin $absent

echo "# safety numbers"
check "verify" has_keys verify as ben --json verify Ann
check "it has 60 digits" holds '(.digits | test("^[0-9]{60}$")) and (.verified | not)'
check "verify DIGITS" reports .verified ann verify Ben "$(field .digits)"
check "other digits: 1" code 1 as ann verify Cat "$(field .digits)"
check "verify lists them" has_keys verified as ann --json verify
check "names" has_keys names as ann --json names
check "listen" has_keys listen as ann --json listen --count 1
check "it has the mark" holds '.verified and .protection == "hybrid"'
check "peers knows the protection" until_true reports '.verified and .protection == "hybrid"' ann peers
check "peers" until_true has_keys peers as ann --json peers
check "verify --qr" says █ as ben verify Ann --qr
check "verify --confirm" reports .verified ben verify Ann --confirm
check "verify --remove" reports '.verified == false' ben verify Ann --remove

echo "# status, invites and tools"
# Which frames were dropped is a matter of chance.
status() { as ann --json status | jq 'del(.drops[])'; }
check "status" has_keys status status
check "metrics" keeps metrics.txt metrics
check "invite --page" has_keys invite as ann --json invite --at 127.0.0.1:4001 --page https://page.example/
check "it is a link" grep -F 'https://page.example/#' "$work/json"
mkdir shared
check "the MCP tools and their fields" keeps tools.txt tool_fields

echo "# files"
mkdir folder
echo "a note" >folder/note
echo "a list" >list
ln -s note folder/link
# offer_of NAME: prints the id of the offer that waits at Ben.
offer_of() { as ben --json get | jq -enr --arg name "$1" 'inputs | select(.name == $name and .state == "offered").id'; }
check "send --skip-unsendable" has_keys send-file as ann --json send Ben --file folder --skip-unsendable --no-wait
check "it names the link" jq -en 'any(inputs; .skipped | length == 1)' "$work/json"
check "get makes the folder of --into" has_keys get as ben --json get Ann --into in
check "it is whole" cmp folder/note in/folder/note
check "send takes several files" as ann send Ben --file folder/note --file list --no-wait
for name in note list; do check "the $name is offered" until_true offer_of $name; done
echo "taken" >in/list
check "get --rename" as ben get "$(offer_of list)" --into in --rename
check "both are kept" is "$(cat in/list "in/list (1)")" $'taken\na list'
check "get --stdout" is "$(as ben get "$(offer_of note)" --stdout 2>/dev/null)" "a note"
check "send --file -" given piped as ann send Ben --file - --no-wait
check "it is whole" is "$(as ben get Ann --stdout 2>/dev/null)" piped

echo "# groups"
check "create" as ann group create club
check "invite takes several people" as ann group invite club Ben Cat
for who in ben cat; do check "$who accepts" until_true as $who group accept club "${wait[@]}"; done
check "post --skip-unsendable" has_keys group-post as ann --json group post club --file folder --skip-unsendable "${wait[@]}"
check "Ben has the post" until_true says folder as ben group read club
check "read" has_keys group-read as ben --json group read club
check "get NAME --rename" as ben group get club folder --into in --rename
check "it is whole" cmp folder/note "in/folder (1)/note"
check "admin --owner" has_keys group-admin as ann --json group admin club Ben --owner
check "Ben owns it" until_true reports ".owner == \"${address[ben]}\"" ben group list
check "admin --force" as ben group admin club "${address[cat]}" --force

echo "# programs and grants"
# shellcheck disable=SC2016  # the program's shell expands it
behind caller ann expose --as caller --allow Ben -- sh -c 'read -r _; echo "called by $TOM_CALLER"'
check "expose a program" prints caller
check "TOM_CALLER" says "called by ${address[ben]}" given hi as ben connect Ann/caller
check "grant --topic" has_keys grant as ann --json grant Cat caller --topic
check "it opens no service: 1" code 1 given hi as cat connect "${address[ann]}/caller" --grant "$(field .grant)"
stop caller
behind bot ann bot --allow Ben --port org.example.chat --only-sessions
check "a message to the bot's port" as ben send Ann echo --port org.example.chat "${wait[@]}"
check "it answers" hears ben echo
stop bot

echo "# a backup's grants, and the lock"
echo "correct horse battery staple" >first
echo "another long passphrase" >second
check "backup" has_keys backup as ann --json backup backup --passphrase-file first
for who in ann ben cat; do stop $who; done
check "restore" has_keys restore as moved --json restore backup --passphrase-file first
run moved --listen 127.0.0.1:4001
check "grants" has_keys grants as moved --json grants
check "it is shut" holds .shut
check "grants --confirm" has_keys grants-confirm as moved --json grants --confirm
check "it is open" reports '.shut | not' moved grants
stop moved
check "lock" has_keys lock as ben --json lock --passphrase-file first
check "no passphrase: 2" code 2 bounded setsid --wait "$tom" --data ben names
check "lock --print" says "${address[ann]}" as ben lock --print names --unlock-command "cat first"
check "lock --change" as ben lock --change --passphrase-file first --new-passphrase-file second
TOM_UNLOCK_COMMAND="cat second" check "TOM_UNLOCK_COMMAND" as ben lock --change --new-unlock-command "cat first"
TOM_PASSPHRASE=$(cat first) check "lock --undo" as ben lock --undo
check "it is plain again" says "${address[ann]}" as ben names

echo "# the proxy"
run dan --proxy $proxy --seed "${peer[ann]}"
check "status says that it is down" until_true reports ".proxy == \"$proxy\" and .proxy_fails" dan status
stop dan
run dan --proxy none --listen 127.0.0.1:4004
check "--proxy none" shows dan '.proxy == null'
check "service install --print" says --hybrid-only as gil service install --print --proxy $proxy --hybrid-only

echo "# commands that are nodes themselves"
flags=(--seed "${peer[dan]}" --proxy "$proxy" --hybrid-only)
# Some of them need a terminal, and others an input that stays open.
for command in "send $absent hi" "trace $absent" "chat $absent" "stress $absent" "get $absent" "bot --anybody" listen mcp ui; do
    read -ra words <<<"$command"
    who=own-${words[0]}
    used "${words[@]}" "${flags[@]}"
    tmux -f /dev/null -S "$who.tmux" new-session -d "$tom" --data "$work/$who" "${words[@]}" "${flags[@]}"
    check "${words[0]} saves the proxy" until_true grep -qF $proxy "$who/config.toml"
    tmux -S "$who.tmux" kill-server 2>/dev/null
done
mkdir page
echo "a page" >page/index.html
behind web own-web web --page page --port 0 --seed "${peer[dan]}" --proxy none --hybrid-only
check "web" prints web http://

# That can change only with what is written down.
[ -z "$save" ] || check "every new flag is used" uses_new_flags 0.3
