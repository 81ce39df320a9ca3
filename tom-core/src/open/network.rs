//! All concerns of the open network as one.

use crate::api::{Record, RecordKey, RecordKind};
use crate::concern::{Concern, Inputs, Lend};
use crate::config::Settings;
use crate::context::{Context, Step};
use crate::egress::{Encoded, LinkRef, OpenJob};
use crate::entropy::{Drbg, Seed};
use crate::storage::TableUsage;
use crate::time::Instant;
use crate::timer::Deadlines;

/// The open network's memory, borrowed for one input. Empty if the node takes no part.
#[derive(Default)]
pub(crate) struct Network<'a>(pub(crate) Option<&'a mut Stores>);

/// A node that hosts the open network.
pub(crate) trait Node<'a> {
    fn network(&mut self) -> (Option<&mut Stores>, &mut Context<'a>);
}

macro_rules! network {
    ($($name:ident $(: $job:ident)?),*) => {
        /// The memory of each concern that is switched on.
        #[derive(Debug)]
        #[cfg_attr(feature = "sim-suites", derive(Clone))]
        pub(crate) struct Stores {
            $(pub(crate) $name: Option<super::$name::Store>),*
        }

        impl Stores {
            /// Empty tables. With `lazy`, their memory is taken as it is used.
            pub(crate) fn new(settings: &Settings, seed: &Seed, now: Instant, lazy: bool) -> Self {
                let make = |label| super::maker::Maker::new(seed, label, lazy);
                Self {
                    $($name: super::$name::Store::join(settings, make(stringify!($name)), now)),*
                }
            }

            pub(crate) fn give_back(&mut self) {
                $(self.$name.iter_mut().for_each(super::$name::Store::give_back);)*
            }

            pub(crate) fn usage(&self) -> impl Iterator<Item = TableUsage> {
                core::iter::empty()$(.chain(self.$name.iter().flat_map(super::$name::Store::usage)))*
            }
        }

        impl Network<'_> {
            $(#[inline]
            pub(crate) fn $name(&mut self) -> Option<super::$name::Tables<'_>> {
                Some(self.0.as_mut()?.$name.as_mut()?.view())
            })*
        }

        $(impl<'a, N: Node<'a>> Lend<'a, super::$name::Store> for N {
            fn lend(&mut self) -> (Option<&mut super::$name::Store>, &mut Context<'a>) {
                let (stores, cx) = self.network();
                (stores.and_then(|it| it.$name.as_mut()), cx)
            }
        })*

        impl Concern for Network<'_> {
            type Job = OpenJob;

            fn encode(&mut self, cx: &mut Context<'_>, at: LinkRef, job: OpenJob, space: &mut [u8]) -> Encoded {
                let encoded = match job {
                    $($(OpenJob::$job(job) => self.$name().map(|mut it| it.encode(cx, at, job, space)),)?)*
                };
                encoded.unwrap_or(Encoded::Gone)
            }

            #[inline]
            fn deadlines(&mut self, next: &mut Deadlines) {
                $(if let Some(mut it) = self.$name() { it.deadlines(next) })*
            }

            fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
                $(if let Some(mut it) = self.$name() { it.streams(visit) })*
            }

            fn on_link_down(&mut self, cx: &mut Context<'_>, at: LinkRef) {
                $(if let Some(mut it) = self.$name() { it.on_link_down(cx, at) })*
            }

            fn on_neighbours(&mut self, cx: &mut Context<'_>) {
                $(if let Some(mut it) = self.$name() { it.on_neighbours(cx) })*
            }

            fn on_clock(&mut self, cx: &Context<'_>) {
                $(if let Some(mut it) = self.$name() { it.on_clock(cx) })*
            }

            #[inline]
            fn has_ageing(&mut self) -> bool {
                false $(|| self.$name().is_some_and(|mut it| it.has_ageing()))*
            }

            fn housekeeping(&mut self, cx: &mut Context<'_>) {
                $(if let Some(mut it) = self.$name() { it.housekeeping(cx) })*
            }

            fn write_record(&mut self, key: RecordKey, buf: &mut [u8]) -> Option<(u32, usize)> {
                None$(.or_else(|| self.$name()?.write_record(key, buf)))*
            }

            fn record_end(kind: RecordKind, bytes: &[u8]) -> Option<u64> {
                None$(.or_else(|| super::$name::Tables::record_end(kind, bytes)))*
            }
        }

        impl<H> Inputs<H> for Stores where $(super::$name::Store: Inputs<H>),* {
            fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Option<Step> {
                None$(.or_else(|| super::$name::Store::frame(host, at, ftype, body)))*
            }

            fn tick(host: &mut H) {
                $(super::$name::Store::tick(host);)*
            }

            fn restored(host: &mut H, record: Record<'_>) -> Option<Step> {
                None$(.or_else(|| super::$name::Store::restored(host, record)))*
            }

            fn persisted(host: &mut H, key: RecordKey, version: u32) {
                $(super::$name::Store::persisted(host, key, version);)*
            }
        }
    };
}
super::concerns!(network);
