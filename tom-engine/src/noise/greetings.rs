//! Mends a lost HELLO outside the open network. Without the peer's, a link carries no long frame. Spec NLK-50.

use alloc::vec::Vec;

use tom_core::api::LinkId;
use tom_core::time::{Instant, Span};
use tom_core::wire::FrameType;

use crate::sorted::SortedMap;

const ASK_EVERY: Span = Span::from_secs(2);
/// A repeated HELLO has the time of the first, so it must not come much later.
const REPEAT_WITHIN: Span = Span::from_secs(20);
/// Two ends that take each other's answers for questions stop after this many.
const MAX_REPEATS: u8 = 8;

#[derive(Debug)]
struct Greeting {
    /// The link's first datagram, which starts with its HELLO.
    datagram: Vec<u8>,
    since: Instant,
    repeats: u8,
    has_peers_hello: bool,
}

impl Greeting {
    fn repeat(&mut self, now: Instant) -> Option<Vec<u8>> {
        let is_late = now.since(self.since) > REPEAT_WITHIN;
        if is_late || self.repeats == MAX_REPEATS || self.datagram.is_empty() {
            return None;
        }
        self.repeats += 1;
        Some(self.datagram.clone())
    }
}

/// One entry for each link.
#[derive(Debug, Default)]
pub(crate) struct Greetings {
    links: SortedMap<LinkId, Greeting>,
    ask_at: Option<Instant>,
}

fn starts_with_hello(datagram: &[u8]) -> bool {
    datagram.first() == Some(&FrameType::Hello.code())
}

impl Greetings {
    pub(crate) fn link_up(&mut self, now: Instant, link: LinkId) {
        let greeting = Greeting {
            datagram: Vec::new(),
            since: now,
            repeats: 0,
            has_peers_hello: false,
        };
        self.links.insert(link, greeting);
        self.ask_at.get_or_insert(now.plus(ASK_EVERY));
    }

    pub(crate) fn link_down(&mut self, link: LinkId) {
        self.links.remove(&link);
    }

    pub(crate) fn note_sent(&mut self, link: LinkId, datagram: &[u8]) {
        if starts_with_hello(datagram)
            && let Some(greeting) = self.links.get_mut(&link)
            && greeting.datagram.is_empty()
        {
            greeting.datagram = datagram.to_vec();
        }
    }

    /// Returns what to send again. A peer that repeats its HELLO lacks this end's.
    pub(crate) fn note_received(
        &mut self,
        now: Instant,
        link: LinkId,
        datagram: &[u8],
    ) -> Option<Vec<u8>> {
        if !starts_with_hello(datagram) {
            return None;
        }
        let greeting = self.links.get_mut(&link)?;
        if !greeting.has_peers_hello {
            return None;
        }
        greeting.repeat(now)
    }

    /// The core has the peer's HELLO. That a datagram brought it is not enough, since a busy core drops datagrams.
    pub(crate) fn note_greeted(&mut self, link: LinkId) {
        if let Some(greeting) = self.links.get_mut(&link) {
            greeting.has_peers_hello = true;
        }
    }

    pub(crate) const fn deadline(&self) -> Option<Instant> {
        self.ask_at
    }

    /// Returns what to send again on each link whose peer's HELLO has not come.
    pub(crate) fn tick(&mut self, now: Instant) -> Vec<(LinkId, Vec<u8>)> {
        let mut repeats = Vec::new();
        if self.ask_at.take_if(|at| *at <= now).is_none() {
            return repeats;
        }
        for (link, greeting) in self.links.iter_mut() {
            if greeting.has_peers_hello {
                continue;
            }
            // A link that has just come up waits for the next round.
            let is_new = now.since(greeting.since) < ASK_EVERY;
            let repeat = if is_new { None } else { greeting.repeat(now) };
            if is_new || repeat.is_some() {
                self.ask_at = Some(now.plus(ASK_EVERY));
            }
            repeats.extend(repeat.map(|datagram| (*link, datagram)));
        }
        repeats
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LINK: LinkId = LinkId(1);
    const HELLO: &[u8] = &[1, 0, 0];

    fn greeted() -> Greetings {
        let mut greetings = Greetings::default();
        greetings.link_up(Instant::ZERO, LINK);
        greetings.note_sent(LINK, HELLO);
        greetings
    }

    #[test]
    fn a_peer_that_never_answers_is_asked_eight_times() {
        let mut greetings = greeted();
        let mut asked = 0;
        while let Some(now) = greetings.deadline() {
            asked += greetings.tick(now).len();
        }
        assert_eq!(asked, 8);
    }

    #[test]
    fn only_a_repeated_hello_is_answered_and_only_while_its_time_is_fresh() {
        let mut greetings = greeted();
        let at = |secs| Instant::ZERO.plus(Span::from_secs(secs));
        assert_eq!(greetings.note_received(at(0), LINK, HELLO), None);
        greetings.note_greeted(LINK);
        assert_eq!(greetings.note_received(at(2), LINK, HELLO).unwrap(), HELLO);
        assert_eq!(greetings.note_received(at(21), LINK, HELLO), None);
    }
}
