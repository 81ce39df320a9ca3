"""Blocking clients on loopback."""

import math
import signal
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import tom_protocol
from tom_protocol import ClosedError, blocking
from tom_protocol.blocking import Client, UnprovenError

HERE = "127.0.0.1:0"
PATIENCE = 60


class Blocking(unittest.TestCase):
    def setUp(self) -> None:
        self.bob = Client(listen=HERE).start()
        self.addCleanup(self.bob.close)
        self.alice = Client(listen=HERE, join=self.bob.invite()).start()
        self.addCleanup(self.alice.close)

    def test_it_has_every_method_of_the_other_client(self) -> None:
        self.assertEqual([name for name in dir(tom_protocol.Client) if name[0] != "_" and name not in dir(Client)], [])
        self.assertEqual(self.bob.call({"do": "outbox"}), [])

    def test_its_topics_groups_and_transfers_have_every_method_too(self) -> None:
        for kind in "Topic", "Group", "Transfer":
            theirs, ours = dir(getattr(tom_protocol, kind)), dir(getattr(blocking, kind))
            self.assertEqual([name for name in theirs if name[0] != "_" and name not in ours], [])

    def test_a_thread_reads_a_topic_until_it_is_closed(self) -> None:
        with ThreadPoolExecutor() as threads, self.alice.subscribe("news") as hers:
            with self.bob.subscribe("news") as his:
                hers.wait_for_peer(timeout=PATIENCE)
                hers.publish(b"hi")
                self.assertEqual(his.receive(timeout=PATIENCE).data, b"hi")
                rest = threads.submit(list, his)
            self.assertEqual(rest.result(PATIENCE), [])

    def test_a_group_carries_a_post(self) -> None:
        hers = self.alice.create_group("club")
        hers.invite(self.bob.address)
        his = next(self.bob.invitations())
        his.accept(timeout=PATIENCE)
        post = hers.post(b"hi")
        hers.wait_delivered(post, timeout=PATIENCE)
        self.assertEqual((his.state, next(his.posts())), ("member", post))

    def test_a_file_arrives(self) -> None:
        with tempfile.TemporaryDirectory() as into:
            sent = self.alice.send_file(self.bob.address, __file__)
            self.assertRaises(UnprovenError, sent.wait_delivered, timeout=0)
            offer = next(self.bob.offers())
            offer.accept(into)
            self.assertEqual(offer.wait_delivered(timeout=PATIENCE).read_bytes(), Path(__file__).read_bytes())
            sent.wait_delivered(timeout=PATIENCE)
            self.assertEqual(sent.state, "done")

    def test_a_thread_reads_until_the_node_closes(self) -> None:
        with ThreadPoolExecutor() as threads:
            heard = threads.submit(list, self.bob.messages())
            try:
                sending = self.alice.send(self.bob.address, b"hi", timeout=PATIENCE)
            finally:
                self.bob.close()
            self.assertEqual([message.id for message in heard.result(PATIENCE)], [sending.id])
        self.assertRaises(ClosedError, self.bob.status)

    def test_an_unproven_message_can_be_followed(self) -> None:
        with self.assertRaises(UnprovenError) as caught:
            self.alice.send(self.bob.address, b"hi", timeout=1)
        self.bob.receive(timeout=PATIENCE)
        if sending := caught.exception.sending:
            sending.wait_delivered(timeout=PATIENCE)
            self.assertEqual(sending.state, "delivered")

    def test_only_a_failure_sets_a_message_aside(self) -> None:
        self.alice.submit(self.bob.address, b"hi")
        for error in KeyboardInterrupt, KeyError:
            with self.assertRaises(error), self.bob.hold(timeout=PATIENCE, set_aside=math.inf):
                raise error
        self.assertRaises(TimeoutError, self.bob.receive, timeout=0)
        self.assertEqual(self.bob.status().inbox, 1)

    def test_an_interrupted_wait_takes_no_message(self) -> None:
        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, signal.default_int_handler))
        with self.assertRaises(KeyboardInterrupt):
            signal.setitimer(signal.ITIMER_REAL, 0.2)
            self.bob.receive()
        self.alice.submit(self.bob.address, b"hi")
        self.assertEqual(self.bob.receive(timeout=PATIENCE).data, b"hi")

    def test_a_port_has_its_own_messages(self) -> None:
        self.bob.call({"do": "open_port", "port": "chat", "public": True})
        for data in b"held", b"yielded":
            self.alice.submit(self.bob.address, data, port="chat")
        with self.bob.hold(timeout=PATIENCE, port="chat") as message:
            self.assertEqual(message.data, b"held")
        self.assertRaises(TimeoutError, self.bob.receive, timeout=0)
        self.assertEqual(next(self.bob.messages(port="chat")).data, b"yielded")

    def test_a_service_takes_calls_and_streams(self) -> None:
        with ThreadPoolExecutor() as threads, self.bob.serve("echo", public=True) as service:
            call = threads.submit(self.alice.call_service, "echo", b"hi", to=self.bob.address, timeout=PATIENCE)
            incoming = next(iter(service))
            incoming.reply(incoming.request)
            self.assertEqual(call.result(), b"hi")

            with self.alice.connect("echo", to=self.bob.address, timeout=PATIENCE) as alices:
                alices.write(b"there")
                alices.write_eof()
                with self.assertRaises(KeyError), service.accept(timeout=PATIENCE).stream() as bobs:
                    self.assertEqual((bobs.peer, bobs.read()), (self.alice.address, b"there"))
                    alices.finish()
                    raise KeyError
                self.assertRaises(ConnectionResetError, alices.read)
        self.assertEqual(list(service), [])
