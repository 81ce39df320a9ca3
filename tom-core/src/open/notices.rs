//! What a node remembers of path receipts and return notices. These are PADs of the outbox and of `session`, so
//! `dispatch` sends and reads them. Spec: content, "Path receipt"; custody, "Coming back".

use super::maker::Maker;
use crate::concern::Concern;
use crate::config::Settings;
use crate::context::Trace;
use crate::entropy::Drbg;
use crate::report::TableUsage;
use crate::time::Instant;
use crate::timer::Deadlines;
use crate::wire::{Handle, Reference};

#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    /// The latest path receipts, oldest first.
    pub(crate) paths: heapless::Vec<(Reference, Trace), 4>,
    /// Who got the latest return notice, and when.
    pub(crate) last_return_notice: Option<(Handle, Instant)>,
}

store! {
    struct Notices {}
    pub(crate) state: State;
}

impl Store {
    pub(crate) fn join(settings: &Settings, _: Maker, _: Instant) -> Option<Self> {
        let state = State::default();
        settings.open.map(|_| Self { state })
    }

    pub(crate) fn usage(&self) -> [TableUsage; 0] {
        []
    }
}

impl Concern for Notices<'_> {
    fn deadlines(&mut self, _: &mut Deadlines) {}

    fn streams(&mut self, _: &mut impl FnMut(&mut Drbg)) {}
}
