//! Requests that wait for an anchor to be read or set. Spec: presence.

use alloc::{format, vec::Vec};

use tom_core::api::Command;
use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};
use tom_core::report::AnchorReport;
use tom_core::time::{Instant, Span};

use super::Messenger;
use crate::api::reply::{Anchor, AnchorChange, Claim};
use crate::api::{Hex, Reply, RequestError, RequestId, date, request};

/// The most requests that wait for readings. Those for one identity share a reading.
const MAX_READERS: usize = 64;
/// How soon a reading that found no room in the core asks again.
const RETRY: Span = Span::from_millis(250);
/// The time for a reading and a write. After that, the disk must be failing.
const SIGNING_TIMEOUT: Span = Span::from_secs(60);
/// A new anchor is read back this often at most, with this pause, until all observers agree.
const READ_BACKS: u8 = 3;
const READ_BACK_PAUSE: Span = Span::from_secs(2);

#[derive(Debug)]
struct Reader {
    id: RequestId,
    of: PublicKey,
    /// `None` while the core reads.
    due: Option<Instant>,
    read_back: Option<ReadBack>,
}

#[derive(Clone, Copy, Debug)]
struct ReadBack {
    version: u32,
    state: [u8; 32],
    readings: u8,
}

#[derive(Debug)]
struct Setter {
    id: RequestId,
    state: [u8; 32],
    timeout: Instant,
    reads_back: bool,
}

#[derive(Debug, Default)]
pub(super) struct Anchors {
    readers: Vec<Reader>,
    setter: Option<Setter>,
}

impl Anchors {
    pub(super) fn deadline(&self) -> Option<Instant> {
        let setter = self.setter.as_ref().map(|setter| setter.timeout);
        self.readers
            .iter()
            .filter_map(|reader| reader.due)
            .chain(setter)
            .min()
    }

    pub(super) fn cancel(&mut self, id: RequestId) {
        self.readers.retain(|reader| reader.id != id);
        self.setter.take_if(|setter| setter.id == id);
    }
}

impl<K: Keys> Messenger<K> {
    pub(crate) fn read_anchor(
        &mut self,
        id: RequestId,
        request: &request::Anchor,
    ) -> Result<(), RequestError> {
        if self.anchors.readers.len() >= MAX_READERS {
            return Err(Refusal::Backpressure.into());
        }
        let of = request.of.map_or(self.base.address(), |of| of.0);
        self.start_reading(Reader {
            id,
            of,
            due: None,
            read_back: None,
        });
        Ok(())
    }

    pub(crate) fn set_anchor(
        &mut self,
        id: RequestId,
        request: request::SetAnchor,
    ) -> Result<(), RequestError> {
        let digits = 2 * request.hex.0.len();
        let wrong = |_| {
            RequestError::Input(format!(
                "a state has 64 hexadecimal digits, and this has {digits}"
            ))
        };
        let state = request.hex.0.try_into().map_err(wrong)?;
        // The event of an earlier change must not answer this request.
        self.drain_core();
        if self.anchors.setter.is_some() {
            return Err(Refusal::Backpressure.into());
        }
        self.command(Command::SetAnchor(state))?;
        self.anchors.setter = Some(Setter {
            id,
            state,
            timeout: self.base.now.plus(SIGNING_TIMEOUT),
            reads_back: !request.unconfirmed,
        });
        self.base.wake();
        Ok(())
    }

    fn start_reading(&mut self, reader: Reader) {
        match self.command(Command::ReadAnchor(reader.of)) {
            Ok(_) => self.anchors.readers.push(Reader {
                due: None,
                ..reader
            }),
            Err(Refusal::Full(_) | Refusal::Backpressure) => self.read_later(reader, RETRY),
            Err(refusal) => self.base.outputs.reply(reader.id, Err(refusal.into())),
        }
    }

    fn read_later(&mut self, reader: Reader, wait: Span) {
        let due = Some(self.base.now.plus(wait));
        self.anchors.readers.push(Reader { due, ..reader });
        self.base.wake();
    }

