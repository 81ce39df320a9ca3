#!/bin/bash
# beside-tcp.sh NAME DELAY_MS LOSS_PERCENT QUEUE_PACKETS THERE BACK [relayed]: a file and one TCP flow share an emulated path.
# TCP begins 3 s after the file, or before it with FIRST=tcp. Needs root, cc and Python; takes 70 s.
# Right: from the 10th to the 60th second, each has a quarter of what both have.
paths=$(dirname "$(readlink -f "$0")")
. "$paths/lib.sh"

start_file() {
  "$TOM" --data "$W/b" get "$A" --into "$W/into" >/dev/null 2>&1 &
  PIDS+=($!)
}
start_tcp() {
  on h1 timeout 62 python3 -c '
import socket
sender = socket.socket()
sender.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"cubic")
sender.connect(("10.9.1.2", 5000))
while True:
    sender.sendall(bytes(65536))' 2>/dev/null &
  PIDS+=($!)
}
tcp_arrived() { on h2 ss -Hti sport = 5000 | sed -n 's/.*bytes_received:\([0-9]*\).*/\1/p'; }

on h2 timeout 70 python3 -c '
import socket
receiver = socket.create_server(("10.9.1.2", 5000)).accept()[0]
while receiver.recv(1 << 20):
    pass' &
PIDS+=($!)
sleep 1
kill -USR1 "$path"
if [ "${FIRST:-}" = tcp ]; then
  start_tcp; sleep 3; start_file
else
  start_file; sleep 3; start_tcp
fi
sleep 7
file_before=$(arrived)
tcp_before=$(tcp_arrived)
sleep 50
file_rate=$((($(arrived) - file_before) / 50000))
tcp_rate=$((($(tcp_arrived) - tcp_before) / 50000))
((tcp_rate > 0)) || verdict 2 "not judged: TCP has not run"
share=$((100 * file_rate / (file_rate + tcp_rate)))
((share >= 25 && share <= 75))
verdict $? "$1: the file has $file_rate kB/s and TCP $tcp_rate, so its share is $share %"
