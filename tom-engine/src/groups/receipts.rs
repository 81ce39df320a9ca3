//! A member's receipts, on their way through the keepers to the author. Spec: groups, "Carrying".

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::carry::AUTHOR_WAITS;
use super::frames::{Route, tell_live, tell_stored};
use super::group::Group;
use super::held::{Held, Keeping, Plan};
use super::{DAY, record};
use crate::api::{Event, Hex};
use crate::context::Context;
use crate::sorted::SortedMap;
use crate::wire::Reader;
use crate::wire::group::{Frame, Receipt, receipt};
use crate::wire::roster::ShortId;

/// This many receipts fit a message that every relay carries.
pub(super) const RECEIPTS_IN_FRAME: usize = 56;
/// Receipts are collected, so that one stored message carries many: briefly while a post is new and its author waits,
/// and for longer by a keeper that is not its hub.
const COLLECT_BRIEFLY: Span = Span::from_millis(200);
const COLLECT_LONGER: Span = Span::from_secs(2);

/// The fields of a [`Receipt`]. It claims that a member has a post, which only the author can check.
#[derive(Clone, Copy, Debug)]
struct Claim {
    post: ShortId,
    /// The member's number at the post's view.
    number: u16,
    proof: [u8; 8],
}

impl Claim {
    fn parse(bytes: &Receipt) -> Option<Self> {
        let mut reader = Reader(bytes);
        Some(Self {
            post: reader.array()?,
            number: u16::from_le_bytes(reader.array()?),
            proof: reader.array()?,
        })
    }

    fn to_bytes(self) -> Receipt {
        let mut bytes = Receipt::default();
        let fields: [&[u8]; 3] = [&self.post, &self.number.to_le_bytes(), &self.proof];
        bytes.copy_from_slice(&fields.concat());
        bytes
    }
}

/// The receipts that are still to be sent: this node's own, and those that it passes on.
#[derive(Debug, Default)]
pub(super) struct Receipts {
    unsent: SortedMap<Route, Vec<Receipt>>,
    /// When the next report is due. It sends those that are not live, and stores whose are still lacking.
    report_at: Option<Instant>,
}

impl Receipts {
    fn push(&mut self, route: Route, receipt: Receipt) {
        self.unsent.entry(route).or_default().push(receipt);
    }

    fn report_by(&mut self, at: Instant) {
        if self.report_at.is_none_or(|planned| at < planned) {
            self.report_at = Some(at);
        }
    }

    /// Queues this node's receipt for another addressee, now or once the post is durable. Spec GRP-18.
    pub(super) fn prove(&mut self, cx: &dyn Context, held: &mut Held, route: Route) {
        if held.is_own() || !held.is_addressed_to(&route.peer) {
            return;
        }
        if held.keeping == Keeping::ForItsDay {
            // It may be erased unread. Its keepers go on asking. Spec GRP-31.
            return;
        }
        if !held.is_durable && !planted!(proves_before_storing) {
            // Only the first who asks is remembered. Any other offers the post again.
            held.receipt_for.get_or_insert(route);
            return;
        }
        let Some(proof) = receipt(&cx.keys(), &held.author_key(), &held.hash, &cx.address()) else {
            // No secret can be agreed with the author's key.
            return;
        };
        let claim = Claim {
            post: held.id(),
            number: held.own as u16,
            proof,
        };
        self.push(route, claim.to_bytes());
        if !route.is_live {
            self.report_by(cx.now().plus(COLLECT_BRIEFLY));
        }
    }
}

/// An author checks a receipt. A keeper cannot, so it takes one only from the member itself. Spec GRP-19.
fn is_credible(cx: &dyn Context, held: &Held, claim: Claim, sender: &PublicKey) -> bool {
    let member = held.key_of(claim.number.into());
    if cx.contacts().is_retired(&member) {
        false
    } else if held.is_own() {
        let expected = receipt(&cx.keys(), &member, &held.hash, &member);
        expected == Some(claim.proof) || planted!(trusts_the_hub)
    } else {
        member == *sender
    }
}

