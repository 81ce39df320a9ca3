"""The bridge between a real mosquitto and real nodes. $TOM is the command."""

import json
import signal
import subprocess
import time
import unittest
from collections.abc import Callable
from typing import Any

from commands import MAX_FOR_ONE_SENSOR
from proxy import Filter, Proxy
from readings import MAX_LISTENERS, WINDOW
from rig import Rig, free_port, poll_for

CONNACK = 0x20
PUBLISH = 0x30
PUBACK = 0x40
SUBACK = 0x90


class BridgeTest(unittest.TestCase):
    def setUp(self) -> None:
        self.rig = Rig()
        self.addCleanup(self.rig.close)
        self.rig.start_gateway()
        self.sensor = self.rig.start_sensor("sensor")
        self.list = f"{self.sensor} Cellar door\n"
        self.reading = f"tom/{self.sensor}/reading"
        self.command = f"tom/{self.sensor}/command"
        self.delivery = f"tom/{self.sensor}/delivery"
        self.config = f"homeassistant/device/{self.sensor}/config"
        self.status = f"tom/{self.rig.gateway}/bridge"

    def tearDown(self) -> None:
        # `unittest --buffer` shows this only after a failure.
        print(self.rig.logs())

    def start(self, *settings: str, alter: Filter | None = None) -> None:
        self.rig.start_broker(*settings)
        self.rig.watch()
        options = []
        if alter:
            proxy = Proxy(self.rig.port, alter)
            proxy.start()
            self.addCleanup(proxy.close)
            options = ["--port", proxy.port]
        self.rig.start_bridge(self.list, *options)
        self.rig.await_published(self.config)

    def assert_carries(self, reading: str) -> None:
        self.rig.report("sensor", reading.encode())
        self.rig.await_published(self.reading, reading)

    def commands_until(self, last: str) -> list[str]:
        self.rig.publish(self.command, last)
        self.rig.await_line("sensor-got", last)
        return [line.split()[-1] for line in self.rig.lines("sensor-got", "do-")]

    def description(self) -> Any:
        return json.loads(self.rig.await_published(self.config))

    def allow(self, *topics: str) -> None:
        lines = [f"topic readwrite {it}\n" for it in ("homeassistant/#", *topics)]
        (self.rig.folder / "acl").write_text("".join(lines))


def once(is_it: Callable[[bytes, bool], bool]) -> Filter:
    """Ends the connection in place of the first such packet."""
    broken: list[bytes] = []

    def alter(packet: bytes, is_from_broker: bool) -> bytes | None:
        if broken or not is_it(packet, is_from_broker):
            return packet
        broken.append(packet)
        return None

    return alter


