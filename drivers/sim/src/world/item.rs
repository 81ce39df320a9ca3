//! The items in the event queue.

use crate::engine::payload::Handle;
use crate::net::disorder::Damage;

/// Something due at one node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Item {
    /// The node.
    pub target: u32,
    /// What happens.
    pub what: What,
}

/// What is due.
#[derive(Clone, Copy, Debug)]
pub(crate) enum What {
    /// The core asked to be woken.
    Wake,
    /// Bytes arrive.
    Datagram(Flight),
    /// An external event, by its index in the schedule.
    Deed(u32),
    /// The first flight of a handshake arrives, from the dialler's end `link`.
    Hello {
        /// The dialler's number for the link.
        link: u32,
    },
    /// The answer arrives at the dialler's end `link`.
    Welcome {
        /// The dialler's number.
        link: u32,
        /// The answerer's number.
        theirs: u32,
    },
    /// The last flight arrives at the answerer's end `link`.
    Finish {
        /// The answerer's number.
        link: u32,
        /// The dialler's number.
        theirs: u32,
    },
    /// A flight of a handshake that got no answer is sent again.
    Again {
        /// This end's link number.
        link: u32,
        /// Flights sent so far.
        tries: u8,
    },
    /// The peer's notice that it closed the link.
    Closed {
        /// This end's link number.
        link: u32,
    },
    /// A link's idle timer expires. The link is down if nothing has been heard on it.
    Listen {
        /// This end's link number.
        link: u32,
    },
    /// A configured peer is dialled again.
    Redial {
        /// The peer's index among the configured peers.
        peer: u32,
    },
    /// A node of an open network that has no link dials somebody.
    Join,
    /// A node that has joined goes to its next seed.
    Visit,
    /// A link that was full has room again.
    Writable {
        /// This end's link number.
        link: u32,
    },
    /// The application confirms a message.
    Take {
        /// The message's slot in the application.
        slot: u32,
    },
    /// The disk has finished a write.
    Stored {
        /// The write's position in its queue.
        slot: u32,
    },
    /// A suspended or sleeping node resumes.
    Resume,
    /// A node with a duty cycle falls asleep.
    Sleep,
    /// An adversary's delayed datagram leaves.
    Later {
        /// This end's link number.
        link: u32,
        /// The bytes.
        payload: Handle,
    },
    /// A radio has sent a packet, or its mesh has something to do.
    Radio,
    /// A spammer sends.
    Spam,
    /// The periodic checks run.
    Check,
}

/// Bytes on their way to one end of a link.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Flight {
    /// The receiver's number for the link, or 0 for a connectivity check, or `u32::MAX` for a radio packet.
    pub link: u32,
    /// The bytes.
    pub payload: Handle,
    /// The damage that is applied to the bytes on arrival.
    pub damage: Damage,
    /// Whether the packet has crossed the receiver's access link.
    pub landed: bool,
    /// How long the packet has been under way when it is due, in microseconds. Only the trace uses this.
    pub under_way: u32,
}

impl What {
    /// The kind's number in the hash of a run: never change one.
    #[must_use]
    pub(crate) const fn number(&self) -> u32 {
        match self {
            Self::Wake => 1,
            Self::Datagram(_) => 2,
            Self::Deed(_) => 3,
            Self::Hello { .. } => 4,
            Self::Welcome { .. } => 5,
            Self::Finish { .. } => 6,
            Self::Again { .. } => 7,
            Self::Closed { .. } => 8,
            Self::Listen { .. } => 9,
            Self::Redial { .. } => 10,
            Self::Writable { .. } => 11,
            Self::Take { .. } => 12,
            Self::Stored { .. } => 13,
            Self::Resume => 14,
            Self::Sleep => 15,
            Self::Later { .. } => 16,
            Self::Spam => 17,
            Self::Check => 18,
            Self::Radio => 19,
            Self::Join => 20,
            Self::Visit => 21,
        }
    }
}
