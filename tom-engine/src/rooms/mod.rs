//! All that two or more ends do above messages, each concern in a room of its own.
//!
//! A room owns its state, and sees its node only through a [`Context`]. It may use the rooms below it, and is handed
//! those that it needs with each call:
//!
//! ```text
//! groups    topics
//! files
//! guard
//! services
//! directory
//! streams
//! ports
//! ```
//!
//! Nothing points up. What a lower room has for a higher one, it returns, and this folder passes it on: [`schedule`]
//! says who runs when, [`frames`] who gets what arrives, and [`admission`] what may arrive at all.

mod admission;
mod frames;
mod retirement;
mod schedule;

use alloc::collections::VecDeque;

use tom_core::entropy::{Drbg, Seed};
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use crate::Config;
use crate::api::RequestId;
use crate::context::Context;
use crate::directory::Directory;
use crate::files::Transfers;
use crate::groups::{self, Groups};
use crate::ports::Ports;
use crate::services::Services;
use crate::streams::{Limits, Streams};
use crate::topics::{self, Topics};
use crate::wire::web::signal::Signal;
pub(crate) use admission::Doorman;
pub(crate) use retirement::relied_on;

/// The memory for posts grows with the core's outbox, which says how large the machine is. It ends at 32 MiB.
const POST_BYTES_PER_OUTBOX_ENTRY: usize = 32 << 10;
const MAX_POST_BYTES: usize = 32 << 20;

/// What the rooms have to know of the node's core.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CoreFacts {
    pub(crate) own: PublicKey,
    /// How far another node's clock may be off.
    pub(crate) skew: Span,
    /// The capacity of its outbox.
    pub(crate) outbox: u32,
}

#[derive(Debug)]
pub(crate) struct Rooms {
    pub(crate) ports: Ports,
    pub(crate) streams: Streams,
    pub(crate) directory: Directory,
    pub(crate) services: Services,
    pub(crate) transfers: Transfers,
    pub(crate) groups: Groups,
    pub(crate) topics: Topics,
    /// What has come for a tab that wants data channels. Its driver takes them out at each poll.
    pub(crate) signals: Option<VecDeque<(PublicKey, Signal)>>,
}

impl Rooms {
    pub(crate) fn new(core: CoreFacts, config: &Config, seed: &Seed, now: Instant) -> Self {
        let post_bytes = (core.outbox as usize)
            .saturating_mul(POST_BYTES_PER_OUTBOX_ENTRY)
            .min(MAX_POST_BYTES);
        // A publication is kept for a minute and a half, and a post for a day.
        let publication_bytes = post_bytes / 4;
        Self {
            ports: Ports::default(),
            streams: Streams::new(
                Limits::for_outbox(core.outbox),
                Drbg::new(seed, "streams"),
                now,
            ),
            directory: Directory::new(Drbg::new(seed, "directory")),
            services: Services::new(core.own, core.skew, core.outbox, config.stores_decisions),
            transfers: Transfers::new(core.own, Drbg::new(seed, "files"), config.files),
            groups: Groups::new(Drbg::new(seed, "groups"), post_bytes),
            topics: Topics::new(Drbg::new(seed, "topics"), publication_bytes),
            signals: None,
        }
    }

    /// Groups, with the rooms that they use.
    pub(crate) const fn groups_room(&mut self) -> (&mut Groups, groups::Below<'_>) {
        let below = groups::Below {
            ports: &self.ports,
            services: &self.services,
            transfers: &mut self.transfers,
        };
        (&mut self.groups, below)
    }

    /// Topics, with the rooms that they use.
    pub(crate) const fn topics_room(&mut self) -> (&mut Topics, topics::Below<'_>) {
        let below = topics::Below {
            ports: &self.ports,
            directory: &mut self.directory,
            services: &self.services,
        };
        (&mut self.topics, below)
    }

    /// Nobody waits for this reply any more.
    pub(crate) fn cancel(&mut self, cx: &mut dyn Context, request: RequestId) {
        self.streams.cancel(request);
        self.directory.cancel(request);
        self.services.cancel(cx, &mut self.streams, request);
        self.transfers.cancel_request(request);
        self.groups.cancel(request);
        self.topics.cancel(request);
    }

    /// Ends all that a peer has begun, once it is blocked.
    pub(crate) fn drop_peer(&mut self, cx: &mut dyn Context, peer: &PublicKey) {
        self.streams.drop_peers(&|other| other == peer);
        self.services.recheck_visits();
        self.transfers.on_blocked(peer);
        self.groups.forget_invitations_from(cx, peer);
        cx.wake();
    }

    /// Whether a transfer or a group names this peer, so that the engine may have written to it unasked.
    pub(crate) fn has_heard_of(&self, peer: &PublicKey) -> bool {
        self.transfers.has_heard_of(peer) || self.groups.has_heard_of(peer)
    }
}
