# shellcheck shell=bash
# The order between two releases, each way: across a restart of the sender, a gap, and a restart of the recipient.
. "$ROOT/checks/compat/common/interop.sh"

# write FIRST END: Ann writes these numbers to Ben. Their ids are added to the file `ids`.
write() {
    bounded python3 -I -S -c '
import json, socket, sys
node = socket.socket(socket.AF_UNIX)
node.connect("ann/control")
answers = node.makefile()
for number in range(int(sys.argv[2]), int(sys.argv[3])):
    request = {"do": "submit", "to": sys.argv[1], "hex": str(number).encode().hex()}
    node.sendall(json.dumps(request).encode() + b"\n")
    print(json.loads(answers.readline())["id"])' "${address[ben]}" "$@" >>ids
}

start_ann() { run ann "$1" --listen 127.0.0.1:5001; }
start_ben() { run ben "$1" --listen 127.0.0.1:5002 --seed "${peer[ann]}"; }
none_waits() { [ -z "$(as ann --json outbox)" ]; }

# reads_in_order COUNT FILTER: so many different messages come. Those that the filter keeps are in order.
reads_in_order() {
    as ben --json listen --count "$1" >heard
    jq -es --argjson count "$1" "(map(.text) | unique | length) == \$count
        and (map(select($2) | .text | tonumber) | . == sort)" heard || { jq -j '.text, " "' heard; return 1; }
}

# backlog SENDER RECIPIENT: Ben is away, while Ann writes before and after a restart.
backlog() {
    stop ben
    : >ids
    check "$1 writes" write 0 150
    stop ann
    start_ann "$1"
    check "$1 writes after a restart" write 150 300
    [ -z "${recalls:-}" ] || check "$1 recalls the second" as ann recall "$(sed -n 2p ids)"
    start_ben "$2"
    check "$2 proves all" until_true none_waits
}

for mix in "old new" "new old"; do
    read -r sender recipient <<<"$mix"
    start_ann "$sender"
    start_ben "$recipient"
    check "$recipient writes to $sender" as ben send "${address[ann]}" hello --wait "$PATIENCE" || finish

    backlog "$sender" "$recipient"
    check "$mix: a restart of the sender keeps the order" reads_in_order 300 true

    recalls=1 backlog "$sender" "$recipient"
    if [ "$recipient" = new ]; then
        stop ben
        start_ben new
        check "$mix: so do a gap and a restart of the recipient" reads_in_order 299 true
    else
        # The release guesses where a sender has skipped, and forgets its marks at a restart.
        check "$mix: after a gap, what is overtaken is marked" reads_in_order 299 '.late | not'
    fi
    start_over
done
