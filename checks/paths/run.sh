#!/bin/bash
# run.sh NAME DELAY_MS LOSS_PERCENT QUEUE_PACKETS THERE BACK [relayed]: a file, and then plain TCP, over one emulated path.
# THERE and BACK are traces (see README.md), or a fixed rate in Mbit/s. Needs root, cc and Python; takes 90 s.
# Right: the file has 85 % of the rate of TCP with CUBIC, and a short message beside it waits no longer than a ping beside TCP, plus 100 ms.
paths=$(dirname "$(readlink -f "$0")")
. "$paths/lib.sh"
median() { sort -n | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] + 0 }'; }

# Both are measured from second 5 to second 35 of the trace.
kill -USR1 $path; "$TOM" --data "$W/b" get "$A" --into "$W/into" >/dev/null 2>&1 & PIDS+=($!)
sleep 5; from=$(arrived)
for _ in $(seq 25); do { t a send "$B" hi 2>/dev/null || echo "delivered in 10000 ms"; } & sleep 1; done | awk '/^delivered/ { print $3 }' >"$W/waits" &
sleep 30; rate=$((($(arrived) - from) / 30000)); wait $!; stop a; stop b; waits=$(median <"$W/waits"); sleep 3

on h2 timeout 45 python3 -c '
import socket, threading, time
def echo(s=socket.socket(type=socket.SOCK_DGRAM)):
    s.bind(("10.9.1.2", 5000))
    while True: s.sendto(*s.recvfrom(99))
threading.Thread(target=echo, daemon=True).start()
c = socket.create_server(("10.9.1.2", 5000)).accept()[0]; begin, n = time.time(), 0
while (d := c.recv(1 << 20)) and time.time() < begin + 35: n += len(d) * (time.time() > begin + 5)
print(n // 30000)' >"$W/tcp" & PIDS+=($!); sleep 1; kill -USR1 $path
pings=$(on h1 timeout 40 python3 -uc '
import socket, threading, time
s = socket.socket(); s.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"cubic"); s.connect(("10.9.1.2", 5000))
u = socket.socket(type=socket.SOCK_DGRAM); u.connect(("10.9.1.2", 5000))
def ping():
    time.sleep(5)
    for _ in range(25): u.send(str(time.time()).encode()); time.sleep(1)
def hear():
    while True: sent = float(u.recv(99)); print(int(1000 * (time.time() - sent)))
for f in ping, hear: threading.Thread(target=f, daemon=True).start()
while True: s.sendall(bytes(65536))' 2>/dev/null | median); wait "${PIDS[-1]}"; plain=$(cat "$W/tcp")
((${plain:-0} > 0)) || verdict 2 "not judged: TCP has not run"
((100 * rate >= 85 * plain && waits <= pings + 100))
verdict $? "$1: the file has $rate kB/s, $((100 * rate / plain)) % of TCP's $plain; a message beside it takes $waits ms, a ping beside TCP $pings"
