"""Runs a libtorrent node at each IP:PORT given, until its input ends. Prints a line once they know each other.

It needs Debian's own Python, for which python3-libtorrent is built.
"""

import os
import sys
import time
from typing import Any

import libtorrent

# The limits of the DHT keep their defaults.
SETTINGS = {
    "dht_bootstrap_nodes": "",
    "enable_lsd": False,
    "enable_natpmp": False,
    "enable_upnp": False,
    "alert_mask": 0,
    "tick_interval": 1000,
}
ROUNDS = 60


def known_nodes(session: Any) -> int:
    session.post_dht_stats()
    session.wait_for_alert(1000)
    reports = [it for it in session.pop_alerts() if isinstance(it, libtorrent.dht_stats_alert)]
    return sum(bucket["num_nodes"] for report in reports[-1:] for bucket in report.routing_table)


def introduce(sessions: dict[str, Any]) -> None:
    """Fills the routing tables, which left alone gain one node in 5 s."""
    for _ in range(ROUNDS):
        lacking = [place for place, session in sessions.items() if known_nodes(session) < len(sessions) * 2 // 3]
        if not lacking:
            return
        for place in lacking:
            for other in sessions.keys() - {place}:
                host, port = other.split(":")
                sessions[place].add_dht_node((host, int(port)))
        time.sleep(1)
    sys.exit("the routing tables did not fill")


def main(places: list[str]) -> None:
    # Each session would parse the system's certificates, which is most of the CPU time of a start.
    os.environ["SSL_CERT_FILE"] = os.devnull
    sessions = {it: libtorrent.session(SETTINGS | {"listen_interfaces": it}) for it in places}
    introduce(sessions)
    print("ready", flush=True)
    sys.stdin.read()


if __name__ == "__main__":
    main(sys.argv[1:])
