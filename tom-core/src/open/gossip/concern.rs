//! How broadcasts plug into the node.

use super::{Store, Tables};
use crate::concern::{Concern, Inputs, Lend};
use crate::context::{Context, Step};
use crate::egress::{Encoded, GossipJob, LinkRef};
use crate::entropy::Drbg;
use crate::error::DropReason;
use crate::open::overlay;
use crate::timer::{Deadlines, Timer};
use crate::wire::open::{GossipFrame, GossipFrameType};

impl Concern for Tables<'_> {
    type Job = GossipJob;

    fn encode(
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

    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Gossip, self.wake());
    }

    fn streams(&mut self, _: &mut impl FnMut(&mut Drbg)) {}

    fn on_neighbours(&mut self, cx: &mut Context<'_>) {
        self.follow_neighbours(cx);
    }
}

impl<'a, H: Lend<'a, Store> + overlay::Host<'a>> Inputs<H> for Store {
    fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Option<Step> {
        GossipFrameType::from_code(ftype).map(|kind| {
            let frame = GossipFrame::parse(kind, body)?;
            overlay::require_active(host, at)?;
            let (store, cx) = host.lend();
            store
                .ok_or(DropReason::UnknownFrame)?
                .view()
                .on_frame(cx, at, frame)
        })
    }

    fn tick(host: &mut H) {
        if let (Some(store), cx) = host.lend() {
            store.view().tick(cx);
        }
    }
}