    pub(super) fn continue_anchors(&mut self) {
        let now = self.base.now;
        let anchors = &mut self.anchors;
        let has_passed = |at: Option<Instant>| at.is_some_and(|at| at <= now);
        let late = anchors.setter.take_if(|setter| setter.timeout <= now);
        let due: Vec<_> = anchors
            .readers
            .extract_if(.., |reader| has_passed(reader.due))
            .collect();
        for reader in due {
            self.start_reading(reader);
        }
        if let Some(setter) = late {
            self.base
                .outputs
                .reply(setter.id, Err(RequestError::NotSigned));
        }
    }

    pub(super) fn anchor_read(&mut self, of: PublicKey) {
        // `None` if another reading has displaced the report already.
        let report = self.base.node.anchor(&of);
        let waits = |reader: &mut Reader| reader.of == of && reader.due.is_none();
        for mut reader in self
            .anchors
            .readers
            .extract_if(.., waits)
            .collect::<Vec<_>>()
        {
            let Some(report) = report else {
                self.read_later(reader, RETRY);
                continue;
            };
            let mut change = None;
            if let Some(ReadBack {
                version,
                state,
                readings,
            }) = &mut reader.read_back
            {
                *readings += 1;
                let settled = report.version >= *version && report.agree == report.answered;
                if !settled && *readings < READ_BACKS {
                    self.read_later(reader, READ_BACK_PAUSE);
                    continue;
                }
                let confirmed =
                    report.confirmed && (report.version, report.state) == (*version, *state);
                change = Some(AnchorChange {
                    version: Some(*version),
                    confirmed,
                });
            }
            self.base
                .outputs
                .reply(reader.id, Ok(anchor(of, Some(report), change)));
        }
        let own = report.filter(|own| {
            of == self.base.address() && (own.answered == 0 || own.version == u32::MAX)
        });
        if let Some(own) = own
            && let Some(setter) = self.anchors.setter.take()
        {
            let unsigned = anchor(
                of,
                None,
                Some(AnchorChange {
                    version: None,
                    confirmed: false,
                }),
            );
            self.base.outputs.reply(
                setter.id,
                (own.answered == 0)
                    .then_some(unsigned)
                    .ok_or(RequestError::LastAnchor),
            );
        }
    }

    pub(super) fn anchor_signed(&mut self, version: u32) {
        let Some(Setter {
            id,
            state,
            reads_back,
            ..
        }) = self.anchors.setter.take()
        else {
            return;
        };
        let of = self.base.address();
        if reads_back {
            let read_back = Some(ReadBack {
                version,
                state,
                readings: 0,
            });
            self.read_later(
                Reader {
                    id,
                    of,
                    due: None,
                    read_back,
                },
                Span::ZERO,
            );
        } else {
            let change = AnchorChange {
                version: Some(version),
                confirmed: false,
            };
            self.base
                .outputs
                .reply(id, Ok(anchor(of, None, Some(change))));
        }
    }
}

fn anchor(of: PublicKey, report: Option<AnchorReport>, set: Option<AnchorChange>) -> Reply {
    let known = report.filter(|report| report.answered > 0);
    let evidence = known.and_then(|known| known.evidence).map(|pair| {
        let claims = pair.iter().map(|claim| Claim {
            day: claim.day.into(),
            version: claim.version,
            state: Hex(claim.state.into()),
            signature: Hex(claim.signature.into()),
        });
        claims.collect()
    });
    let anchor = Anchor {
        address: of.into(),
        version: known.map(|known| known.version),
        state: known
            .filter(|known| known.version > 0)
            .map(|known| Hex(known.state.into())),
        known_since: known.and_then(|known| known.known_since).map(date),
        last_seen: known.and_then(|known| known.last_seen).map(date),
        days: known.map(|known| known.days),
        answered: known.map_or(0, |known| known.answered),
        agree: known.map_or(0, |known| known.agree),
        evidence,
        set,
        report,
    };
    Reply::Anchor(anchor.into())
}
