//! Custody's records. Spec: driver, "Records".

use core::num::NonZeroU32;

use super::proofs::proof_expiry;
use super::recall::{Stage, Withdrawn};
use super::replicas::{Replica, ReplicaList};
use super::{Custody, Item, StoredProof};
use crate::record::{RecordReader, RecordWriter};
use crate::wire::{Envelope, Handle, MessageId, Reference, Secret, TooShort};

const PROOF: u8 = 2;
const OWN_PROOF: u8 = 3;
const RECALLED_PROOF: u8 = 4;
const REPLACED: u8 = 5;
const RECALLED: u8 = 6;
const LIST: u8 = 7;
/// The version of the record of this node's recalled envelope. All others are lower.
pub(super) const RECALL_VERSION: u32 = 3;

/// The contents of a custody record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Restored<'a> {
    /// A held envelope. If it is ours, `own` has its message id and secret.
    Held {
        source: Handle,
        own: Option<(MessageId, Secret)>,
        envelope: &'a [u8],
    },
    /// The proof of a delivered envelope.
    Done {
        place: Handle,
        expiry: u32,
        secret: Secret,
        is_own: bool,
        is_recalled: bool,
    },
    /// An envelope of this node that only others still hold.
    Withdrawn {
        id: MessageId,
        secret: Secret,
        dst: Handle,
        expiry: u32,
        is_recalled: bool,
    },
}

impl Custody<'_> {
    /// Writes an envelope's record and returns its version and length. Returns `None` if it is gone
    /// or `out` is too short.
    pub(crate) fn write(&self, reference: Reference, out: &mut [u8]) -> Option<(u32, usize)> {
        if let Some((id, withdrawn)) = self.own_withdrawn(reference) {
            return write_withdrawn(id, withdrawn, out).ok();
        }
        if let Some(item) = self.items.by_key(&reference.0) {
            return Some((1, self.write_item(item, out).ok()?));
        }
        let done = self.proofs.by_key(&reference.0)?;
        Some((2, write_done(done, out).ok()?))
    }

    fn write_item(&self, item: &Item, out: &mut [u8]) -> Result<usize, TooShort> {
        let mut w = RecordWriter::new(out)?;
        let mine = item.own.and_then(|id| self.mine.find(&id.0));
        match mine.and_then(|idx| self.mine.get(idx)) {
            Some(mine) => w.put(&[1])?.put(&mine.id.0)?.put(&mine.proof.secret.0)?,
            None => w.put(&[0])?,
        };
        w.put(&item.source.0)?;
        let len = self.pool.copy_out(item.envelope, w.remaining());
        w.space(len.ok_or(TooShort)?)?;
        Ok(w.finish())
    }
}

fn write_done(done: &StoredProof, out: &mut [u8]) -> Result<usize, TooShort> {
    let mut w = RecordWriter::new(out)?;
    let tag = match (done.is_recalled, done.is_own) {
        (true, _) => RECALLED_PROOF,
        (false, true) => OWN_PROOF,
        (false, false) => PROOF,
    };
    w.put(&[tag])?
        .put(&done.place.0)?
        .put(&done.expiry.to_le_bytes())?
        .put(&done.secret.0)?;
    Ok(w.finish())
}

fn write_withdrawn(
    id: MessageId,
    withdrawn: &Withdrawn,
    out: &mut [u8],
) -> Result<(u32, usize), TooShort> {
    let (tag, version) = match withdrawn.stage {
        Stage::Replaced => (REPLACED, 2),
        Stage::Storing | Stage::Recalled => (RECALLED, RECALL_VERSION),
    };
    let mut w = RecordWriter::new(out)?;
    w.put(&[tag])?
        .put(&id.0)?
        .put(&withdrawn.proof.secret.0)?
        .put(&withdrawn.dst.0)?
        .put(&withdrawn.expiry.to_le_bytes())?;
    Ok((version, w.finish()))
}

pub(super) fn write_list(list: &ReplicaList, out: &mut [u8]) -> Result<usize, TooShort> {
    let mut w = RecordWriter::new(out)?;
    w.put(&[LIST, list.is_partial.into()])?
        .put(&list.place.0)?
        .put(&list.dst.0)?
        .put(&list.complete_since.map_or(0, NonZeroU32::get).to_le_bytes())?
        .put(&list.stored_end().to_le_bytes())?;
    for node in &list.nodes {
        w.put(&node.handle.0)?.put(&node.since.to_le_bytes())?;
    }
    Ok(w.finish())
}

/// Returns `None` if the record is no list, or is malformed.
pub(super) fn read_list(bytes: &[u8], version: u32) -> Option<ReplicaList> {
    let mut r = RecordReader::new(bytes)?;
    let [LIST, is_partial @ (0 | 1)] = r.array()? else {
        return None;
    };
    let mut list = ReplicaList {
        place: Handle(r.array()?),
        dst: Handle(r.array()?),
        complete_since: NonZeroU32::new(r.u32()?),
        end: r.u32()?,
        nodes: heapless::Vec::new(),
        is_partial: is_partial == 1,
        version,
        is_stored: true,
        is_restored: true,
    };
    while let Some(handle) = r.array().map(Handle) {
        let since = r.u32()?;
        list.nodes.push(Replica { handle, since }).ok()?;
    }
    r.rest().is_empty().then_some(list)
}

/// When a custody record expires, in Unix seconds.
pub(crate) fn custody_end(bytes: &[u8]) -> Option<u64> {
    if let Some(list) = read_list(bytes, 0) {
        return Some(list.end.into());
    }
    match read(bytes)? {
        Restored::Done { expiry, is_own, .. } => Some(proof_expiry(expiry, is_own)),
        Restored::Withdrawn { expiry, .. } => Some(proof_expiry(expiry, true)),
        Restored::Held { envelope, .. } => Some(Envelope::parse(envelope).ok()?.head.expiry.into()),
    }
}

/// Parses a custody record. Returns `None` if it is malformed.
pub(crate) fn read(bytes: &[u8]) -> Option<Restored<'_>> {
    let mut r = RecordReader::new(bytes)?;
    let own = match r.u8()? {
        0 => None,
        1 => Some((MessageId(r.array()?), Secret(r.array()?))),
        tag @ (PROOF | OWN_PROOF | RECALLED_PROOF) => {
            let done = Restored::Done {
                place: Handle(r.array()?),
                expiry: r.u32()?,
                secret: Secret(r.array()?),
                is_own: tag == OWN_PROOF,
                is_recalled: tag == RECALLED_PROOF,
            };
            return r.rest().is_empty().then_some(done);
        }
        tag @ (REPLACED | RECALLED) => {
            let withdrawn = Restored::Withdrawn {
                id: MessageId(r.array()?),
                secret: Secret(r.array()?),
                dst: Handle(r.array()?),
                expiry: r.u32()?,
                is_recalled: tag == RECALLED,
            };
            return r.rest().is_empty().then_some(withdrawn);
        }
        _ => return None,
    };
    Some(Restored::Held {
        source: Handle(r.array()?),
        own,
        envelope: r.rest(),
    })
}
