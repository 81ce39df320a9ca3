//! What every concern offers.
//!
//! A concern is one folder. It owns its tables and the code that is about them alone, and it implements these
//! traits in its `concern.rs`. It may borrow the tables of a concern below it:
//!
//! | concern | subject | borrows |
//! |---|---|---|
//! | `session` | contacts and end-to-end keys | |
//! | `routing` | next hops, relaying, return routes | |
//! | `delivery` | outbox, inbox, retries, proofs | `session`, `routing` |
//! | `open::overlay` | peer records, active neighbours, the ring | `routing` |
//! | `open::gossip` | broadcasts | `overlay` |
//! | `open::accounts` | who took and gave, fair queueing, role, vital signs | `routing`, `overlay` |
//! | `open::presence` | claims, presence entries, anchors | `routing`, `overlay` |
//! | `open::custody` | envelopes held for offline recipients | `routing`, `overlay`, `accounts`; reads a message of `delivery` |
//! | `open::encounters` | whom the node meets, and which copies they carry | `overlay`, `custody` |
//! | `open::prekeys` | short-lived keys for 0-RTT messages | |
//! | `open::traversal` | hole punching | |
//!
//! Anything else goes through `dispatch`: as a return value, or through a `Host` trait that the concern
//! declares and `dispatch` implements.

use crate::api::{Record, RecordKey, RecordKind};
use crate::context::{Context, Step};
use crate::egress::{Encoded, LinkRef};
use crate::entropy::Drbg;
use crate::timer::Deadlines;

/// What a concern does with its own tables alone. A method has no default if forgetting it would go unnoticed.
pub(crate) trait Concern {
    /// What it queues for a link.
    type Job;

    /// Encodes the job at the front of a link's queue.
    fn encode(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        job: Self::Job,
        space: &mut [u8],
    ) -> Encoded;

    /// Adds its timers.
    fn deadlines(&mut self, next: &mut Deadlines);

    /// Shows its random streams, so that they can be reseeded.
    fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg));

    /// A link is about to be removed.
    fn on_link_down(&mut self, _cx: &mut Context<'_>, _at: LinkRef) {}

    /// An active neighbour of the open network may have come or gone.
    fn on_neighbours(&mut self, _cx: &mut Context<'_>) {}

    /// Wall time was set or has stepped.
    fn on_clock(&mut self, _cx: &Context<'_>) {}

    /// Whether it has entries that need [`Self::housekeeping`].
    fn has_ageing(&mut self) -> bool {
        false
    }

    /// Forgets what has expired. Bounded work. It runs only while some concern has entries that age.
    fn housekeeping(&mut self, _cx: &mut Context<'_>) {}

    /// Writes a record that it queued by key, and returns its version and length. `None`: it has no such record.
    /// Only the open network queues records by key.
    fn write_record(&mut self, _key: RecordKey, _buf: &mut [u8]) -> Option<(u32, usize)> {
        None
    }

    /// The Unix time at which a record expires. `None`: never, or it is another concern's.
    fn record_end(_kind: RecordKind, _bytes: &[u8]) -> Option<u64> {
        None
    }
}

/// The inputs of a concern of the open network. They may call back into the node, which is the host `H`.
///
/// An envelope involves `session`, `routing` and `delivery` together, so `dispatch` calls those three itself.
pub(crate) trait Inputs<H> {
    /// Parses and answers a frame. `None`: its type is another concern's.
    fn frame(_host: &mut H, _at: LinkRef, _ftype: u8, _body: &[u8]) -> Option<Step> {
        None
    }

    /// Does what is due. Bounded work: the deadline says whether there is more.
    fn tick(_host: &mut H) {}

    /// Reads a record back after a restart. `None`: its kind is another concern's.
    fn restored(_host: &mut H, _record: Record<'_>) -> Option<Step> {
        None
    }

    /// Storage has written a record, of any concern.
    fn persisted(_host: &mut H, _key: RecordKey, _version: u32) {}
}

/// The host that every concern of the open network has.
pub(crate) trait Lend<'a, S> {
    /// The concern's memory, unless it is switched off, and the context.
    fn lend(&mut self) -> (Option<&mut S>, &mut Context<'a>);
}