impl Group {
    /// Takes receipts, and tells the application in one event for each of its posts whom they prove.
    pub(super) fn on_receipts(
        &mut self,
        cx: &mut dyn Context,
        from: PublicKey,
        receipts: &[Receipt],
    ) {
        let mut proven = SortedMap::<ShortId, Vec<_>>::new();
        for claim in receipts.iter().filter_map(Claim::parse) {
            let Some(held) = self.posts.all.get(&claim.post) else {
                // The post has expired, or has never come.
                continue;
            };
            let number = usize::from(claim.number);
            // A number that is owed is an addressee's.
            if !held.owed.has(number) || !is_credible(cx, held, claim, &from) {
                continue;
            }
            if held.is_own() && held.is_for_application() {
                let members = proven.entry(claim.post).or_default();
                members.push(held.key_of(number).into());
            }
            self.take_receipt(cx.now(), &from, claim);
            if (self.posts.all.get(&claim.post)).is_some_and(|held| held.owed.is_empty()) {
                // The last receipt may come after the post's day, as when this node was off.
                self.posts.settle_outcome(cx, &self.id, &claim.post);
            }
        }
        for (id, members) in proven {
            cx.emit(Event::Proven {
                group: Hex(self.id.into()),
                id: Hex(id.into()),
                members,
            });
        }
    }

    /// Notes that a member has a post. A keeper passes the receipt on to the author. Spec GRP-15.
    fn take_receipt(&mut self, now: Instant, sender: &PublicKey, claim: Claim) {
        let Some(held) = self.posts.all.get_mut(&claim.post) else {
            return;
        };
        let number = usize::from(claim.number);
        held.owed.remove(number);
        held.queue.remove(number);
        self.posts.unsaved.insert(claim.post);

        if !held.is_own() {
            let to_author = Route {
                peer: held.author_key(),
                is_live: false,
            };
            self.receipts.push(to_author, claim.to_bytes());
        }
        let is_hub = !held.standbys.is_empty();
        let collect_for = if is_hub {
            COLLECT_BRIEFLY
        } else {
            COLLECT_LONGER
        };
        self.receipts.report_by(now.plus(collect_for));

        if let Plan::HandOver { hub, .. } = held.plan
            && (hub == number || held.key_of(hub) == *sender)
        {
            // The hub has taken over. One that is full of unread posts shows that only by the receipts of others.
            let wait = if planted!(author_stops) {
                DAY
            } else {
                AUTHOR_WAITS
            };
            held.plan = Plan::StandBy(now.plus(wait));
        }

        let member = held.key_of(number);
        if let Some(peer) = self.peers.get_mut(&member) {
            peer.is_silent = false;
            if member == *sender && peer.is_owed_more {
                // It answers, so it need not wait for the rest.
                peer.is_owed_more = false;
                peer.offer_by(now.plus(COLLECT_BRIEFLY));
            }
        }
    }

    /// Sends the live receipts, and the report if it is due.
    pub(super) fn send_receipts(&mut self, cx: &mut dyn Context) {
        let is_report_due = match self.receipts.report_at {
            Some(at) => self.alarm.check(cx.now(), at),
            None => false,
        };
        let due = self
            .receipts
            .unsent
            .take_if(|route, _| route.is_live || is_report_due);
        for (route, receipts) in due {
            for chunk in receipts.chunks(RECEIPTS_IN_FRAME) {
                let frame = Frame::Receipts(chunk);
                if route.is_live {
                    tell_live(cx, &self.id, route.peer, &frame);
                } else {
                    let _its_author_asks_again = tell_stored(cx, &self.id, route.peer, &frame);
                }
            }
        }
        if !is_report_due {
            return;
        }
        self.receipts.report_at = None;
        for id in core::mem::take(&mut self.posts.unsaved) {
            if let Some(held) = self.posts.all.get(&id) {
                record::store_owed(cx, &self.id, held);
                tell_standbys(cx, &self.id, held);
            }
        }
    }
}

/// A hub tells each standby that has the post whose receipts it still lacks. Spec GRP-14.
fn tell_standbys(cx: &mut dyn Context, group: &ShortId, held: &Held) {
    let owed = Frame::Owed {
        post: held.id(),
        bits: &held.owed.0,
    };
    for &standby in &held.standbys {
        if !held.owed.has(standby) {
            tell_live(cx, group, held.key_of(standby), &owed);
        }
    }
}
