//! How traversal plugs into the node. It has a timer and a content, but no link frames and no records.

use super::{Need, Store, Traversal};
use crate::concern::{Concern, ContentPattern, Inputs, Lend};
use crate::context::Context;
use crate::delivery::Receipt;
use crate::egress::{LinkJob, LinkRef, LocalJob, Prepared};
use crate::entropy::Drbg;
use crate::identity::PublicKey;
use crate::timer::{Deadlines, Timer};
use crate::wire::{CandidateList, Candidates, ContentKind};

/// The node around traversal.
pub(crate) trait Host<'a>: Lend<'a, Store> {
    /// A contact has sent its candidates. False: a plain introduction applies.
    fn on_signal(&mut self, receipt: &Receipt, list: &[u8]) -> bool;

    /// An offer still waits for a session.
    fn session_missing(&mut self, peer: &PublicKey);

    /// A punch has failed. The offer of a second try may be waiting.
    fn punch_failed(&mut self, peer: &PublicKey, candidates: &CandidateList);
}

impl Concern for Traversal<'_> {
    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Punch, self.state.next.map(|(due, _)| due));
    }

    fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
        visit(&mut self.state.rng);
    }

    fn prepare(&mut self, cx: &mut Context<'_>, job: LocalJob, buf: &mut [u8]) -> Option<Prepared> {
        matches!(job, LocalJob::Punch).then(|| self.prepare_output(cx, buf))?
    }

    fn on_link_down(&mut self, _: &mut Context<'_>, at: LinkRef) {
        self.state.observations.retain(|seen| seen.link != at.id);
    }
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    const CONTENTS: &'static [ContentPattern] = &[ContentPattern {
        kind: ContentKind::Candidates,
        prefix: b"",
    }];

    fn content(host: &mut H, receipt: &Receipt, _: ContentKind, list: &[u8]) -> bool {
        host.on_signal(receipt, list)
    }

    fn on_link_up(host: &mut H, at: LinkRef) {
        if let (Some(store), cx) = host.lend()
            && let Some(link) = cx.out.link_mut(at)
        {
            store.view().end_punch(link);
        }
    }

    /// Repeats where the neighbour is seen. Spec NAT-4.
    fn on_ping_answered(host: &mut H, at: LinkRef) {
        let (_, cx) = host.lend();
        if cx.config.punches() {
            cx.out.push_control(at, LinkJob::Observed);
        }
    }

    fn on_candidates_set(host: &mut H) {
        if let (Some(store), _) = host.lend() {
            store.view().forget_backoffs();
        }
    }

    fn on_address_observed(host: &mut H, at: LinkRef, mut list: Candidates<'_>) {
        if let (Some(store), cx) = host.lend()
            && let Some(seen) = list.next()
        {
            store.view().observe(cx, at, seen);
        }
    }

    fn tick(host: &mut H) {
        let (store, cx) = host.lend();
        match store.and_then(|store| store.view().advance(cx)) {
            Some(Need::Session(peer)) => host.session_missing(&peer),
            Some(Need::Fallback(peer, candidates)) => host.punch_failed(&peer, &candidates),
            None => {}
        }
    }
}
