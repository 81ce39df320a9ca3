"""usage: show.py TOM IMAGE. `examples/firmware/run` runs this. Everything stays on loopback."""

import getpass
import json
import socket
import subprocess
import sys
import time
from pathlib import Path

from bench import Bench, open_bench, sizes, wait_for

BRIDGE = Path(__file__).resolve().parents[1] / "mqtt" / "bridge.py"
OUTAGE_S = 60
# A topic would break if it had this name in it.
NAME = "attic/#+ north"


def start_broker(bench: Bench, port: str) -> None:
    settings = f"listener {port} 127.0.0.1\nallow_anonymous true\nuser {getpass.getuser()}\n"
    (bench.folder / "broker.conf").write_text(settings + "persistence true\nautosave_interval 1\n")
    bench.start("broker", "mosquitto", "-c", "broker.conf")
    wait_for("the broker", lambda: any(line.endswith(" running") for line in bench.lines("broker")))


def free_port() -> str:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return str(server.getsockname()[1])


def show(bench: Bench, image: str) -> None:
    port = free_port()
    client = ["-h", "127.0.0.1", "-p", port, "-q", "1"]
    start_broker(bench, port)
    bench.start("subscriber", "mosquitto_sub", *client, "-c", "-i", "show", "-v", "-t", "#")
    gateway = bench.start_node("gateway", "--listen", "127.0.0.1:0")
    # In QEMU's network, 10.0.2.2 is this machine's loopback.
    udp = gateway["listen"].replace("127.0.0.1", "10.0.2.2")
    bench.tom("gateway", "provision", "page.bin", "--gateway", gateway["address"], "--udp", udp, "--every", "5")
    bench.start_board(image, "user")
    sensor = wait_for("the sensor's address", lambda: bench.lines("board", "address "))[0]
    print(f"An emulated Cortex-M4 with FreeRTOS and lwIP has made its key. Its label: {sensor}")

    topic = f"tom/{sensor}"
    (bench.folder / "sensors.txt").write_text(f"{sensor} {NAME}\n")
    subprocess.run(["mosquitto_pub", *client, "-t", f"{topic}/command", "--retain", "-m", "stale"], check=True)
    wait_for("the subscriber", lambda: bench.lines("subscriber", topic))
    bench.tom("stranger", "send", "--listen", "127.0.0.1:0", gateway["peer"], "not listed")
    bench.start("bridge", sys.executable, str(BRIDGE), "gateway", "sensors.txt", "--broker", "127.0.0.1", "--port", port)

    def published() -> list[str]:
        return bench.lines("subscriber", f"{topic}/reading ")

    print(f"mosquitto_sub: {topic}/reading {wait_for('a reading', published)[0]}")
    found = wait_for("discovery", lambda: bench.lines("subscriber", f"homeassistant/device/{sensor}/config "))
    assert json.loads(found[0])["device"]["name"] == NAME

    subprocess.run(["mosquitto_pub", *client, "-t", f"{topic}/command", "-m", "heat on"], check=True)
    proof = wait_for("a proof", lambda: [it for it in bench.lines("subscriber", topic) if '"delivered": true' in it])
    print(f"mosquitto_pub sent `heat on`, and the sensor got it when it woke: {topic}{proof[0]}")

    print(f"The broker is killed for {OUTAGE_S} s.", flush=True)
    # Right after a reading, so that the broker itself holds none.
    count = len(published())
    wait_for("another reading", lambda: len(published()) > count)
    bench.kill("broker")
    before = len(bench.lines("board", "proven"))
    time.sleep(OUTAGE_S)
    wait_for("proofs without a broker", lambda: len(bench.lines("board", "proven")) > before + 1)
    during = len(bench.lines("board", "proven")) - before
    readings = bench.lines("board", "reading ")
    start_broker(bench, port)
    wait_for("every reading", lambda: set(readings) <= set(published()))
    assert bench.lines("board", "command ") == ["heat on"]
    assert not any("not listed" in line for line in bench.lines("subscriber"))
    print(f"{during} readings were proven meanwhile. All {len(readings)} have reached mosquitto_sub.")
    flash, ram = sizes(image)
    print(f"The whole image takes {flash // 1000} kB of flash and {ram // 1000} kB of RAM, with its task's stack.")


if __name__ == "__main__":
    with open_bench(sys.argv[1]) as running:
        show(running, sys.argv[2])
