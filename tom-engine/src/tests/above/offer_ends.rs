//! Every offer ends in an outcome that both ends can read, also after a restart. Node 1 offers to node 3.

// Covers: FIL-15

use super::*;
use crate::api::TransferState as State;

const DAY_S: u64 = 86_400;

fn offered() -> Net {
    let mut net = star([1, 3]);
    net.offer_file(1, "/out/note");
    net.reach(3, State::Offered);
    net
}

impl Net {
    fn restart_both_after(&mut self, secs: u64) {
        self.run(1);
        self.stop(1);
        self.stop(3);
        self.run(secs);
        self.start_end(1);
        self.start_end(3);
        self.run(5);
    }

    /// At the sender, and at the recipient.
    fn outcomes(&mut self) -> [(Code, bool); 2] {
        [1, 3].map(|number| {
            let transfer = self.transfers(number).remove(0);
            (transfer.code.unwrap(), transfer.declined)
        })
    }
}

#[test]
fn a_decline_is_told_from_a_withdrawal() {
    for (canceller, is_declined) in [(3, true), (1, false)] {
        let mut net = offered();
        let id = net.transfers(canceller).remove(0).id;
        net.ok(canceller, request::CancelTransfer::new(id));
        net.run(5);
        assert_eq!(net.outcomes(), [(Code::Cancelled, is_declined); 2]);
        net.restart_both_after(2 * DAY_S);
        assert_eq!(net.outcomes(), [(Code::Cancelled, is_declined); 2]);
    }
}

#[test]
fn an_offer_that_expires_while_the_nodes_are_off_says_so() {
    let mut net = offered();
    for _ in ["it ends", "its outcome is restored"] {
        net.restart_both_after(2 * DAY_S);
        assert_eq!(net.outcomes(), [(Code::Expired, false); 2]);
    }
    let get = request::GetFile::new(net.transfers(3).remove(0).id, "/in".into());
    net.fails(3, get, Code::NotFound, "expired");
}

// Covers: FIL-16
#[test]
fn a_block_sets_an_offer_aside_until_it_is_lifted() {
    let mut net = offered();
    net.ok(3, request::Block::new(address(1)));
    net.restart_both_after(60);
    let during_block = [(Code::AwaitsAcceptance, false), (Code::Blocked, false)];
    assert_eq!(net.outcomes(), during_block);
    assert!(reply_of!(Transfers, net.call(3, request::Offers::new())).is_empty());

    net.ok(3, request::Unblock::new(address(1)));
    net.get(State::Offered);
    net.reach(1, State::Done);
}

// Covers: FIL-16
#[test]
fn to_its_sender_a_blocked_offer_expires_like_an_unanswered_one() {
    let mut net = offered();
    net.ok(3, request::Block::new(address(1)));
    net.restart_both_after(2 * DAY_S);
    net.ok(3, request::Unblock::new(address(1)));
    assert_eq!(net.outcomes(), [(Code::Expired, false); 2]);
}

// Covers: RET-6
#[test]
fn a_retirement_also_ends_the_offers_that_wait_for_their_turn() {
    let mut net = star([1, 3]);
    for number in 0..40 {
        net.offer_file(1, &format!("/out/{number}"));
        net.run(1);
    }
    net.ok(1, super::retirement::retire(3, &[]));
    for _ in ["they end", "their outcomes are restored"] {
        let codes: Vec<_> = net.transfers(1).iter().map(|it| it.code).collect();
        assert_eq!(codes, [Some(Code::Retired); 40]);
        net.restart_both_after(1);
    }
}
