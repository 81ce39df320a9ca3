//! Spec: files, "Notices".

use alloc::vec::Vec;

use super::manifest::{MAX_LEN, MAX_SIZE, is_component};
use super::{Hash, Reader};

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
}

impl<'a> Notice<'a> {
    /// Spec FIL-2.
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<Self> {
        let mut r = Reader(bytes);
        let notice = match (r.u8()?, r.array()?) {
            (1, transfer) => {
                let (root, size, manifest, files) = (r.array()?, r.u64()?, r.u32()?, r.u32()?);
                let fits = (1..=MAX_LEN as u32).contains(&manifest)
                    && (manifest.into()..=MAX_SIZE).contains(&size);
                let name = str::from_utf8(r.rest())
                    .ok()
                    .filter(|name| fits && is_component(name))?;
                Self::Offer {
                    transfer,
                    root,
                    size,
                    manifest,
                    files,
                    name,
                }
            }
            (2, transfer) => Self::Done { transfer },
            (3, transfer) => Self::Cancel {
                transfer,
                why: r.u8()?,
            },
            _ => return None,
        };
        r.is_empty().then_some(notice)
    }

    /// Appends its bytes.
    pub fn write(&self, out: &mut Vec<u8>) {
        out.extend(match self {
            Self::Offer {
                transfer,
                root,
                size,
                manifest,
                files,
                name,
            } => [
                &[1][..],
                transfer,
                root,
                &size.to_le_bytes(),
                &manifest.to_le_bytes(),
                &files.to_le_bytes(),
                name.as_bytes(),
            ]
            .concat(),
            Self::Done { transfer } => [&[2][..], transfer].concat(),
            Self::Cancel { transfer, why } => [&[3][..], transfer, &[*why]].concat(),
        });
    }
}
