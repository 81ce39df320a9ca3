//! How traversal plugs into the node. It has a timer, but no link frames and no records.

use super::{Need, Store, Tables};
use crate::concern::{Concern, Inputs, Lend};
use crate::context::Context;
use crate::egress::{Encoded, LinkRef};
use crate::entropy::Drbg;
use crate::identity::PublicKey;
use crate::timer::{Deadlines, Timer};
use crate::wire::CandidateList;

/// The node around traversal.
pub(crate) trait Host<'a>: Lend<'a, Store> {
    /// An offer still waits for a session.
    fn session_missing(&mut self, peer: &PublicKey);

    /// A punch has failed. The offer of a second try may be waiting.
    fn punch_failed(&mut self, peer: &PublicKey, candidates: &CandidateList);
}

impl Concern for Tables<'_> {
    type Job = core::convert::Infallible;

    fn encode(&mut self, _: &mut Context<'_>, _: LinkRef, job: Self::Job, _: &mut [u8]) -> Encoded {
        match job {}
    }

    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Punch, self.state.next.map(|(due, _)| due));
    }

    fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
        visit(&mut self.state.rng);
    }

    fn on_link_down(&mut self, _: &mut Context<'_>, at: LinkRef) {
        self.state.observations.retain(|it| it.link != at.id);
    }
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    fn tick(host: &mut H) {
        let (store, cx) = host.lend();
        match store.and_then(|it| it.view().advance(cx)) {
            Some(Need::Session(peer)) => host.session_missing(&peer),
            Some(Need::Fallback(peer, candidates)) => host.punch_failed(&peer, &candidates),
            None => {}
        }
    }
}
