//! Callers that wait for an anchor to be read or set. Spec: presence.

use tokio::sync::oneshot;
use tom_core::api::Command;

use super::Pump;
use crate::{Address, AnchorReport, Error, Refusal};

/// The most callers that wait for readings. Those of one identity share a reading.
const MAX_READERS: usize = 64;

pub(super) type Reader = oneshot::Sender<Result<AnchorReport, Refusal>>;
pub(super) type Setter = oneshot::Sender<Result<u32, Error>>;

#[derive(Debug, Default)]
pub(super) struct Anchors {
    readers: Vec<(Address, Reader)>,
    setter: Option<Setter>,
}

impl Pump {
    pub(super) fn read_anchor(&mut self, of: Address, reply: Reader) {
        self.anchors.readers.retain(|(_, it)| !it.is_closed());
        let started = if self.anchors.readers.len() < MAX_READERS {
            self.order(Command::ReadAnchor(of))
        } else {
            Err(Refusal::Backpressure)
        };
        match started {
            Ok(()) => self.anchors.readers.push((of, reply)),
            Err(refusal) => drop(reply.send(Err(refusal))),
        }
    }

    pub(super) fn set_anchor(&mut self, state: [u8; 32], reply: Setter) {
        // The event of an earlier change must not answer this caller.
        self.drain();
        let started = if self.anchors.setter.as_ref().is_none_or(Setter::is_closed) {
            self.order(Command::SetAnchor(state))
        } else {
            Err(Refusal::Backpressure)
        };
        match started {
            Ok(()) => self.anchors.setter = Some(reply),
            Err(refusal) => drop(reply.send(Err(Error::Refused(refusal)))),
        }
    }

    pub(super) fn answer_readers(&mut self, of: Address) {
        // If another reading has already displaced the report, the callers ask again.
        let report = self.node.anchor(&of).ok_or(Refusal::Backpressure);
        for (_, reader) in self.anchors.readers.extract_if(.., |(it, _)| *it == of) {
            let _ = reader.send(report);
        }
        match report.ok().filter(|_| of == *self.node.public()) {
            Some(own) if own.answered == 0 => self.answer_setter(Err(Error::NoObserver)),
            Some(own) if own.version == u32::MAX => self.answer_setter(Err(Error::LastAnchor)),
            _ => {}
        }
    }

    pub(super) fn answer_setter(&mut self, result: Result<u32, Error>) {
        if let Some(setter) = self.anchors.setter.take() {
            let _ = setter.send(result);
        }
    }
}