class ReadingTest(BridgeTest):
    def test_a_reading_comes_with_its_time(self) -> None:
        self.start()
        self.assert_carries("21.5")
        when = self.rig.await_published(f"tom/{self.sensor}/time")
        self.assertRegex(when, r"^\d{4}-\d\d-\d\dT")
        self.assertIn(f"time:{when}", self.rig.await_line("watcher", "\t21.5\t"))

    def test_a_reading_whose_connection_breaks_is_published_once(self) -> None:
        self.start(alter=once(lambda packet, _: packet.endswith(b"first")))
        self.assert_carries("first")
        self.assert_carries("second")
        self.assertEqual(self.rig.published(self.reading), ["first", "second"])
        self.rig.await_line("bridge", "lost the broker")

    def test_refused_readings_stop_nobody_and_come_once_allowed(self) -> None:
        new = self.rig.start_sensor("new")
        self.list += f"{new} New\n"
        self.allow(f"tom/{self.sensor}/#")
        self.start("acl_file acl")
        readings = [f"<{number}>" for number in range(WINDOW + 2)]
        for reading in readings:
            self.rig.report("new", reading.encode())
        self.rig.await_line("bridge", "refuses them: Not authorized")
        self.assert_carries("meanwhile")
        self.allow("tom/#")
        self.rig.processes["broker"].popen.send_signal(signal.SIGHUP)
        self.rig.await_published(f"tom/{new}/reading", readings[-1])
        self.assertEqual(self.rig.published(f"tom/{new}/reading"), readings)

    def test_a_long_queue_of_refused_readings_stops_nobody(self) -> None:
        new = self.rig.start_sensor("new")
        self.list += f"{new} New\n"
        self.rig.ask("gateway", do="set_name", address=new, name="New")
        for _ in range(1_500):
            self.rig.report("new", bytes(1_000))
        poll_for("the proofs", lambda: not self.rig.ask("new", do="outbox"))
        self.allow(f"tom/{self.sensor}/#")
        self.start("acl_file acl")
        self.assert_carries("behind them")

    def test_a_reading_above_the_packet_limit_stays_at_the_node(self) -> None:
        self.start("max_packet_size 2000")
        long = "<long>" * 400
        self.rig.report("sensor", long.encode())
        self.assert_carries("short")
        self.rig.await_line("bridge", "takes 2000")
        self.assertFalse(self.rig.lines("bridge", "lost the broker"))
        self.rig.kill("bridge")
        self.assertEqual(self.rig.read_inbox(1), [long])

    def test_a_reading_that_always_ends_the_connection_is_passed_over(self) -> None:
        self.start(alter=lambda packet, _: None if b"poison" in packet else packet)
        self.rig.report("sensor", b"poison")
        self.assert_carries("sound")
        self.rig.await_line("bridge", "stays at the node")

    def test_messages_of_an_unlisted_sender_stay_and_stop_nobody(self) -> None:
        self.rig.start_sensor("other")
        self.start()
        texts = [f"<{number}>" for number in range(WINDOW + 2)]
        for text in texts:
            self.rig.report("other", text.encode())
        poll_for("the proofs", lambda: not self.rig.ask("other", do="outbox"))
        self.assert_carries("behind them")
        self.assertEqual(self.rig.read_inbox(len(texts)), texts)

    def test_the_sensors_of_a_long_list_take_turns(self) -> None:
        last = self.rig.start_sensor("last")
        for number in range(MAX_LISTENERS):
            self.list += f"{self.rig.address_of(f's{number}')} S{number}\n"
        self.list += f"{last} Last\n"
        self.start()
        for reading in ("1", "2"):
            self.assert_carries(reading)
            self.rig.report("last", reading.encode())
            self.rig.await_published(f"tom/{last}/reading", reading)
        self.assertEqual(self.rig.published(self.reading), ["1", "2"])


class CommandTest(BridgeTest):
    def test_a_command_is_reported_as_delivered_only_with_its_proof(self) -> None:
        self.start()
        self.rig.kill("sensor")
        self.rig.kill("sensor-got")
        self.rig.publish(self.command, "do-heat")
        waiting = json.loads(self.rig.await_published(self.delivery))
        self.assertEqual((waiting["command"], waiting["delivered"]), ("do-heat", False))
        self.rig.kill("bridge")
        self.rig.start_bridge(self.list)
        self.rig.await_line("bridge", "connected to the broker")
        self.rig.start_sensor("sensor")
        proof = self.rig.await_published(self.delivery, '"delivered": true')
        self.assertEqual(json.loads(proof)["id"], waiting["id"])

    def test_a_command_whose_puback_is_lost_is_carried_out_once(self) -> None:
        self.start(alter=once(lambda it, is_down: it[0] == PUBACK and not is_down))
        self.rig.publish(self.command, "do-feed")
        self.rig.await_line("bridge", "repeat of a command")
        self.rig.publish(self.command, "do-feed")
        got = self.commands_until("do-last")
        self.assertEqual(got, ["do-feed", "do-feed", "do-last"])

    def test_a_command_expires_although_the_bridge_restarts_without_broker(
        self,
    ) -> None:
        self.start()
        self.commands_until("do-first")
        self.rig.kill("sensor")
        self.rig.kill("sensor-got")
        expiry = ["-D", "publish", "message-expiry-interval", "4"]
        self.rig.publish(self.command, "do-unlock", *expiry)
        self.rig.await_published(self.delivery, "do-unlock")
        self.rig.kill("bridge")
        self.rig.start_bridge(self.list, "--port", str(free_port()))
        poll_for("the recall", lambda: not self.rig.ask("gateway", do="outbox"))
        self.rig.kill("bridge")
        self.rig.start_bridge(self.list)
        self.rig.start_sensor("sensor")
        self.assertNotIn("do-unlock", self.commands_until("do-last"))

    def test_an_expired_command_is_reported(self) -> None:
        absent = self.rig.address_of("absent")
        self.list += f"{absent} Lock\n"
        self.start()
        expiry = ["-D", "publish", "message-expiry-interval", "2"]
        self.rig.publish(f"tom/{absent}/command", "unlock", *expiry)
        self.rig.await_published(f"tom/{absent}/delivery", '"expired"')

    def test_the_list_limits_the_life_of_a_command_without_expiry(self) -> None:
        absent = self.rig.address_of("absent")
        self.list += f"{absent} Lock\ncommand_life 3\n"
        self.start()
        self.rig.publish(f"tom/{absent}/command", "unlock")
        self.rig.await_published(f"tom/{absent}/delivery", '"pending"')
        self.rig.await_published(f"tom/{absent}/delivery", '"expired"')

    def test_too_many_commands_for_one_sensor_stop_no_other(self) -> None:
        absent = self.rig.address_of("absent")
        self.list += f"{absent} Lock\n"
        self.start()
        count = str(MAX_FOR_ONE_SENSOR + 1)
        self.rig.publish(f"tom/{absent}/command", "again", "--repeat", count)
        self.rig.await_published(f"tom/{absent}/delivery", "wait for this sensor")
        self.assertEqual(self.commands_until("do-last"), ["do-last"])

    def test_a_command_that_is_too_long_is_refused(self) -> None:
        self.start()
        self.rig.publish(self.command, "x" * 1_001)
        self.rig.await_published(self.delivery, '"refused"')


