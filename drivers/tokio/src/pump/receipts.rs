//! Lets receipts share the packet of the proof that follows them. Spec: link, "TAKEN and PASSED".
//!
//! A packet of its own wakes the neighbour, whose QUIC then answers with yet another. As with TCP's delayed ACKs,
//! receipts wait only on a link where the last ones were soon followed by other frames. Elsewhere waiting would save
//! nothing, and the neighbour would measure a longer round trip.

use tom_core::api::LinkId;
use tom_core::time::{Instant, Span};
use tom_core::wire::{Frame, Frames};
use tom_engine::sorted::LargeMap;

/// The longest wait. The specification allows 20 ms.
pub(super) const DELAY: Span = Span::from_millis(5);
/// The most datagrams that wait, on all links together. Further ones leave at once.
const CAPACITY: usize = 256;

/// What is known about one link.
#[derive(Debug, Default)]
struct History {
    /// When the oldest receipt came that no other frame has followed.
    unfollowed_since: Option<Instant>,
    was_followed_soon: bool,
}

#[derive(Debug)]
struct Waiting<T> {
    link: LinkId,
    until: Instant,
    datagram: T,
}

/// The datagrams of receipts that wait for company.
#[derive(Debug)]
pub(super) struct Receipts<T> {
    links: LargeMap<LinkId, History>,
    /// Oldest first.
    waiting: Vec<Waiting<T>>,
}

fn has_only_receipts(bytes: &[u8]) -> bool {
    Frames::new(bytes).all(|frame| matches!(frame, Ok(Frame::Taken(_) | Frame::Passed(_))))
}

impl<T> Receipts<T> {
    pub(super) const fn new() -> Self {
        Self {
            links: LargeMap::new(),
            waiting: Vec::new(),
        }
    }

    /// Notes a link's next datagram, and returns whether it should [wait](Self::hold).
    pub(super) fn should_wait(&mut self, now: Instant, link: LinkId, bytes: &[u8]) -> bool {
        let history = self.links.entry(link).or_default();
        if !has_only_receipts(bytes) {
            if let Some(since) = history.unfollowed_since.take() {
                history.was_followed_soon = now.since(since) < DELAY;
            }
            return false;
        }
        let since = *history.unfollowed_since.get_or_insert(now);
        history.was_followed_soon && now.since(since) < DELAY && self.waiting.len() < CAPACITY
    }

    pub(super) fn hold(&mut self, now: Instant, link: LinkId, datagram: T) {
        self.waiting.push(Waiting {
            link,
            until: now.plus(DELAY),
            datagram,
        });
    }

    /// The oldest that waits on this link. All of them leave before its next datagram.
    pub(super) fn take_for(&mut self, link: LinkId) -> Option<T> {
        let at = self.waiting.iter().position(|held| held.link == link)?;
        Some(self.waiting.remove(at).datagram)
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        self.waiting.first().map(|held| held.until)
    }

    /// The link of the oldest, if that has waited long enough.
    pub(super) fn due_link(&self, now: Instant) -> Option<LinkId> {
        let oldest = self.waiting.first()?;
        (oldest.until <= now).then_some(oldest.link)
    }

    /// Forgets the links that are gone.
    pub(super) fn sweep(&mut self, is_up: impl Fn(LinkId) -> bool) {
        self.links.retain(|link, _| is_up(*link));
    }
}

#[cfg(test)]
mod tests {
    use tom_core::wire::Reference;

    use super::*;

    const LINK: LinkId = LinkId(1);
    const OTHER_FRAMES: &[u8] = &[0xff, 0, 0];

    fn receipt() -> Vec<u8> {
        let mut bytes = [0; 16];
        let len = Frame::Passed(Reference([1; 8])).emit(&mut bytes).unwrap();
        bytes[..len].to_vec()
    }

    /// Sends a receipt, and other frames so much later. Returns whether the receipt has waited.
    fn exchange(receipts: &mut Receipts<usize>, second: u64, later: Span) -> bool {
        let now = Instant::from_millis(second * 1_000);
        let waits = receipts.should_wait(now, LINK, &receipt());
        assert!(!receipts.should_wait(now.plus(later), LINK, OTHER_FRAMES));
        waits
    }

    #[test]
    fn receipts_wait_only_where_the_last_ones_were_soon_followed() {
        let mut receipts = Receipts::new();
        assert!(!exchange(&mut receipts, 0, Span::ZERO));
        assert!(!receipts.should_wait(Instant::ZERO, LinkId(2), &receipt()));
        assert!(exchange(&mut receipts, 1, DELAY));
        assert!(!exchange(&mut receipts, 2, DELAY));
        assert!(!exchange(&mut receipts, 3, Span::ZERO));
        assert!(exchange(&mut receipts, 4, Span::ZERO));
    }

    #[test]
    fn receipts_that_nothing_follows_leave_in_order_and_on_time_and_fill_no_more_than_their_room() {
        let mut receipts = Receipts::new();
        let now = Instant::ZERO;
        exchange(&mut receipts, 0, Span::ZERO);
        for number in 0..CAPACITY {
            assert!(receipts.should_wait(now, LINK, &receipt()));
            receipts.hold(now, LINK, number);
        }
        assert!(!receipts.should_wait(now, LINK, &receipt()));
        assert_eq!(receipts.take_for(LinkId(2)), None);
        assert_eq!(receipts.due_link(now), None);
        let due = now.plus(DELAY);
        assert_eq!(receipts.deadline(), Some(due));
        assert_eq!(receipts.due_link(due), Some(LINK));
        assert!(std::iter::from_fn(|| receipts.take_for(LINK)).eq(0..CAPACITY));
        assert!(!receipts.should_wait(due, LINK, &receipt()));
    }
}
