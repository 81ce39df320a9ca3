//! A sender follows its recipient to the relay that this names first. Spec RNG-40.

use crate::context::Context;
use crate::egress::LinkRef;
use crate::identity::handle_of;
use crate::open::ring::Ring;
use crate::policy::backoff;
use crate::time::{Instant, Span};
use crate::wire::Handle;

const FIRST_WAIT: Span = Span::from_secs(5);
const LONGEST_WAIT: Span = Span::from_secs(600);

/// A conversation beyond these stays with the relay that it has.
#[derive(Clone, Debug, Default)]
pub(crate) struct Conversations(heapless::Vec<Conversation, 8>);

#[derive(Clone, Copy, Debug)]
struct Conversation {
    with: Handle,
    /// The relay that it last moved to. Each gets one chance, so one that drops messages costs one retry.
    relay: Handle,
    searches: u32,
    next_search: Instant,
}

impl Conversations {
    /// Notes a proof, and returns whether to fetch its sender's peer record again.
    pub(crate) fn is_due(&mut self, with: Handle, now: Instant) -> bool {
        self.0
            .retain(|conversation| now.since(conversation.next_search) < LONGEST_WAIT);
        let Some(conversation) = self.get_mut(with) else {
            let _room = self.0.push(Conversation {
                with,
                relay: Handle::NONE,
                searches: 0,
                next_search: now.plus(FIRST_WAIT),
            });
            return false;
        };
        if now < conversation.next_search {
            return false;
        }
        conversation.searches = conversation.searches.saturating_add(1);
        conversation.next_search =
            now.plus(backoff(FIRST_WAIT, LONGEST_WAIT, conversation.searches));
        true
    }

    /// Notes a route, and returns whether it leads over a new first relay of a recipient that is followed.
    pub(crate) fn moves_to(
        &mut self,
        ring: &Ring<'_>,
        cx: &Context<'_>,
        with: Handle,
        at: LinkRef,
    ) -> bool {
        let Some(conversation) = self.get_mut(with) else {
            return false;
        };
        let Some(relay) = first_relay_of(ring, with) else {
            return false;
        };
        let moves = relay != conversation.relay && cx.out.link_is(at, |link| link.handle == relay);
        if moves {
            conversation.relay = relay;
        }
        moves
    }

    fn get_mut(&mut self, with: Handle) -> Option<&mut Conversation> {
        self.0
            .iter_mut()
            .find(|conversation| conversation.with == with)
    }
}

fn first_relay_of(ring: &Ring<'_>, node: Handle) -> Option<Handle> {
    let mut relays = ring.peers.get(node)?.peer_record()?.relays?;
    Some(handle_of(&relays.next()?.key))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ninth_conversation_is_followed_only_once_another_has_ended() {
        let mut conversations = Conversations::default();
        let mut is_due = |number: u8, secs: u64| {
            conversations.is_due(Handle([number; 8]), Instant::from_millis(1_000 * secs))
        };
        assert!((1..=9).all(|number| !is_due(number, 0)));
        assert!((1..=8).all(|number| is_due(number, 5)));
        assert_eq!(
            [5, 600, 610, 615].map(|secs| is_due(9, secs)),
            [false, false, false, true]
        );
    }
}