class CommandLifeTest(BridgeTest):
    LIFE_S = 5

    def setUp(self) -> None:
        super().setUp()
        self.list += f"command_life {self.LIFE_S}\n"
        self.mark = f"tom/{self.rig.gateway}/mark"

    def restart_bridge(self) -> None:
        self.rig.start_bridge(self.list)
        poll_for("the bridge", lambda: len(self.rig.published(self.config)) == 2)

    def signal(self, name: str, number: signal.Signals) -> None:
        self.rig.processes[name].popen.send_signal(number)

    def assert_dropped(self, text: str, why: str) -> None:
        report = json.loads(self.rig.await_published(self.delivery, text))
        self.assertEqual(report["state"], "expired")
        self.assertIn(why, report["error"])
        self.rig.await_line("bridge", why)

    def assert_only_fresh_commands_run(self) -> None:
        marks = len(self.rig.published(self.mark))
        poll_for("new marks", lambda: len(self.rig.published(self.mark)) > marks + 1)
        self.assertEqual(self.commands_until("do-last"), ["do-last"])

    def test_a_command_for_a_bridge_that_is_down_is_reported_as_expired(self) -> None:
        self.start()
        self.rig.kill("bridge")
        self.rig.publish(self.command, "do-unlock", "--retain")
        self.restart_bridge()
        self.assert_dropped("do-unlock", "its age is unknown")
        self.assert_only_fresh_commands_run()

    def test_a_session_from_before_the_setting_brings_no_old_command(self) -> None:
        timed, self.list = self.list, f"{self.sensor} Cellar door\n"
        self.start()
        self.rig.kill("bridge")
        self.assertEqual(self.rig.published(self.mark), [])
        self.rig.publish(self.command, "do-unlock")
        self.list = timed
        self.restart_bridge()
        self.assert_dropped("do-unlock", "its age is unknown")
        self.assert_only_fresh_commands_run()

    def test_the_commands_of_other_sensors_still_wait_for_the_bridge(self) -> None:
        lock = self.rig.address_of("lock")
        self.list = f"{self.sensor} Cellar door\n{lock} Lock\ncommand_life 5\n"
        self.start()
        self.rig.kill("bridge")
        self.rig.publish(self.command, "do-meanwhile")
        self.rig.start_bridge(self.list)
        self.assertEqual(self.commands_until("do-last"), ["do-meanwhile", "do-last"])

    def test_a_command_that_a_broken_connection_repeats_has_no_known_age(self) -> None:
        self.start(alter=once(lambda packet, _: packet.endswith(b"do-unlock")))
        self.rig.publish(self.command, "do-unlock")
        self.assert_dropped("do-unlock", "its age is unknown")
        self.assert_only_fresh_commands_run()

    def test_the_wait_for_a_bridge_that_hangs_is_counted(self) -> None:
        self.start()
        self.signal("bridge", signal.SIGSTOP)
        self.rig.publish(self.command, "do-unlock")
        time.sleep(self.LIFE_S)
        self.signal("bridge", signal.SIGCONT)
        self.assert_dropped("do-unlock", "its life has ended")
        self.assert_only_fresh_commands_run()

    def test_the_wait_for_a_node_that_hangs_is_counted(self) -> None:
        self.start()
        self.signal("gateway", signal.SIGSTOP)
        self.rig.publish(self.command, "do-unlock")
        time.sleep(self.LIFE_S)
        self.signal("gateway", signal.SIGCONT)
        self.assert_dropped("do-unlock", "its life has ended")
        self.assert_only_fresh_commands_run()

    def test_a_shorter_wait_is_taken_from_the_life(self) -> None:
        absent = self.rig.address_of("absent")
        self.list += f"{absent} Lock\ncommand_life 60\n"
        self.start()
        self.signal("bridge", signal.SIGSTOP)
        self.rig.publish(f"tom/{absent}/command", "unlock")
        time.sleep(3)
        self.signal("bridge", signal.SIGCONT)
        self.rig.await_published(f"tom/{absent}/delivery", '"pending"')
        [message] = self.rig.ask("gateway", do="outbox")
        self.assertIn(message["left_s"], range(30, 57))

    def test_marks_block_no_narrow_window_and_are_not_retained(self) -> None:
        self.start("max_inflight_messages 1")
        self.assert_only_fresh_commands_run()
        self.rig.kill("bridge")
        self.rig.kill("watcher")
        self.rig.watch()
        self.assertEqual(self.rig.published(self.mark), [])

    def test_a_broker_that_refuses_marks_is_logged_and_nothing_runs(self) -> None:
        self.allow(f"tom/{self.sensor}/#")
        self.start("acl_file acl")
        self.rig.await_line("bridge", f"refuses {self.mark}: Not authorized")
        self.rig.publish(self.command, "do-unlock")
        self.assert_dropped("do-unlock", "its age is unknown")

    def test_a_broker_that_hangs_up_on_marks_still_gets_readings(self) -> None:
        def hang_up(packet: bytes, _: bool) -> bytes | None:
            is_mark = packet[0] & 0xF0 == PUBLISH and self.mark.encode() in packet
            return None if is_mark else packet

        self.start(alter=hang_up)
        self.rig.await_line("bridge", f"refuses {self.mark}")
        self.assert_carries("21.5")

    def test_a_life_that_no_command_can_meet_is_logged(self) -> None:
        self.list = self.list.replace(f"command_life {self.LIFE_S}", "command_life 1")
        self.start()
        self.rig.await_line("bridge", "give command_life 2 or more")
        self.rig.publish(self.command, "do-unlock")
        self.assert_dropped("do-unlock", "its life has ended")


