//! The messages that begin and end a transfer. Spec: files, "Notices".

use alloc::vec::Vec;

use super::manifest::{MAX_LEN, MAX_SIZE, is_component, is_hidden};
use super::{Hash, Reader, put_fields};

/// The first byte of a notice.
mod notice_type {
    pub(super) const OFFER: u8 = 1;
    pub(super) const DONE: u8 = 2;
    pub(super) const CANCEL: u8 = 3;
    pub(super) const STOPPED: u8 = 5;
}

/// The most bytes in the cause of STOPPED.
pub(crate) const MAX_CAUSE: usize = 1_024;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notice<'a> {
    Offer {
        transfer: [u8; 8],
        root: Hash,
        size: u64,
        manifest: u32,
        files: u32,
        name: &'a str,
    },
    Done {
        transfer: [u8; 8],
    },
    Cancel {
        transfer: [u8; 8],
        why: u8,
    },
    Stopped {
        transfer: [u8; 8],
        cause: &'a str,
    },
}

impl<'a> Notice<'a> {
    /// Spec FIL-2.
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<Self> {
        let mut reader = Reader(bytes);
        let notice_type = reader.u8()?;
        let transfer = reader.array()?;
        let notice = match notice_type {
            notice_type::OFFER => Self::read_offer(&mut reader, transfer)?,
            notice_type::DONE => Self::Done { transfer },
            notice_type::CANCEL => Self::Cancel {
                transfer,
                why: reader.u8()?,
            },
            notice_type::STOPPED => Self::read_stopped(&mut reader, transfer)?,
            _ => return None,
        };
        reader.is_empty().then_some(notice)
    }

    fn read_offer(reader: &mut Reader<'a>, transfer: [u8; 8]) -> Option<Self> {
        let root = reader.array()?;
        let size = reader.u64()?;
        let manifest = reader.u32()?;
        let files = reader.u32()?;
        let name = str::from_utf8(reader.rest()).ok()?;
        // The contents begin with the manifest, so they are at least as long.
        let is_valid = (1..=MAX_LEN as u32).contains(&manifest)
            && (u64::from(manifest)..=MAX_SIZE).contains(&size)
            && is_component(name);
        is_valid.then_some(Self::Offer {
            transfer,
            root,
            size,
            manifest,
            files,
            name,
        })
    }

    fn read_stopped(reader: &mut Reader<'a>, transfer: [u8; 8]) -> Option<Self> {
        let cause = str::from_utf8(reader.rest()).ok()?;
        let is_valid = cause.len() <= MAX_CAUSE && !cause.contains(is_hidden);
        is_valid.then_some(Self::Stopped { transfer, cause })
    }

    /// Appends its bytes.
    pub fn write(&self, out: &mut Vec<u8>) {
        match self {
            Self::Offer {
                transfer,
                root,
                size,
                manifest,
                files,
                name,
            } => put_fields(
                out,
                &[
                    &[notice_type::OFFER],
                    transfer,
                    root,
                    &size.to_le_bytes(),
                    &manifest.to_le_bytes(),
                    &files.to_le_bytes(),
                    name.as_bytes(),
                ],
            ),
            Self::Done { transfer } => put_fields(out, &[&[notice_type::DONE], transfer]),
            Self::Cancel { transfer, why } => {
                put_fields(out, &[&[notice_type::CANCEL], transfer, &[*why]])
            }
            Self::Stopped { transfer, cause } => {
                put_fields(out, &[&[notice_type::STOPPED], transfer, cause.as_bytes()])
            }
        }
    }
}
