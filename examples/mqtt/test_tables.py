"""Tables that only a long outage or a flood fills."""

import unittest

import notices
from broker import MAX_WAITING, Broker
from connection import BrokerLost, Message, Settings
from paho.mqtt.client import MQTTMessage


class TableTest(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = Broker(Settings("127.0.0.1", 1883, False, None, None))
        count = MAX_WAITING + 1
        self.messages = [Message("topic", b"%d" % number) for number in range(count)]

    def test_the_oldest_report_makes_room_and_is_logged(self) -> None:
        with self.assertLogs("bridge"):
            for message in self.messages:
                self.broker.add_note(message)
        self.assertEqual(list(self.broker.notes), self.messages[1:])

    def test_a_flood_of_commands_with_qos_0_is_cut_off_and_logged(self) -> None:
        with self.assertLogs("bridge"):
            for _ in range(MAX_WAITING + 1):
                self.broker.on_message(MQTTMessage(topic=b"tom/any/command"))
        self.assertEqual(len(self.broker.commands), MAX_WAITING)

    def test_old_broken_connections_are_forgotten(self) -> None:
        for message in self.messages:
            self.assertRaises(BrokerLost, self.broker.publish, message)
        self.assertEqual(len(self.broker.breaks), MAX_WAITING)

    def test_a_lasting_fault_is_logged_once_and_old_ones_are_forgotten(self) -> None:
        count = notices.MAX_REMEMBERED + 1
        with self.assertLogs("bridge") as logged:
            for number in range(count):
                notices.complain(f"fault {number}")
                notices.complain(f"fault {number}")
        self.assertEqual(len(logged.output), count)
        self.assertEqual(len(notices.said_at), notices.MAX_REMEMBERED)
