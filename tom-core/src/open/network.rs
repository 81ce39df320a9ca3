//! All concerns of the open network as one.

use crate::api::{RecordKey, RecordKind};
use crate::concern::{Concern, ContentPattern, Inputs, Lend};
use crate::config::Settings;
use crate::context::Context;
use crate::egress::{Encoded, LinkRef, LocalJob, OpenJob, Prepared};
use crate::entropy::{Drbg, Seed};
use crate::storage::TableUsage;
use crate::time::Instant;
use crate::timer::Deadlines;
use crate::wire::FrameType;

/// The open network's memory, borrowed for one input. Empty if the node takes no part.
#[derive(Default)]
pub(crate) struct Network<'a>(pub(crate) Option<&'a mut Stores>);

/// A node that hosts the open network.
pub(crate) trait Node<'a> {
    fn network(&mut self) -> (Option<&mut Stores>, &mut Context<'a>);

    #[inline]
    fn context(&mut self) -> &mut Context<'a> {
        self.network().1
    }
}

macro_rules! nested_pairs {
    () => { () };
    ($first:ty $(, $rest:ty)*) => { ($first, nested_pairs!($($rest),*)) };
}

macro_rules! network {
    ($($name:ident: $view:ident $(=> $job:ident)?),*; $($other:ty),*) => {
        /// The memory of each concern that is switched on.
        #[derive(Debug)]
        #[cfg_attr(feature = "sim-suites", derive(Clone))]
        pub(crate) struct Stores {
            $(pub(crate) $name: Option<super::$name::Store>),*
        }

        impl Stores {
            /// Empty tables. With `lazy`, their memory is taken as it is used.
            pub(crate) fn new(settings: &Settings, seed: &Seed, now: Instant, lazy: bool) -> Self {
                let make = |label| super::maker::Maker::new(seed, label, lazy).sized_for(settings);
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
            pub(crate) fn $name(&mut self) -> Option<super::$name::$view<'_>> {
                Some(self.0.as_mut()?.$name.as_mut()?.view())
            })*

            #[inline]
            pub(crate) fn ring(&mut self) -> Option<super::ring::Ring<'_>> {
                Some(self.overlay()?.ring)
            }

            pub(crate) fn encode(&mut self, cx: &mut Context<'_>, at: LinkRef, job: OpenJob, space: &mut [u8]) -> Encoded {
                let encoded = match job {
                    $($(OpenJob::$job(job) => self.$name().map(|mut tables| tables.encode(cx, at, job, space)),)?)*
                };
                encoded.unwrap_or(Encoded::Gone)
            }
        }

        $(impl<'a, N: Node<'a>> Lend<'a, super::$name::Store> for N {
            fn lend(&mut self) -> (Option<&mut super::$name::Store>, &mut Context<'a>) {
                let (stores, cx) = self.network();
                (stores.and_then(|stores| stores.$name.as_mut()), cx)
            }
        })*

        impl Concern for Network<'_> {
            #[inline]
            fn deadlines(&mut self, next: &mut Deadlines) {
                $(if let Some(mut tables) = self.$name() { tables.deadlines(next) })*
            }

            fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
                $(if let Some(mut tables) = self.$name() { tables.streams(visit) })*
            }

            fn on_link_down(&mut self, cx: &mut Context<'_>, at: LinkRef) {
                $(if let Some(mut tables) = self.$name() { tables.on_link_down(cx, at) })*
            }

            fn on_neighbours(&mut self, cx: &mut Context<'_>) {
                $(if let Some(mut tables) = self.$name() { tables.on_neighbours(cx) })*
            }

            fn on_clock(&mut self, cx: &Context<'_>) {
                $(if let Some(mut tables) = self.$name() { tables.on_clock(cx) })*
            }

            #[inline]
            fn has_ageing(&mut self) -> bool {
                false $(|| self.$name().is_some_and(|mut tables| tables.has_ageing()))*
            }

            fn housekeeping(&mut self, cx: &mut Context<'_>) {
                $(if let Some(mut tables) = self.$name() { tables.housekeeping(cx) })*
            }

            fn prepare(&mut self, cx: &mut Context<'_>, job: LocalJob, buf: &mut [u8]) -> Option<Prepared> {
                None$(.or_else(|| self.$name()?.prepare(cx, job, buf)))*
            }

            fn write_record(&mut self, key: RecordKey, buf: &mut [u8]) -> Option<(u32, usize)> {
                None$(.or_else(|| self.$name()?.write_record(key, buf)))*
            }

            fn record_end(kind: RecordKind, bytes: &[u8]) -> Option<u64> {
                None$(.or_else(|| super::$name::$view::record_end(kind, bytes)))*
            }
        }

        /// The inputs of all concerns.
        pub(crate) type Concerns = nested_pairs!($(super::$name::Store,)* $($other),*);

        /// Panics if two concerns declare the same frame or content. A constant calls it, so that fails the build.
        pub(crate) const fn assert_disjoint<H>() where $(super::$name::Store: Inputs<H>,)* $($other: Inputs<H>),* {
            assert!(frames_are_disjoint(&[$(super::$name::Store::FRAMES,)* $(<$other>::FRAMES),*]));
            assert!(contents_are_disjoint(&[$(super::$name::Store::CONTENTS,)* $(<$other>::CONTENTS),*]));
        }
    };
}
#[cfg(all(feature = "hybrid", not(target_family = "wasm")))]
super::concerns!(network, hybrid: Pairs, guests: Guests);
#[cfg(all(not(feature = "hybrid"), not(target_family = "wasm")))]
super::concerns!(network, guests: Guests);
#[cfg(all(feature = "hybrid", target_family = "wasm"))]
super::concerns!(network, hybrid: Pairs);
#[cfg(all(not(feature = "hybrid"), target_family = "wasm"))]
super::concerns!(network);

/// Whether no type is declared twice, or is one of the frames that every node knows.
#[expect(clippy::indexing_slicing, reason = "a byte indexes 256 entries")]
const fn frames_are_disjoint(mut tables: &[&[u8]]) -> bool {
    let mut declared = [false; 256];
    while let [table, later @ ..] = tables {
        let mut types = *table;
        while let [ftype, rest @ ..] = types {
            if declared[*ftype as usize] || FrameType::from_code(*ftype).is_some() {
                return false;
            }
            (declared[*ftype as usize], types) = (true, rest);
        }
        tables = later;
    }
    true
}

const fn contents_are_disjoint(mut tables: &[&[ContentPattern]]) -> bool {
    while let [table, later @ ..] = tables {
        let mut patterns = *table;
        while let [pattern, rest @ ..] = patterns {
            if overlaps_any(pattern, &[], later) {
                return false;
            }
            patterns = rest;
        }
        tables = later;
    }
    true
}

const fn overlaps_any(
    own: &ContentPattern,
    table: &[ContentPattern],
    later: &[&[ContentPattern]],
) -> bool {
    match (table, later) {
        ([other, rest @ ..], _) => {
            own.kind.code() == other.kind.code() && begin_alike(own.prefix, other.prefix)
                || overlaps_any(own, rest, later)
        }
        ([], [next, later @ ..]) => overlaps_any(own, next, later),
        ([], []) => false,
    }
}

/// Whether one is a prefix of the other.
const fn begin_alike(a: &[u8], b: &[u8]) -> bool {
    match (a, b) {
        ([x, a @ ..], [y, b @ ..]) => *x == *y && begin_alike(a, b),
        _ => true,
    }
}

#[cfg(test)]
mod tests;