class OutageTest(BridgeTest):
    def test_it_is_offline_without_its_node_and_then_goes_on(self) -> None:
        self.start()
        self.rig.kill("gateway")
        self.rig.await_published(self.status, "offline")
        self.rig.await_line("bridge", "no node answers")
        self.rig.publish(self.command, "do-meanwhile")
        self.rig.start_gateway()
        self.assert_carries("after")
        self.assertEqual(self.commands_until("do-last"), ["do-meanwhile", "do-last"])
        statuses = self.rig.published(self.status)
        self.assertEqual(statuses, ["online", "offline", "online"])

    def test_a_killed_bridge_leaves_its_will(self) -> None:
        self.start()
        self.assertEqual(self.description()["availability"], [{"topic": self.status}])
        self.rig.kill("bridge")
        self.rig.await_published(self.status, "offline")

    def test_readings_wait_for_a_broker_that_is_away(self) -> None:
        self.rig.start_bridge(self.list)
        self.rig.await_line("bridge", "Connection refused")
        self.rig.report("sensor", b"waited")
        self.rig.start_broker()
        self.rig.watch()
        self.rig.await_published(self.reading, "waited")


class BrokerTest(BridgeTest):
    def test_a_broker_without_retain_gets_readings_and_discovery_again(self) -> None:
        self.start("retain_available false", "max_inflight_messages 1")
        self.rig.await_line("bridge", "retains nothing")
        self.assert_carries("21.5")
        self.assertNotIn("availability", self.description())
        self.rig.publish("homeassistant/status", "online")
        poll_for("discovery", lambda: len(self.rig.published(self.config)) == 2)

    def test_a_broker_with_only_qos_0_gets_readings(self) -> None:
        def add_limit(packet: bytes, is_from_broker: bool) -> bytes:
            is_connack = is_from_broker and packet[0] == CONNACK
            return bytes([CONNACK, 5, 0, 0, 2, 0x24, 0]) if is_connack else packet

        self.start(alter=add_limit)
        self.rig.await_line("bridge", "only QoS 0")
        self.assert_carries("21.5")

    def test_an_access_list_without_the_bridges_topic_hides_no_sensor(self) -> None:
        self.allow(f"tom/{self.sensor}/#")
        self.start("acl_file acl")
        self.assertNotIn("availability", self.description())
        self.rig.await_line("bridge", "will not learn")

    def test_a_refused_subscription_is_logged(self) -> None:
        def refuse(packet: bytes, _: bool) -> bytes:
            return packet[:-1] + b"\x87" if packet[0] == SUBACK else packet

        self.start(alter=refuse)
        self.rig.await_line("bridge", "refuses tom/+/command: Not authorized")
        self.assert_carries("21.5")

    def test_the_reason_of_a_disconnection_is_logged(self) -> None:
        def dismiss(packet: bytes, _: bool) -> bytes:
            return b"\xe0\x01\x98" if packet.endswith(b"dismiss") else packet

        self.start(alter=dismiss)
        self.rig.publish(self.command, "dismiss")
        self.rig.await_line("bridge", "it says: Administrative action")

    def test_a_wrong_password_is_logged(self) -> None:
        (self.rig.folder / "passwords").touch()
        self.rig.start_broker("password_file passwords")
        self.rig.start_bridge(self.list, MQTT_USER="ann", MQTT_PASSWORD="wrong")
        self.rig.await_line("bridge", "refuses the bridge: Not authorized")

    def test_a_private_ca_is_named_as_the_cause_and_can_be_trusted(self) -> None:
        words = "openssl req -x509 -newkey ed25519 -nodes -keyout key -out cert"
        words += " -subj /CN=broker -addext subjectAltName=IP:127.0.0.1"
        folder = self.rig.folder
        subprocess.run(words.split(), cwd=folder, check=True, capture_output=True)
        port = str(free_port())
        self.rig.start_broker(
            f"listener {port} 127.0.0.1", "certfile cert", "keyfile key"
        )
        self.rig.watch()
        self.rig.start_bridge(self.list, "--tls", "--port", port)
        self.assertIn("verify failed", self.rig.await_line("bridge", "SSL_CERT_FILE"))
        self.rig.kill("bridge")
        self.rig.start_bridge(self.list, "--tls", "--port", port, SSL_CERT_FILE="cert")
        self.assert_carries("21.5")


