# usage: bash hello.sh DATA_DIR ADDRESS TEXT
# Bash has no Unix sockets, so this uses TCP. Start the node with --api 127.0.0.1:0.
set -euo pipefail
exec 3<>"/dev/tcp/$(jq -r '.address | sub(":"; "/")' "$1/api.json")"
next() { read -r line <&3 && jq -r "if .error then error(.error) else $1 end" <<<"$line"; }
jq -c '{do: "auth", token}' "$1/api.json" >&3
[ "$(next .node_token)" = "$(jq -r .node_token "$1/api.json")" ]
printf '{"do":"send","to":"%s","hex":"%s","wait_ms":60000}\n' "$2" "$(printf %s "$3" | od -An -v -tx1 | tr -d ' \n')" >&3
next empty; next .state # the first answer: accepted
echo '{"do":"listen","confirm":true}' >&3
next empty; next .message.text # the first answer: listening
echo '{"do":"taken"}' >&3
