//! What every concern offers.
//!
//! A concern is one module. It owns its tables and the code that is about them alone, and it implements these
//! traits, usually in its `concern.rs`. It may borrow the tables of a concern below it. The book lists them in
//! "Architecture".
//!
//! Anything else goes through `dispatch`: as a return value, or through a `Host` trait that the concern
//! declares and `dispatch` implements.

use crate::api::{Command, Record, RecordKey, RecordKind};
use crate::context::{Context, Fault, Step, Trace};
use crate::delivery::Receipt;
use crate::egress::{Link, LinkRef, LocalJob, Prepared};
use crate::entropy::Drbg;
use crate::error::DropReason;
use crate::identity::PublicKey;
use crate::timer::Deadlines;
use crate::wire::{Candidates, ContentKind, Handle, Hello, MessageId, Ping, Reference};

/// What a concern does with its own tables alone. A method has no default if forgetting it would go unnoticed.
///
/// A concern that queues jobs for links also gives its tables a method `encode`.
pub(crate) trait Concern {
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

    /// Writes an output that it queued. `None`: the job is another concern's, or its subject is gone.
    fn prepare(
        &mut self,
        _cx: &mut Context<'_>,
        _job: LocalJob,
        _buf: &mut [u8],
    ) -> Option<Prepared> {
        None
    }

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

/// Declares `Inputs` with these notifications, and passes each of them to both concerns of a pair.
macro_rules! inputs {
    ($($(#[$doc:meta])* fn $hook:ident($($argument:ident: $type:ty),*);)*) => {
        /// The inputs of a concern of the open network. They may call back into the node, which is the host `H`.
        ///
        /// An envelope involves `session`, `routing` and `delivery` together, so `dispatch` calls those three itself.
        #[allow(unused_variables, reason = "by default an input is ignored")]
        pub(crate) trait Inputs<H> {
            /// The types of its frames. No two concerns may share one.
            const FRAMES: &'static [u8] = &[];
            /// Its contents. No content may match the patterns of two concerns.
            const CONTENTS: &'static [ContentPattern] = &[];

            /// Parses and answers a frame of a type in [`Self::FRAMES`].
            fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Step {
                UNKNOWN_FRAME
            }

            /// Handles a content that matches [`Self::CONTENTS`]. False: it is treated as without the open network.
            fn content(host: &mut H, receipt: &Receipt, kind: ContentKind, body: &[u8]) -> bool {
                false
            }

            /// Carries out a command. `None`: it is another concern's, or this one is switched off.
            fn command(host: &mut H, command: &Command<'_>) -> Option<Step> {
                None
            }

            /// Reads a record back after a restart. `None`: its kind is another concern's.
            fn restored(host: &mut H, record: Record<'_>) -> Option<Step> {
                None
            }

            $($(#[$doc])* #[inline] fn $hook(host: &mut H, $($argument: $type),*) {})*
        }

        impl<H, First: Inputs<H>, Rest: Inputs<H>> Inputs<H> for (First, Rest) {
            fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Step {
                if First::FRAMES.iter().copied().any(|own| own == ftype) {
                    return First::frame(host, at, ftype, body);
                }
                Rest::frame(host, at, ftype, body)
            }

            fn content(host: &mut H, receipt: &Receipt, kind: ContentKind, body: &[u8]) -> bool {
                if First::CONTENTS.iter().any(|own| own.kind == kind && body.starts_with(own.prefix)) {
                    return First::content(host, receipt, kind, body);
                }
                Rest::content(host, receipt, kind, body)
            }

            fn command(host: &mut H, command: &Command<'_>) -> Option<Step> {
                First::command(host, command).or_else(|| Rest::command(host, command))
            }

            fn restored(host: &mut H, record: Record<'_>) -> Option<Step> {
                First::restored(host, record).or_else(|| Rest::restored(host, record))
            }

            $(#[inline]
            fn $hook(host: &mut H, $($argument: $type),*) {
                First::$hook(host, $($argument),*);
                Rest::$hook(host, $($argument),*);
            })*
        }
    };
}

inputs! {
    /// Does what is due. Bounded work: the deadline says whether there is more.
    fn tick();
    /// Storage has written a record, of any concern.
    fn persisted(key: RecordKey, version: u32);
    fn on_link_up(at: LinkRef);
    /// A link has been removed. `successor` is another link to the same peer.
    fn on_link_gone(gone: &Link, successor: Option<LinkRef>);
    /// A dial has failed, or a link came up and found no room.
    fn on_dial_failed(peer: &PublicKey);
    /// A peer has dialled again while its older link is up.
    fn on_second_link(peer: &PublicKey);
    fn on_datagram(at: LinkRef);
    fn on_ping_answered(at: LinkRef);
    fn on_pong(at: LinkRef, ping: Ping);
    /// The driver has given this node's candidates.
    fn on_candidates_set();
    /// A neighbour says where it sees this node.
    fn on_address_observed(at: LinkRef, list: Candidates<'_>);
    /// That address now counts towards this node's candidates.
    fn on_address_noted();
    /// The driver has given the time.
    fn on_clock_fed();
    /// A neighbour has said the time.
    fn on_clock_heard(at: LinkRef, hello: &Hello);
    /// A copy has come for another node.
    fn on_copy(copy: NewCopy);
    /// The proof of an envelope that this node sent or forwarded has come over a link.
    fn on_proof(at: LinkRef, reference: Reference);
    /// The inbox has a new message.
    fn on_message_received(receipt: &Receipt, body: &[u8], trace: &Trace);
    /// The outbox has a new message.
    fn on_message_accepted();
    fn on_message_settled(id: MessageId);
}

/// No concern: the end of the list, and the whole list in a build without the feature `open`.
impl<H> Inputs<H> for () {}

pub(crate) const UNKNOWN_FRAME: Step = Err(Fault::Dropped(DropReason::UnknownFrame));

/// The contents of one kind whose body begins with `prefix`.
#[derive(Clone, Copy)]
pub(crate) struct ContentPattern {
    pub(crate) kind: ContentKind,
    pub(crate) prefix: &'static [u8],
}

/// A copy for another node, before it has a place here.
#[derive(Clone, Copy)]
pub(crate) struct NewCopy {
    pub(crate) from: LinkRef,
    pub(crate) dst: Handle,
    pub(crate) len: usize,
}

/// The host that every concern of the open network has.
pub(crate) trait Lend<'a, S> {
    /// The concern's memory, unless it is switched off, and the context.
    fn lend(&mut self) -> (Option<&mut S>, &mut Context<'a>);
}
