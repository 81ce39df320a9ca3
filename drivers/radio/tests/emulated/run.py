"""End-to-end tests on the emulator. `.ci/steps/radio` runs them. They mostly wait, so they run side by side."""

import fcntl
import json
import os
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lab import FAST, Lab, Node, poll_for

# The airtime of an hour at 1 %, in milliseconds.
ONE_PERCENT = 36_000


def reticulum_accepts_the_emulator_and_proves_messages_over_it(lab: Lab) -> None:
    script = Path(__file__).with_name("reticulum_peer.py")
    a, b = (lab.start(f"rns{it.name}", sys.executable, script, lab.folder / it.name, it) for it in lab.emulate(2))
    a.write_line(b.next_line())
    b.write_line(a.next_line())
    # RSSI, SNR, preamble and airtime limit, as Reticulum reads them.
    assert a.next_line() == b.next_line() == "-90 6.0 94 1.0"


def two_nodes_without_ip_prove_messages_both_ways_despite_loss(lab: Lab) -> None:
    a, b = (Node(lab, it.name, "--closed", "--radio", it, *FAST) for it in lab.emulate(2, loss=10))
    a.prove(b, "hello")
    b.prove(a, "long " * 400)
    for number, node in enumerate((a, b)):
        sent = lab.airtime(number)
        status = node.ask("status")
        radio = status["radio"]
        assert sent <= radio["airtime_ms"] <= radio["budget_ms"] == ONE_PERCENT, (sent, radio)
        assert (status["links"], radio["rssi_dbm"], radio["snr_db"]) == ([], -90, 6), status
    schema = json.loads((Path(__file__).parents[3] / "node/api/schema.json").read_text())
    assert set(a.radio()) == set(schema["$defs"]["status"]["properties"]["radio"]["properties"])
    assert "868.3 MHz, 500 kHz, SF7, 14 dBm" in a.run("status").stdout


def a_sensor_and_a_phone_talk_through_a_gateway(lab: Lab) -> None:
    ports = lab.emulate(2)
    tape = lab.folder / "tape"
    relay = Node(lab, "relay")
    gateway = Node(lab, "gateway", "--seed", relay.peer, "--radio", ports[0], *FAST, "--tape", tape)
    phone = Node(lab, "phone", "--seed", relay.peer, "--phone")
    poll_for("a home", lambda: phone.ask("status")["network"]["homes"])
    sensor = lab.start("sensor", os.environ["SENSOR"], ports[1], phone.address, 7, 500)
    address = sensor.next_line().split()[-1]
    reading = phone.ask("listen", "--count", "1")
    assert (reading["from"], reading["text"]) == (address, "21.5 C")
    assert sensor.next_line() == "proven"
    assert poll_for("a guest", gateway.guests) == [address]
    phone.ask("send", "--wait", "120", address, "thanks")
    assert sensor.next_line() == "answer: thanks"
    assert max(lab.airtime(0), lab.airtime(1)) <= ONE_PERCENT
    assert len([json.loads(line) for line in tape.read_text().splitlines() if line.strip()]) > 10


def a_sleeper_gets_a_command_at_its_next_reading_also_after_a_restart(lab: Lab) -> None:
    ports = lab.emulate(2)
    neighbour = Node(lab, "neighbour")
    options = ["--seed", neighbour.peer, "--radio", ports[0], *FAST]
    gateway = Node(lab, "gateway", *options)
    page = lab.folder / "page.bin"
    gateway.ask("provision", str(page), "--gateway", gateway.address, "--to", neighbour.address, "--radio", *FAST)
    sleeper = lab.start("sleeper", os.environ["SLEEPER"], ports[1], page)
    address = sleeper.next_line().split()[-1]
    sleeper.write_line("21.5 C")
    assert sleeper.next_line() == "proven"
    assert poll_for("a guest", gateway.guests) == [address]

    def packets_without_notices() -> int:
        """A gateway calls and sends beacons for a while after its start."""
        return sum(it["hex"][12:14] not in ("41", "42") for it in lab.packets())

    def commands(sender: Node, text: str) -> None:
        lab.wait_for_silence(10)
        packets = packets_without_notices()
        assert sender.run("send", "--wait", "10", address, text).returncode == 3
        assert packets_without_notices() == packets
        sleeper.write_line("22.0 C")
        poll_for(text, lambda: f"command: {text}" in sleeper.lines())
        poll_for("its proof", lambda: not sender.request({"do": "outbox"}))

    commands(neighbour, "open")
    assert gateway.run("send", "--no-wait", address, "not from its owner").returncode == 0
    commands(neighbour, "from afar")
    gateway.process.terminate()
    gateway = Node(lab, "gateway", *options)
    assert gateway.guests() == [address]
    commands(neighbour, "close")
    assert "command: not from its owner" not in sleeper.lines()


