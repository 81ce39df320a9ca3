"""usage: show.py TOM IMAGES. `examples/firmware/run` runs this. Everything stays on loopback."""

import getpass
import json
import socket
import subprocess
import sys
import time
from pathlib import Path

from bench import Bench, Owner, open_bench, sizes, through_nat, wait_for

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


def show_sensor(bench: Bench, image: str) -> None:
    port = free_port()
    client = ["-h", "127.0.0.1", "-p", port, "-q", "1"]
    start_broker(bench, port)
    bench.start("subscriber", "mosquitto_sub", *client, "-c", "-i", "show", "-v", "-t", "#")
    gateway = bench.start_node("gateway", "--listen", "127.0.0.1:0")
    bench.provision("gateway", gateway, through_nat(gateway["listen"]), "--every", "5")
    bench.start_board(image, "user")
    sensor = bench.board_address()
    print(f"An emulated Cortex-M4 with FreeRTOS and lwIP has made its key. Its label: {sensor}")

    topic = f"tom/{sensor}"
    (bench.folder / "sensors.txt").write_text(f"{sensor} {NAME}\n")
    subprocess.run(["mosquitto_pub", *client, "-t", f"{topic}/command", "--retain", "-m", "stale"], check=True)
    wait_for("the subscriber", lambda: bench.lines("subscriber", topic))
    bench.tom("stranger", "send", "--no-port-mapping", "--listen", "127.0.0.1:0", gateway["peer"], "not listed")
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


def show_switch(bench: Bench, image: str) -> None:
    first = bench.start_node("first", "--listen", "127.0.0.1:0")
    second = bench.start_node("second", "--listen", "127.0.0.1:0", "--seed", first["peer"])
    server = bench.start_node("server", "--listen", "127.0.0.1:0", "--seed", first["peer"], "--seed", second["peer"])
    bench.provision("server", first, through_nat(first["listen"]), "--to", server["address"])
    bench.erase_flash()
    bench.start_board(image, "user")
    owner = Owner(bench, "server", bench.board_address())

    def has_link(node: str) -> bool:
        return owner.device in json.dumps(json.loads(bench.tom(node, "--json", "status"))["links"])

    def relay() -> list[str]:
        return bench.lines("board", "relay ")

    owner.expect("started off")
    assert has_link("first")
    print("\nA switch listens behind a NAT, which QEMU's user network is. Its owner, a server beyond its gateway, got `started off`.")

    # Even the gateway is not its owner.
    bench.tom("first", "send", "--no-wait", owner.device, "on")
    burst = ["on", "off", "toggle", "toggle", "off", "on"]
    states = ["on", "off", "on", "off", "off", "on"]
    for command in burst:
        owner.submit(command.encode())
    owner.expect(*states)
    assert relay() == ["off", *states]
    print(f"The server sent `{' '.join(burst)}` without waiting. The relay and the reports went `{' '.join(states)}`.")

    owner.send(b"reboot")
    owner.expect("started on")
    print("It sent `reboot`, got the proof, and then `started on`.")

    owner.send(bench.provision("server", second, through_nat(second["listen"]), "--to", server["address"], file="new.bin"))
    owner.expect("page kept")
    bench.kill("first")
    print("It sent a page that names a second gateway, and got `page kept`. The first gateway is now stopped.")

    owner.send(b"off")
    owner.expect("off")
    owner.send(b"reboot")
    owner.expect("started off")
    assert relay() == ["off", *states, "on", "off", "off"]
    assert len(bench.lines("board", "address ")) == 3
    assert has_link("second")
    assert not has_link("server")
    print("`off` still arrived, and the new page outlived another reboot. The server has no link to the switch.")


if __name__ == "__main__":
    for show, program in ((show_sensor, "sensor"), (show_switch, "switch")):
        with open_bench(sys.argv[1]) as running:
            show(running, str(Path(sys.argv[2], program).resolve()))
