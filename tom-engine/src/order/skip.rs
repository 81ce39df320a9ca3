//! A sender's statement that no number between two messages is owed. Spec: order, "Skip notices".

use tom_core::api::SkipNotice;
use tom_core::wire::{Reference, port};

use crate::Port;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Skip {
    /// The newest message that was unsettled, or the same as `to` if none was.
    pub(crate) from: Reference,
    /// The message that was written then.
    pub(crate) to: Reference,
}

impl Skip {
    pub(crate) fn to_notice(self, port: Port) -> SkipNotice {
        let mut notice = [0; 20];
        notice[..4].copy_from_slice(&port.0.0);
        notice[4..12].copy_from_slice(&self.from.0);
        notice[12..].copy_from_slice(&self.to.0);
        notice
    }

    pub(crate) fn read(notice: &SkipNotice) -> Option<(Port, Self)> {
        let (port, ids) = notice.split_first_chunk()?;
        let skip = Self {
            from: Reference(*ids.first_chunk()?),
            to: Reference(*ids.last_chunk()?),
        };
        Some((Port(port::Port(*port)), skip))
    }
}
