//! The record of a transfer. Its fields are those that [`Transfer::to_record`] writes, in that order.

use alloc::string::String;
use alloc::{vec, vec::Vec};

use tom_core::time::UnixTime;
use tom_core::wire::Reference;

use super::cause::Cause;
use super::sink::Sink;
use super::source::Source;
use super::stage::Naming;
use super::{Contents, Side, Transfer, Transfers};
use crate::api::{Code, TransferState as State};
use crate::context::Context;
use crate::store_key::BadRecord;
use crate::wire::manifest::MAX_SIZE;
use crate::wire::tree::Shape;
use crate::wire::{Reader, put_counted};

/// The first byte of a record.
const LAYOUT: u8 = 1;
/// A record names a state by its place in this list.
const STATES: [State; 6] = [
    State::Hashing,
    State::Offered,
    State::Moving,
    State::Done,
    State::Failed,
    State::Cancelled,
];
/// The same for the cause of an early end.
const CAUSES: [Code; 9] = [
    Code::Failed,
    Code::Disk,
    Code::NameTaken,
    Code::SourceChanged,
    Code::Unsendable,
    Code::TooLarge,
    Code::Retired,
    Code::Expired,
    Code::Blocked,
];
/// The cause of an offer that was declined, which has no code of its own.
const DECLINED: u8 = u8::MAX;
/// An error may come from the driver and have any length, but a field's length has to fit two bytes.
const MAX_ERROR_LEN: usize = 8_192;

impl Transfer {
    pub(super) fn to_record(&self) -> Vec<u8> {
        let contents = &self.contents;
        let state = STATES.iter().position(|state| *state == self.state);
        let error = self.error.as_ref().map_or("", |cause| &cause.text);
        let error = &error[..error.floor_char_boundary(MAX_ERROR_LEN)];

        let mut record = vec![
            LAYOUT,
            state.unwrap_or(0) as u8,
            self.is_from_contact.into(),
        ];
        record.extend_from_slice(&self.id);
        record.extend_from_slice(self.peer.as_bytes());
        record.extend_from_slice(&self.number);
        record.extend_from_slice(&self.moved.as_secs().to_le_bytes());
        record.extend_from_slice(&contents.root);
        record.extend_from_slice(&contents.size.to_le_bytes());
        record.extend_from_slice(&contents.manifest_len.to_le_bytes());
        record.extend_from_slice(&contents.files.to_le_bytes());
        put_counted(&mut record, contents.name.as_bytes());
        put_counted(&mut record, self.path.as_bytes());
        put_counted(&mut record, error.as_bytes());
        put_counted(&mut record, &self.notice);
        record.push(self.is_outgoing().into());
        match &self.side {
            Side::Sending(source) => {
                record.extend_from_slice(&source.fingerprint);
                record.extend_from_slice(source.roots.as_flattened());
            }
            Side::Receiving(sink) => {
                record.extend_from_slice(&sink.durable.to_le_bytes());
                record.push(sink.naming.may_rename.into());
                record.extend_from_slice(&sink.naming.given_up.to_le_bytes());
            }
        }
        // The rest has to be shorter than a hash, since a sender's roots have no count.
        let code = self.error.as_ref().map(|cause| cause.code);
        let cause = CAUSES.iter().position(|cause| Some(*cause) == code);
        record.push(if self.is_declined {
            DECLINED
        } else {
            cause.unwrap_or(0) as u8
        });
        record.extend_from_slice(&self.sent.as_secs().to_le_bytes());
        record.extend_from_slice(&self.place.to_le_bytes());
        record.extend_from_slice(&self.more.to_le_bytes());
        if let Some(message) = self.offer_message {
            record.extend_from_slice(&message.0);
        }
        record
    }

    pub(super) fn from_record(record: &[u8]) -> Option<Self> {
        let mut reader = Reader(record.strip_prefix(&[LAYOUT])?);
        let state = *STATES.get(usize::from(reader.u8()?))?;
        let is_from_contact = reader.flag()?;
        let id = reader.array()?;
        let peer = reader.key()?;
        let number = reader.array()?;
        let moved = UnixTime::from_secs(reader.u64()?);
        let contents = read_contents(&mut reader)?;
        let path = read_text(&mut reader)?;
        let error = read_text(&mut reader)?;
        let notice = reader.counted()?.to_vec();
        let is_outgoing = reader.flag()?;
        let side = if is_outgoing {
            Side::Sending(read_source(&mut reader, state, contents.shape())?)
        } else {
            Side::Receiving(read_sink(&mut reader, contents.shape())?)
        };
        let cause_byte = reader.u8()?;
        let code = CAUSES.get(usize::from(cause_byte)).copied();
        let cause = Cause::new(code.unwrap_or(Code::Failed), error);
        Some(Self {
            sent: UnixTime::from_secs(reader.u64()?),
            place: reader.u32()?,
            more: reader.u32()?,
            offer_message: reader.array().map(Reference),
            number,
            error: Some(cause).filter(|cause| !cause.text.is_empty()),
            is_declined: cause_byte == DECLINED,
            path,
            is_from_contact,
            awaits_room: is_outgoing && state == State::Offered && !notice.is_empty(),
            notice,
            is_changed: false,
            ..Self::new(id, peer, contents, state, side, moved)
        })
    }
}

fn read_text(reader: &mut Reader<'_>) -> Option<String> {
    String::from_utf8(reader.counted()?.to_vec()).ok()
}

fn read_contents(reader: &mut Reader<'_>) -> Option<Contents> {
    let contents = Contents {
        root: reader.array()?,
        size: reader.u64()?,
        manifest_len: reader.u32()?,
        files: reader.u32()?,
        name: read_text(reader)?,
    };
    let is_possible =
        u64::from(contents.manifest_len) <= contents.size && contents.size <= MAX_SIZE;
    is_possible.then_some(contents)
}

fn read_source(reader: &mut Reader<'_>, state: State, shape: Shape) -> Option<Source> {
    let fingerprint = reader.array()?;
    let (roots, rest) = reader.rest().as_chunks();
    *reader = Reader(rest);
    let may_be_pulled = matches!(state, State::Offered | State::Moving);
    if may_be_pulled && roots.len() as u64 != shape.groups() {
        // The answer to a pull begins with the roots of all groups.
        return None;
    }
    Some(Source::with_tree(fingerprint, roots.to_vec()))
}

fn read_sink(reader: &mut Reader<'_>, shape: Shape) -> Option<Sink> {
    let durable = reader.u64()?;
    let naming = Naming {
        may_rename: reader.flag()?,
        given_up: reader.u32()?,
    };
    let mut sink = Sink::resuming_at(durable, naming);
    sink.is_restored = true;
    (durable <= shape.pieces()).then_some(sink)
}

impl Transfers {
    pub(crate) fn restore(&mut self, cx: &mut dyn Context, record: &[u8]) -> Result<(), BadRecord> {
        let mut transfer = Transfer::from_record(record).ok_or(BadRecord)?;
        let is_scanned = transfer.source().is_some_and(Source::is_scanned);
        if transfer.state == State::Hashing && !is_scanned {
            // Nothing says what was at the path when the user sent it. Spec FIL-8.
            let why = "the node stopped before it had looked at the file; send it again";
            transfer.fail(Cause::new(Code::SourceChanged, why));
        }
        self.last_place = self.last_place.max(transfer.place);
        let has_ended = transfer.has_ended();
        self.all.insert(transfer.id, transfer);
        if has_ended {
            self.unlist_surplus(cx);
        }
        Ok(())
    }
}
