//! Requests that wait for an anchor to be read or set. The core reads from several observers; a write is then read back
//! until they agree. Spec PRS-6, PRS-13.

use alloc::{format, vec::Vec};

use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};
use tom_core::report::AnchorReport;
use tom_core::time::{Instant, Span};

use crate::api::reply::{Anchor, AnchorChange, Claim};
use crate::api::{Hex, Reply, RequestError, RequestId, date};
use crate::base::Base;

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
pub(super) struct Reader {
    id: RequestId,
    pub(super) of: PublicKey,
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

    /// A reader for this request, to be given to [`on_read_started`](Self::on_read_started).
    pub(super) fn new_reader(&self, id: RequestId, of: PublicKey) -> Result<Reader, Refusal> {
        if self.readers.len() >= MAX_READERS {
            return Err(Refusal::Backpressure);
        }
        Ok(Reader {
            id,
            of,
            due: None,
            read_back: None,
        })
    }

    /// Takes the core's refusal of a reader's command, if there was one.
    pub(super) fn on_read_started<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        reader: Reader,
        refusal: Option<Refusal>,
    ) {
        match refusal {
            None => self.readers.push(Reader {
                due: None,
                ..reader
            }),
            Some(Refusal::Full(_) | Refusal::Backpressure) => self.read_later(base, reader, RETRY),
            Some(refusal) => base.outputs.reply(reader.id, Err(refusal.into())),
        }
    }

    fn read_later<K: Keys>(&mut self, base: &mut Base<K>, reader: Reader, wait: Span) {
        let due = Some(base.now.plus(wait));
        self.readers.push(Reader { due, ..reader });
        base.wake();
    }

    pub(super) fn take_due_readers(&mut self, now: Instant) -> Vec<Reader> {
        let is_due = |reader: &mut Reader| reader.due.is_some_and(|at| at <= now);
        self.readers.extract_if(.., is_due).collect()
    }

    /// The core has finished a reading.
    pub(super) fn on_read<K: Keys>(&mut self, base: &mut Base<K>, of: PublicKey) {
        // `None` if another reading has displaced the report already.
        let report = base.node.anchor(&of);
        let waits = |reader: &mut Reader| reader.of == of && reader.due.is_none();
        for mut reader in self.readers.extract_if(.., waits).collect::<Vec<_>>() {
            let Some(report) = report else {
                self.read_later(base, reader, RETRY);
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
                    self.read_later(base, reader, READ_BACK_PAUSE);
                    continue;
                }
                let confirmed =
                    report.confirmed && (report.version, report.state) == (*version, *state);
                change = Some(AnchorChange {
                    version: Some(*version),
                    confirmed,
                });
            }
            base.outputs
                .reply(reader.id, Ok(anchor(of, Some(report), change)));
        }
        let own = report
            .filter(|own| of == base.address() && (own.answered == 0 || own.version == u32::MAX));
        if let Some(own) = own
            && let Some(setter) = self.setter.take()
        {
            let unsigned = anchor(
                of,
                None,
                Some(AnchorChange {
                    version: None,
                    confirmed: false,
                }),
            );
            base.outputs.reply(
                setter.id,
                (own.answered == 0)
                    .then_some(unsigned)
                    .ok_or(RequestError::LastAnchor),
            );
        }
    }

    pub(super) const fn is_writing(&self) -> bool {
        self.setter.is_some()
    }

    /// The core has taken the command to set this state.
    pub(super) fn on_write_started<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        id: RequestId,
        state: [u8; 32],
        reads_back: bool,
    ) {
        self.setter = Some(Setter {
            id,
            state,
            timeout: base.now.plus(SIGNING_TIMEOUT),
            reads_back,
        });
        base.wake();
    }

    /// Returns the request whose write has timed out.
    pub(super) fn take_expired_write(&mut self, now: Instant) -> Option<RequestId> {
        let expired = self.setter.take_if(|setter| setter.timeout <= now)?;
        Some(expired.id)
    }

    pub(super) fn on_signed<K: Keys>(&mut self, base: &mut Base<K>, version: u32) {
        let Some(Setter {
            id,
            state,
            reads_back,
            ..
        }) = self.setter.take()
        else {
            return;
        };
        let of = base.address();
        if reads_back {
            let read_back = Some(ReadBack {
                version,
                state,
                readings: 0,
            });
            let reader = Reader {
                id,
                of,
                due: None,
                read_back,
            };
            self.read_later(base, reader, Span::ZERO);
        } else {
            let change = AnchorChange {
                version: Some(version),
                confirmed: false,
            };
            base.outputs.reply(id, Ok(anchor(of, None, Some(change))));
        }
    }
}

pub(super) fn parse_state(hex: Hex) -> Result<[u8; 32], RequestError> {
    let digits = 2 * hex.0.len();
    let wrong = |_| {
        RequestError::input(format!(
            "a state has 64 hexadecimal digits, and this has {digits}"
        ))
    };
    hex.0.try_into().map_err(wrong)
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
