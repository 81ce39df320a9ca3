# shellcheck shell=bash
# Takes a topic's cursor, which a reader has kept. It marks the last publication of Ann that the reader has had.
# shellcheck source=../common/folders.sh
. "$ROOT/checks/compat/common/folders.sh"

# publishes [CURSOR]: Ann publishes, and this prints that as she then reads it. A subscription ends with its connection.
publishes() {
    bounded python3 -I -S -c '
import json, socket, sys
node = socket.socket(socket.AF_UNIX)
node.connect("ann/control")
answers = node.makefile()
def ask(**request):
    node.sendall(json.dumps(request).encode() + b"\n")
    return json.loads(answers.readline())
topic = ask(do="subscribe", name="news")["topic"]
ask(do="publish", topic=topic, hex="6869")
print(json.dumps(ask(do="publications", topic=topic, cursor=sys.argv[1] or None, wait=True)[-1]))' "${1:-}"
}
comes() { publishes "${2:-}" | jq -en "input | debug | .hex == \"6869\" and (.repeat | not) and $1"; }

node_of_ann() { node ann "$tom" --listen 127.0.0.1:5001 --no-store; }

if [ -n "$save" ]; then
    node_of_ann
    publishes | jq -r .cursor >cursor
    check "there is a cursor" grep -xE '[0-9a-f]+' cursor
    stop ann
    # The clock then goes on an hour too early, so that her next publication is older than the marked one.
    echo $(($(date +%s) - 3600)) >when
    pack folders cursor ann/identity
    finish
fi

unpack folders
node_of_ann
check "with the cursor, an older publication is late" comes .late "$(cat cursor)"
check "without it, it is not" comes '(.late | not)'
