//! How broadcasts plug into the node.

use super::{Gossip, Store};
use crate::api::Command;
use crate::concern::{Concern, Inputs, Lend, UNKNOWN_FRAME};
use crate::context::{Context, Step};
use crate::egress::{Encoded, GossipJob, LinkRef, LocalJob, Prepared};
use crate::entropy::Drbg;
use crate::error::DropReason;
use crate::open::ring;
use crate::timer::{Deadlines, Timer};
use crate::wire::open::{GossipFrame, GossipFrameType};

impl Concern for Gossip<'_> {
    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Gossip, self.wake());
    }

    fn streams(&mut self, _: &mut impl FnMut(&mut Drbg)) {}

    fn prepare(&mut self, _: &mut Context<'_>, job: LocalJob, buf: &mut [u8]) -> Option<Prepared> {
        let LocalJob::Heard(id) = job else {
            return None;
        };
        let (neighbour, len) = self.heard(id, buf)?;
        Some(Prepared::Heard(neighbour, len))
    }

    fn on_neighbours(&mut self, cx: &mut Context<'_>) {
        self.follow_neighbours(cx);
    }
}

impl<'a, H: Lend<'a, Store> + ring::Host<'a>> Inputs<H> for Store {
    const FRAMES: &'static [u8] = &[
        GossipFrameType::Gossip.code(),
        GossipFrameType::Have.code(),
        GossipFrameType::Graft.code(),
        GossipFrameType::Prune.code(),
    ];

    fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Step {
        let kind = GossipFrameType::from_code(ftype).ok_or(DropReason::UnknownFrame)?;
        let frame = GossipFrame::parse(kind, body)?;
        ring::require_active(host, at)?;
        let (store, cx) = host.lend();
        store.map_or(UNKNOWN_FRAME, |store| store.view().on_frame(cx, at, frame))
    }

    fn command(host: &mut H, command: &Command<'_>) -> Option<Step> {
        let (Command::Gossip(payload), (Some(store), cx)) = (command, host.lend()) else {
            return None;
        };
        Some(store.view().broadcast(cx, payload))
    }

    fn tick(host: &mut H) {
        if let (Some(store), cx) = host.lend() {
            store.view().tick(cx);
        }
    }
}

impl Gossip<'_> {
    pub(crate) fn encode(
        &mut self,
        _: &mut Context<'_>,
        at: LinkRef,
        job: GossipJob,
        space: &mut [u8],
    ) -> Encoded {
        let len = match job {
            GossipJob::Spread => return self.spread_frame(at, space),
            GossipJob::Gossip(id) => match self.cached(id) {
                Some(cached) => {
                    GossipFrame::gossip(space, cached.round, cached.expiry, &cached.payload)
                }
                None => return Encoded::Gone,
            },
            GossipJob::Graft(id) => GossipFrame::graft(space, id),
            GossipJob::Prune => GossipFrame::prune(space),
        };
        len.map_or(Encoded::NoRoom, Encoded::Done)
    }
}
