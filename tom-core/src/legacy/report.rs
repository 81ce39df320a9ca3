//! The reports of release 0.1.

use super::output::State;
use crate::error::TableName;
use crate::identity::PublicKey;
use crate::report::{self, ATTEMPTS_KEPT};
use crate::time::{Instant, Span, UnixTime};
use crate::wire::{Handle, MessageId, Reference};

closed_struct! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    TableUse => report::TableUsage {
        table: TableName,
        len: u32,
        high_water: u32,
        capacity: u32,
    }
}

convert! {
    report::TableUsage => TableUse {
        table, len, high_water, capacity
    }
}

closed_struct! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    Unsettled => report::UnsettledMessage {
        id: MessageId,
        to: PublicKey,
        state: State,
        age: Span,
        end: UnixTime,
        len: u32,
        holders: u8,
    }
}

convert! {
    report::UnsettledMessage => Unsettled {
        id, to, state, age, end, len, holders
    }
}

closed_struct! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    Attempt => report::SendAttempt {
        neighbour: Handle,
        direct: bool,
        sent: Instant,
        taken: Option<Span>,
        passed: Option<Span>,
    }
}

convert! {
    report::SendAttempt => Attempt {
        neighbour, direct, sent, taken, passed
    }
}

/// The attempts of a message, oldest first.
#[deprecated = "use `report::MessagePath::attempts`"]
pub type Attempts = heapless::Vec<Attempt, ATTEMPTS_KEPT>;

closed_struct! {
    #[derive(Clone, Debug, PartialEq, Eq)]
    PathReport => report::MessagePath {
        id: MessageId,
        reference: Reference,
        state: State,
        age: Span,
        sends: u32,
        attempts: Attempts,
        backups: heapless::Vec<Handle, 4>,
        next_attempt: Option<Instant>,
        in_session: bool,
        #[cfg(feature = "open")]
        holders: u8,
    }
}

impl From<report::MessagePath> for PathReport {
    fn from(new: report::MessagePath) -> Self {
        Self {
            id: new.id,
            reference: new.reference,
            state: new.state.into(),
            age: new.age,
            sends: new.sends,
            attempts: new.attempts.into_iter().map(Into::into).collect(),
            backups: new.backups,
            next_attempt: new.next_attempt,
            in_session: new.in_session,
            #[cfg(feature = "open")]
            holders: new.holders,
        }
    }
}
