"""The checker finds each planted violation, and nothing in a history that keeps the promises."""

import unittest

from .checker import check
from .history import Handled, History, Message

FIRST, SECOND, THIRD = (Message("ann", text) for text in ("1", "2", "3"))
OTHER = Message("stranger", "1")
IDS = {FIRST: "a1ff", SECOND: "a2ff", THIRD: "a3ff", OTHER: "b1ff"}


def all_proven(*handled: Message | Handled) -> History:
    return History(
        written=list(IDS),
        accepted=dict(IDS),
        outcomes=dict.fromkeys(IDS, "delivered"),
        handled=[it if isinstance(it, Handled) else Handled(it, IDS[it]) for it in handled],
    )


def kinds(history: History) -> list[str]:
    return [violation.kind for violation in check(history)]


class Checker(unittest.TestCase):
    def test_repeats_and_any_order_between_senders_are_allowed(self) -> None:
        self.assertEqual(kinds(all_proven(OTHER, FIRST, SECOND, FIRST, SECOND, THIRD)), [])

    def test_a_proven_message_has_to_be_handled(self) -> None:
        [violation] = check(all_proven(FIRST, SECOND, OTHER))
        self.assertEqual(violation.kind, "lost")
        self.assertIn("ann's '3'", violation.detail)

    def test_an_expired_message_may_arrive_or_not(self) -> None:
        history = all_proven(FIRST, THIRD, OTHER)
        history.outcomes |= {SECOND: "expired", THIRD: "expired"}
        self.assertEqual(kinds(history), [])

    def test_a_message_whose_node_died_before_answering_may_arrive_or_not(self) -> None:
        history = all_proven(FIRST, THIRD, OTHER)
        for message in (SECOND, THIRD):
            del history.accepted[message], history.outcomes[message]
        self.assertEqual(kinds(history), [])

    def test_nothing_is_handled_that_was_not_sent(self) -> None:
        for phantom in (Message("ann", "4"), Message("stranger", "2")):
            self.assertEqual(kinds(all_proven(*IDS, Handled(phantom))), ["phantom"])

    def test_a_message_has_the_id_that_its_sender_was_told(self) -> None:
        self.assertEqual(kinds(all_proven(Handled(FIRST, "c1ff"), SECOND, THIRD, OTHER)), ["wrong-id"])

    def test_a_repeat_has_the_same_id_even_if_its_sender_was_told_none(self) -> None:
        history = all_proven(*IDS, Handled(FIRST, "c1ff"))
        del history.accepted[FIRST], history.outcomes[FIRST]
        self.assertEqual(kinds(history), ["wrong-id"])

    def test_a_reader_may_show_the_start_of_an_id_or_none(self) -> None:
        self.assertEqual(kinds(all_proven(Handled(FIRST, "a1"), Handled(SECOND), THIRD, OTHER)), [])

    def test_each_overtaken_message_has_to_be_marked_late(self) -> None:
        self.assertEqual(kinds(all_proven(THIRD, FIRST, SECOND, OTHER)), ["disorder", "disorder"])
        self.assertEqual(kinds(all_proven(SECOND, Handled(FIRST, is_late=True), THIRD, OTHER)), [])

    def test_an_accepted_message_needs_an_outcome(self) -> None:
        history = all_proven(*IDS)
        history.outcomes[FIRST] = None
        del history.outcomes[SECOND]
        self.assertEqual(kinds(history), ["no-outcome", "no-outcome"])

    def test_a_reader_that_stops_is_a_hang_and_no_loss(self) -> None:
        history = all_proven(FIRST)
        history.stall = "the reader"
        self.assertEqual(kinds(history), ["hang"])

    def test_a_message_that_stays_under_way_is_a_hang(self) -> None:
        history = all_proven(FIRST, SECOND, OTHER)
        del history.outcomes[THIRD]
        history.stall = "outcomes"
        self.assertEqual(kinds(history), ["hang"])

    def test_no_stall_passes(self) -> None:
        self.assertEqual(kinds(History(stall="the first message")), ["hang"])

    def test_a_message_that_the_reader_has_passed_is_lost_and_no_hang(self) -> None:
        history = all_proven(FIRST, THIRD, OTHER)
        history.stall = "the reader"
        self.assertEqual(kinds(history), ["lost"])

    def test_a_message_that_has_left_the_inbox_is_lost_and_no_hang(self) -> None:
        history = all_proven(FIRST, SECOND, THIRD)
        history.stall = "the reader"
        history.is_inbox_empty = True
        self.assertEqual(kinds(history), ["lost"])

    def test_no_breakdown_passes(self) -> None:
        self.assertEqual(kinds(History(breakdown="a node has ended by itself")), ["breakdown"])
