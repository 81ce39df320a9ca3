"""One Reticulum instance whose only interface is an RNode. With a second one it exchanges a message each way.

usage: reticulum_peer.py FOLDER PORT
"""

import sys
import threading
from pathlib import Path

import RNS

CONFIG = """
[reticulum]
enable_transport = No
share_instance = No
[logging]
loglevel = 2
[interfaces]
[[modem]]
type = RNodeInterface
enabled = yes
port = {port}
frequency = 868300000
bandwidth = 500000
txpower = 14
spreadingfactor = 7
codingrate = 5
airtime_limit_long = 1
"""
# Every byte that KISS escapes, and long enough for the modem to split it.
MESSAGE = bytes(range(256)) + b"\xdb\xdc\xdb\xdd\xc0\xc0"

folder = Path(sys.argv[1])
folder.mkdir()
(folder / "config").write_text(CONFIG.format(port=sys.argv[2]))
RNS.Reticulum(str(folder))
(modem,) = RNS.Transport.interfaces
assert modem.online, "Reticulum does not accept the modem"

received, proven = threading.Event(), threading.Event()
inbox = RNS.Destination(RNS.Identity(), RNS.Destination.IN, RNS.Destination.SINGLE, "tom", "test")
inbox.set_proof_strategy(RNS.Destination.PROVE_ALL)
inbox.set_packet_callback(lambda data, _: received.set() if data == MESSAGE else None)
print(inbox.hash.hex(), flush=True)
other = bytes.fromhex(input())

for _ in range(20):
    if not received.is_set():
        inbox.announce()
    if not proven.is_set() and (identity := RNS.Identity.recall(other)):
        to = RNS.Destination(identity, RNS.Destination.OUT, RNS.Destination.SINGLE, "tom", "test")
        RNS.Packet(to, MESSAGE).send().set_delivery_callback(lambda _: proven.set())
    if received.wait(3) and proven.wait(3):
        print(modem.r_stat_rssi, modem.r_stat_snr, modem.r_preamble_symbols, modem.r_lt_alock, flush=True)
        # The other may still need a proof.
        sys.stdin.read()
        break
