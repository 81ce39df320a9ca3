//! External events. All are generated before the run starts, so they can be printed, removed one by one
//! and replayed.

use std::sync::Arc;

use crate::scenario::Behaviour;
use crate::scenario::model::{Loss, Priority};
use crate::time::{Span, Time};

/// One external event.
#[derive(Clone, Debug, PartialEq)]
pub struct External {
    /// When the event happens.
    pub at: Time,
    /// What happens.
    pub deed: Deed,
}

/// What happens. This enum is closed; its successor is [`Action`](super::Action).
#[derive(Clone, Debug, PartialEq, strum::IntoStaticStr, strum::VariantNames)]
#[strum(serialize_all = "kebab-case")]
pub enum Deed {
    /// An application sends.
    Send {
        /// The message's number, which is unique in the run.
        number: u32,
        /// The sender.
        from: u32,
        /// The recipient.
        to: u32,
        /// The payload's length in bytes. It is at least 16, since the payload begins with a tag.
        len: u32,
        /// The message's lifetime. `None` means the longest possible.
        lifetime: Option<Span>,
        /// The message's priority.
        priority: Priority,
        /// The index of the `traffic` entry that the message belongs to.
        traffic: u16,
    },
    /// A node stops without warning.
    Crash {
        /// The node.
        node: u32,
    },
    /// A node starts if it is down, with or without its stored records.
    Start {
        /// The node.
        node: u32,
        /// Whether the node starts with an empty disk.
        forget: bool,
    },
    /// Packets do not pass between two sides any more.
    Cut {
        /// The number by which `Mend` refers to this cut.
        cut: u32,
        /// The first side; all others are the second.
        side: Arc<[u32]>,
        /// Whether packets still pass from the first side to the second.
        one_way: bool,
    },
    /// A cut is over.
    Mend {
        /// The cut.
        cut: u32,
    },
    /// The path between two nodes carries nothing.
    Break {
        /// One node.
        a: u32,
        /// The other node.
        b: u32,
        /// Whether packets still pass from `b` to `a`.
        one_way: bool,
    },
    /// The path between two nodes works again.
    Repair {
        /// One node.
        a: u32,
        /// The other node.
        b: u32,
    },
    /// Two nodes of a contact trace meet and get a link.
    Meet {
        /// One node.
        a: u32,
        /// The other node.
        b: u32,
    },
    /// Two nodes part: their link is gone.
    Part {
        /// One node.
        a: u32,
        /// The other node.
        b: u32,
    },
    /// Overrides the loss on all links. `None` restores the topology's loss.
    Weather(Option<Loss>),
    /// A node's wall clock steps.
    ClockStep {
        /// The node.
        node: u32,
        /// The step in milliseconds. A negative step goes backwards.
        by_ms: i64,
    },
    /// A node is suspended. It handles nothing, and packets to it are lost.
    Suspend {
        /// The node.
        node: u32,
        /// How long the node is suspended.
        lasts: Span,
    },
    /// Sets the MTU of all paths, in bytes.
    Mtu(u32),
    /// A node's storage fails (`true`) or works again.
    Disk {
        /// The node.
        node: u32,
        /// Whether the storage fails from now on.
        fails: bool,
    },
    /// A node turns into an adversary, or back (`None`).
    Turn {
        /// The node.
        node: u32,
        /// The node's behaviour from now on.
        into: Option<Behaviour>,
    },
    /// The safety phase is over: every fault is mended, every node is started.
    Calm,
}