class ListedTest(BridgeTest):
    def test_sensors_get_their_names_and_take_nobodys(self) -> None:
        friend = self.rig.address_of("friend")
        second = self.rig.address_of("second")
        self.rig.ask("gateway", do="set_name", address=friend, name="Ann")
        self.list += f"{second} Ann\n"
        self.start()
        people = self.rig.ask("gateway", do="people")
        self.assertEqual(
            {person["address"]: person["names"] for person in people},
            {
                self.sensor: ["Cellar-door"],
                friend: ["Ann"],
                second: [f"Ann-{second[-6:]}"],
            },
        )

    def test_only_its_own_unlisted_sensors_are_withdrawn(self) -> None:
        self.start()
        other = self.rig.address_of("other")
        foreign = f"homeassistant/device/{self.rig.address_of('foreign')}/config"
        self.rig.publish(foreign, json.dumps(self.description()), "--retain")
        self.rig.kill("bridge")
        self.rig.start_bridge(f"{other} Other\n")
        poll_for("the removal", lambda: self.rig.published(self.config)[-1] == "")
        self.rig.await_published(f"homeassistant/device/{other}/config")
        self.assertEqual(len(self.rig.published(foreign)), 1)

    def test_a_silent_sensor_is_no_longer_available_to_a_late_subscriber(self) -> None:
        self.list += "expire_after 2\n"
        self.start()
        topic = f"tom/{self.sensor}/availability"
        self.assert_carries("21.5")
        self.rig.await_published(topic, "online")
        time.sleep(3.1)
        self.rig.kill("watcher")
        self.rig.watch()
        self.assertEqual(self.rig.published(self.reading), ["21.5"])
        self.assertEqual(self.rig.published(topic), [])
