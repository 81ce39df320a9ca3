//! The record of a transfer. Its fields are those of `write`, in their order, after the layout's number.

use alloc::string::String;
use alloc::vec::Vec;

use tom_core::time::UnixTime;

use super::{Contents, Side, Sink, Source, State, Transfer, TransferId, Transfers};
use crate::wire::{Reader, put_counted};

const LAYOUT: u8 = 1;
const STATES: [State; 6] = [
    State::Hashing,
    State::Offered,
    State::Moving,
    State::Done,
    State::Failed,
    State::Cancelled,
];

pub(super) fn write(id: TransferId, transfer: &Transfer) -> Vec<u8> {
    let Contents {
        root,
        size,
        manifest_len,
        files,
        name,
    } = &transfer.contents;
    let state = STATES
        .iter()
        .position(|state| *state == transfer.state)
        .unwrap_or(0) as u8;
    let mut out = [
        &[LAYOUT, state, transfer.is_from_contact.into()][..],
        &id,
        transfer.peer.as_bytes(),
        &transfer.number,
        &transfer.moved.as_secs().to_le_bytes(),
        root,
        &size.to_le_bytes(),
        &manifest_len.to_le_bytes(),
        &files.to_le_bytes(),
    ]
    .concat();
    let error = transfer.error.as_deref().unwrap_or_default();
    for text in [
        name,
        &transfer.path,
        &error[..error.floor_char_boundary(8_192)],
    ] {
        put_counted(&mut out, text.as_bytes());
    }
    put_counted(&mut out, &transfer.notice);
    out.push(transfer.is_outgoing().into());
    match &transfer.side {
        Side::Sending(source) => {
            out.extend([&source.fingerprint, source.roots.as_flattened()].concat())
        }
        Side::Receiving(sink) => out.extend(sink.durable.to_le_bytes()),
    }
    out
}

impl Transfers {
    pub(crate) fn restore(&mut self, record: &[u8]) -> Option<()> {
        let mut r = Reader(record.strip_prefix(&[LAYOUT])?);
        let (state, is_from_contact) = (*STATES.get(usize::from(r.u8()?))?, r.flag()?);
        let (id, peer, number, moved) = (
            r.array()?,
            r.key()?,
            r.array()?,
            UnixTime::from_secs(r.u64()?),
        );
        let (root, size, manifest_len, files) = (r.array()?, r.u64()?, r.u32()?, r.u32()?);
        let mut text = || String::from_utf8(r.counted()?.into()).ok();
        let (name, path, error, notice) = (text()?, text()?, text()?, r.counted()?.into());
        let contents = Contents {
            root,
            size,
            manifest_len,
            files,
            name,
        };
        let (shape, has_tree) = (
            contents.shape(),
            matches!(state, State::Offered | State::Moving),
        );
        let side = if r.flag()? {
            let (fingerprint, roots) = (r.array()?, r.rest().as_chunks().0.to_vec());
            (!has_tree || roots.len() as u64 == shape.groups()).then_some(())?;
            Side::Sending(Source::with_tree(fingerprint, roots))
        } else {
            Side::Receiving(Sink::resuming_at(
                r.u64().filter(|pieces| *pieces <= shape.pieces())?,
            ))
        };
        (u64::from(manifest_len) <= size && size <= crate::wire::manifest::MAX_SIZE)
            .then_some(())?;
        let error = (!error.is_empty()).then_some(error);
        let mut transfer = Transfer {
            error,
            path,
            is_from_contact,
            notice,
            is_changed: false,
            ..Transfer::new(peer, number, contents, state, side, moved)
        };
        // Nothing says what was at the path when the user sent it. Spec FIL-8.
        if state == State::Hashing && !transfer.source().is_some_and(Source::is_scanned) {
            let why = "the node stopped before it had looked at the file; send it again";
            transfer.enter(State::Failed, Some(why.into()));
        }
        self.all.insert(id, transfer);
        Some(())
    }
}
