# shellcheck shell=bash
# Opens folders with a recall under way, a bare pin and a saved carrier.
#   Ann has recalled a message to Ben while its holders, Cat and Dan, were off. Her backup has become `restored`.
# shellcheck source=../common/folders.sh
. "$ROOT/checks/compat/common/folders.sh"

export TOM_PASSPHRASE="correct horse battery staple"
encryption() { answers "$1" "$2" "{\"do\":\"encryption\",\"address\":\"$(cat ben.id)\"}"; }
holds() { reports ".network.kept == $2" "$1" status; }

start_holders() {
    node cat "$tom" --listen 127.0.0.1:5003
    node dan "$tom" --listen 127.0.0.1:5004 --seed "${peer[cat]}"
}

if [ -n "$save" ]; then
    start_holders
    node ben "$tom" --listen 127.0.0.1:5002 --seed "${peer[cat]}"
    node ann "$tom" --listen 127.0.0.1:5001 --seed "${peer[cat]}"
    as ben id >ben.id
    check "Ann names Ben" as ann name Ben "${address[ben]}"
    check "they have a pair key" as ann send Ben hello --require-hybrid --wait "$PATIENCE"
    check "he reads" hears ben hello
    check "Ann pins Ben" until_true encryption .pinned ann
    check "a backup, which has pins but no keys" as ann backup "$work/ann.backup"
    stop ben
    id=$(as ann --json send Ben recalled --no-wait | jq -r .id)
    check "both hold her message" until_true reports '.holders == 2' ann outbox
    for who in cat dan; do stop $who; done
    check "she recalls it" as ann recall "$id"
    stop ann

    check "the backup opens" as restored restore "$work/ann.backup"
    node restored "$tom" --listen 127.0.0.1:5005
    # Its record is only loaded with the others: no check looks at its effect.
    check "it stops slowing strangers" answers .ok restored '{"do":"slow_strangers","on":false}'
    stop restored
    echo 'carrier = ["exec:./line"]' >>restored/config.toml
    date +%s >when
    pack folders ben.id ann ben cat dan restored
    finish
fi

unpack folders
echo "# the recall"
start_holders
for who in cat dan; do check "$who still holds the message" reports '.network.kept > 0' $who status; done
node ann "$tom" --listen 127.0.0.1:5001 --seed "${peer[cat]}"
for who in cat dan; do check "the recall reaches $who" until_true holds $who 0; done
node ben "$tom" --listen 127.0.0.1:5002 --seed "${peer[cat]}"
check "a later message is proven" as ann send Ben later --wait "$PATIENCE"
check "it is the first that Ben gets" hears ben later
for who in ann ben dan; do stop $who KILL; done

echo "# the restored folder"
printf '#!/bin/sh\nexec "%s" --data "%s/cat" attach\n' "$tom" "$work" >line
chmod +x line
node restored "$tom" --listen 127.0.0.1:5005 --closed
check "it has the pin without a key" encryption '.pinned and .protection != "hybrid"' restored
check "its carrier leads to Cat" until_true reports "any(.links[]; .peer == \"${address[cat]}\")" restored status