def idle_gateways_in_the_open_network_send_nothing(lab: Lab) -> None:
    ports, relay = lab.emulate(2), Node(lab, "relay")
    # A gateway that hears no other calls three times, which takes minutes. These two find each other.
    a, b = (Node(lab, it.name, "--seed", relay.peer, "--radio", it, *FAST) for it in ports)
    phone = Node(lab, "phone", "--seed", relay.peer, "--phone")
    poll_for("guests", lambda: a.guests() and b.guests())
    # A call may get its beacon 22 s later.
    lab.wait_for_silence(25)
    before = len(lab.packets())
    for one, other in ((phone, a), (a, phone), (a, b), (b, relay), (relay, phone)):
        one.prove(other, "over IP")
    time.sleep(20)
    assert lab.packets()[before:] == []


def a_link_over_ip_replaces_that_of_a_guest(lab: Lab) -> None:
    ports = lab.emulate(2)
    # RTE-29 would close an IP link that the higher key has dialled. One of the two rounds has such a link.
    for turn in (1, -1):
        nodes = [Node(lab, it.name, "--closed", "--radio", it, *FAST) for it in ports]
        one, other = nodes[::turn]
        poll_for("a guest", one.guests)
        assert one.request({"do": "dial", "peer": other.peer}) == {"ok": True}
        one.prove(other, "ip " * 1000)
        other.prove(one, "ip " * 1000)
        assert all(len(it.ask("status")["links"]) == 1 for it in nodes)
        for node in nodes:
            node.process.terminate()
    assert max(len(it["hex"]) // 2 for it in lab.packets()) < 200


def the_duty_cycle_holds_across_a_restart_and_send_names_the_wait(lab: Lab) -> None:
    ports = lab.emulate(2)
    options = ["--closed", "--sf", "7", "--duty", "0.1%", "--radio"]
    a, b = (Node(lab, it.name, *options, it) for it in ports)
    done = a.run("--json", "send", "--wait", "0", b.address, "x" * 3000)
    assert done.returncode == 3 and "it may leave in" in done.stderr, done.stderr
    # It needs the airtime of two hours. The budget counts in minutes.
    assert 59 <= json.loads(done.stdout)["radio_wait_ms"] // 60_000 <= 61, done.stdout
    poll_for("the budget to be used", lambda: a.radio()["wait_ms"] > 3_000_000 and lab.airtime(0) > 2_000)
    lab.wait_for_silence(5)
    assert lab.airtime(0) <= a.radio()["airtime_ms"] <= 3_600
    assert a.ask("send", "--no-wait", b.address, "behind it")["radio_wait_ms"] > 3_000_000
    a.process.terminate()
    # Many boards forget their airtime when the port is opened, so the node must not.
    lab.emulator.write_line("restart 0")
    a = Node(lab, ports[0].name, *options, ports[0])
    assert a.radio()["airtime_ms"] > 2_000
    lab.wait_for_silence(10)
    assert lab.airtime(0) <= a.radio()["airtime_ms"] <= 3_600


def a_modem_keeps_the_duty_cycle_for_a_node_that_has_lost_its_count(lab: Lab) -> None:
    ports = lab.emulate(2)
    options = ["--closed", "--sf", "7", "--duty", "0.1%", "--radio"]
    a, b = (Node(lab, it.name, *options, it) for it in ports)
    a.run("send", "--wait", "0", b.address, "x" * 3000)
    poll_for("the budget to be used", lambda: a.radio()["wait_ms"] > 3_000_000 and lab.airtime(0) > 2_000)
    a.ask("send", "--no-wait", b.address, "behind it")
    a.process.terminate()
    (lab.folder / "0/airtime").unlink()
    a = Node(lab, ports[0].name, *options, ports[0])
    poll_for("the modem's limit", lambda: a.radio()["modem"] == "spent")
    lab.wait_for_silence(10)
    assert lab.airtime(0) <= 3_600


def a_node_outlives_its_modem_and_finds_it_again(lab: Lab) -> None:
    a, b = (Node(lab, it.name, "--closed", "--radio", it, *FAST) for it in lab.emulate(2))
    lab.emulator.write_line("unplug 0")
    lab.emulator.write_line("restart 1")
    poll_for("the loss", lambda: a.radio()["modem"] == "lost")
    assert "is it plugged in?" in a.run("status").stdout
    a.ask("send", "--no-wait", b.address, "meanwhile")
    lab.emulator.write_line("plug 0")
    assert b.ask("listen", "--count", "1")["text"] == "meanwhile"
    for node in (a, b):
        assert all(it in node.errors() for it in ("is lost", "works again"))


def a_modem_that_is_late_mute_or_retuned_counts_as_lost_until_it_works(lab: Lab) -> None:
    ports = lab.emulate(2)
    lab.emulator.write_line("ce 1\nunplug 0")
    poll_for("the port to go", lambda: not ports[0].exists())
    a, b = (Node(lab, it.name, "--closed", "--radio", it, "--region", "us915", "--duty", "5%") for it in ports)
    assert a.radio()["modem"] == "lost"
    lab.emulator.write_line("plug 0\nmute 1")
    poll_for("the loss", lambda: b.radio()["modem"] == "lost")
    lab.emulator.write_line("restart 1\nretune 0")
    poll_for("the warning", lambda: "changed the modem's frequency" in a.errors())
    a.prove(b, "hello")
    assert all(it in b.errors() for it in ("keeps no airtime limit", "stopped answering"))
    assert "915 MHz, 500 kHz, SF9, 14 dBm" in a.run("status").stdout


def no_packet_outlasts_the_dwell_time_and_an_assumed_region_is_named(lab: Lab) -> None:
    ports = lab.emulate(3)
    a, b = (Node(lab, it.name, "--closed", "--radio", it, "--region", "AS923", "--sf", "8") for it in ports[:2])
    a.prove(b, "long " * 100)
    assert 350 < max(it["airtime_ms"] for it in lab.packets()) <= 400
    assert "assumes" not in a.errors()
    assert "assumes the region EU868" in Node(lab, "c", "--closed", "--radio", ports[2]).errors()


def wrong_options_and_modems_are_refused_with_advice(lab: Lab) -> None:
    port, tnc, taken = lab.emulate(3)
    lab.emulator.write_line("tnc 1")
    lock = os.open(taken, os.O_RDONLY | os.O_NOCTTY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    ours, mute = os.openpty()
    tom = [os.environ["TOM"], "--data", str(lab.folder / "data")]
    cases: list[tuple[list[object], int, str]] = [
        ([os.ttyname(mute)], 1, "no RNode answers"),
        ([port, "--frequency", "869.525", "--power", "22"], 1, "power in dBm is 17 instead of 22"),
        ([port, "--bandwidth", "100"], 1, "is 125000 instead of 100000"),
        ([tnc], 1, "rnodeconf --normal"),
        ([taken], 1, "the port is in use"),
        ([port, "--region", "US915", "--bandwidth", "125"], 2, "no channel under 500 kHz"),
        ([port, "--region", "AS923", "--sf", "12"], 2, "may last only 400 ms"),
        ([port, "--duty", "10%"], 2, "--frequency 869.525"),
        ([port, "--sf", "12", "--bandwidth", "7.8", "--duty", "0.1%"], 2, "one packet an hour"),
    ]
    for options, code, advice in cases:
        words = [*tom, "node", "--closed", "--listen", "127.0.0.1:0", "--radio", *map(str, options)]
        done = subprocess.run(words, capture_output=True, text=True, timeout=60)
        assert done.returncode == code and advice in done.stderr, done
    os.close(ours)
    os.close(mute)
    os.close(lock)
    assert lab.packets() == []
    words = [*tom, "service", "install", "--print", "--radio", "modem", "--duty", "10%", "--frequency", "869.525"]
    unit = subprocess.check_output(words, text=True, cwd=lab.folder)
    assert f'"--radio={lab.folder.resolve()}/modem" "--duty=10%%" "--frequency=869.525"' in unit, unit


def run(test: Callable[[Lab], None]) -> bool:
    words = sys.argv[1:]
    if words and not any(it in test.__name__ for it in words):
        return True
    with tempfile.TemporaryDirectory() as folder:
        lab, started, failure = Lab(Path(folder)), time.monotonic(), ""
        try:
            test(lab)
        except Exception:
            failure = traceback.format_exc()
        finally:
            lab.end()
        packets = lab.packets()
        cost = f"{len(packets)} packets, {sum(it['airtime_ms'] for it in packets):.0f} ms on the air"
        head = f"{'FAILED' if failure else 'ok'}  {test.__name__} ({time.monotonic() - started:.0f} s, {cost})\n"
        print(head + failure + (lab.story() if failure or words else ""), end="", flush=True)
    return not failure


OURS = [
    two_nodes_without_ip_prove_messages_both_ways_despite_loss,
    a_sensor_and_a_phone_talk_through_a_gateway,
    a_sleeper_gets_a_command_at_its_next_reading_also_after_a_restart,
    idle_gateways_in_the_open_network_send_nothing,
    a_link_over_ip_replaces_that_of_a_guest,
    the_duty_cycle_holds_across_a_restart_and_send_names_the_wait,
    a_node_outlives_its_modem_and_finds_it_again,
    a_modem_keeps_the_duty_cycle_for_a_node_that_has_lost_its_count,
    a_modem_that_is_late_mute_or_retuned_counts_as_lost_until_it_works,
    no_packet_outlasts_the_dwell_time_and_an_assumed_region_is_named,
    wrong_options_and_modems_are_refused_with_advice,
]

if __name__ == "__main__":
    with ThreadPoolExecutor(len(OURS)) as pool:
        passed = run(reticulum_accepts_the_emulator_and_proves_messages_over_it) and all(list(pool.map(run, OURS)))
    sys.exit(not passed)
