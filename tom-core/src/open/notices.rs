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

impl Notices<'_> {
    /// Keeps the first path that is reported for a message. The oldest entry makes room.
    pub(crate) fn note_path(&mut self, id: Reference, trace: Trace) {
        let paths = &mut self.state.paths;
        if paths.iter().any(|(known, _)| *known == id) {
            return;
        }
        if paths.is_full() {
            paths.remove(0);
        }
        let _has_room = paths.push((id, trace));
    }

    /// The path that came back for a message.
    pub(crate) fn path_of(&self, id: Reference) -> Option<Trace> {
        let found = self.state.paths.iter().find(|(known, _)| *known == id);
        found.map(|(_, trace)| trace.clone())
    }
}

impl Concern for Notices<'_> {
    fn deadlines(&mut self, _: &mut Deadlines) {}

    fn streams(&mut self, _: &mut impl FnMut(&mut Drbg)) {}
}
