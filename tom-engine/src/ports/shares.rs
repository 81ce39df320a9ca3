//! How much of the core's tables a named port may take, so that one application cannot stall the others.

use tom_core::api::ports::{Arriving, Unread};
use tom_core::error::{Full, Refusal, TableName};

/// Entries of a table, and the blocks that hold their bytes.
#[derive(Clone, Copy, Debug)]
struct Share {
    entries: u32,
    blocks: u32,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Shares {
    /// For one port. Spec PRT-7.
    inbox: Share,
    /// For one port of one recipient. Spec PRT-8.
    outbox: Share,
}

impl Shares {
    /// Takes the capacities of the core's tables.
    pub(crate) fn new(inbox: u32, outbox: u32, blocks: u32) -> Self {
        Self {
            inbox: Share {
                entries: (inbox / 8).max(2),
                blocks: (blocks / 16).max(2),
            },
            outbox: Share {
                entries: (outbox / 16).max(1),
                blocks: (blocks / 32).max(1),
            },
        }
    }

    /// Whether that is less than this many quarters of a port's share of the inbox.
    const fn is_below(&self, unread: Unread, quarters: u32) -> bool {
        4 * unread.messages < quarters * self.inbox.entries
            && 4 * unread.blocks < quarters * self.inbox.blocks
    }

    /// One sender gets half of a port's share, and the last quarter stays for contacts. Spec PRT-7.
    pub(crate) const fn admits(&self, message: &Arriving<'_>, is_contact: bool) -> bool {
        let quarters = if is_contact { 4 } else { 3 };
        self.is_below(message.of_port, quarters) && self.is_below(message.of_sender, 2)
    }

    /// Whether a message's port holds less than so many times its share.
    pub(crate) const fn is_within(&self, message: &Arriving<'_>, times: u32) -> bool {
        self.is_below(message.of_port, 4 * times)
    }

    /// Whether further messages for a port should wait in the store.
    pub(crate) const fn is_crowded(&self, unread: Unread) -> bool {
        !self.is_below(unread, 1)
    }

    /// Takes what the outbox holds for one port of one recipient. Spec PRT-8.
    pub(crate) const fn check_outbox(&self, messages: u32, blocks: u32) -> Result<(), Refusal> {
        if messages < self.outbox.entries && blocks < self.outbox.blocks {
            return Ok(());
        }
        Err(Refusal::Full(Full {
            table: TableName::Outbox,
            capacity: self.outbox.entries,
        }))
    }

    #[cfg(test)]
    pub(crate) const fn outbox_entries(&self) -> u32 {
        self.outbox.entries
    }
}
