//! The delivery state of an own message or post, and the rules by which it changes.

use crate::MessageState;
use crate::api::reply::Proof;
use crate::local_api::answers::Delivery;
use serde::{Deserialize, Serialize};

use super::Entry;

/// What a state means, for people.
pub fn meaning(state: MessageState) -> &'static str {
    match state {
        MessageState::Pending => "no neighbour has it yet",
        MessageState::Sent => "on its way to a neighbour",
        MessageState::Relayed => "a neighbour has it",
        MessageState::Passed => "a relay says it handed it to the recipient's link",
        MessageState::Delivered => "the recipient has proven that it has it",
        MessageState::Read => "the recipient says it was read",
        MessageState::Expired => "its life is over and no proof came",
        _ => "under way",
    }
}

/// How far an own message has come. The history stores it as its name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "&'static str")]
pub enum DeliveryState {
    /// The entry is somebody else's, or it is a post or a file.
    #[default]
    None,
    Known(MessageState),
    /// The node has forgotten the message, and nobody heard how it ended.
    Unknown,
}

impl DeliveryState {
    pub const fn name(self) -> &'static str {
        match self {
            Self::None => "",
            Self::Known(state) => state.name(),
            Self::Unknown => "unknown",
        }
    }

    /// What it means, for people.
    pub fn meaning(self) -> Option<&'static str> {
        match self {
            Self::Known(state) => Some(meaning(state)),
            Self::None | Self::Unknown => None,
        }
    }

    pub const fn is_proven(self) -> bool {
        matches!(
            self,
            Self::Known(MessageState::Delivered | MessageState::Read)
        )
    }

    pub const fn is_expired(self) -> bool {
        matches!(self, Self::Known(MessageState::Expired))
    }

    pub const fn is_under_way(self) -> bool {
        matches!(self, Self::Known(_)) && !self.is_proven() && !self.is_expired()
    }

    /// Answers and events come over different connections, so an earlier state may be heard after a later one.
    fn is_behind(self, current: Self) -> bool {
        // A proof may still come after the message has expired.
        if current.is_expired() && self.is_proven() {
            return false;
        }
        matches!((self, current), (Self::Known(new), Self::Known(old)) if new < old)
    }
}

impl From<String> for DeliveryState {
    fn from(name: String) -> Self {
        if name.is_empty() {
            return Self::None;
        }
        MessageState::from_name(&name).map_or(Self::Unknown, Self::Known)
    }
}

impl From<DeliveryState> for &'static str {
    fn from(state: DeliveryState) -> Self {
        state.name()
    }
}

/// What the node says about an own message. It leaves out what it does not mention.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    state: Option<MessageState>,
    holders: Option<u64>,
}

impl Progress {
    pub const fn reached(state: MessageState) -> Self {
        Self {
            state: Some(state),
            holders: None,
        }
    }

    pub const fn kept_by(holders: u64) -> Self {
        Self {
            state: None,
            holders: Some(holders),
        }
    }

    pub fn of(delivery: &Delivery) -> Self {
        Self {
            state: MessageState::from_name(&delivery.state),
            holders: Some(delivery.holders),
        }
    }
}

/// A post that is for nobody is not delivered.
pub const fn is_proven_by_all(proven: usize, members: usize) -> bool {
    members > 0 && proven == members
}

impl Entry {
    /// Takes in what the node says about this own message, unless that is stale. Returns whether anything has changed.
    pub fn advance(&mut self, progress: Progress) -> bool {
        let state = progress.state.map_or(self.state, DeliveryState::Known);
        let holders = progress.holders.unwrap_or(self.holders);
        if state.is_behind(self.state) {
            return false;
        }
        let has_changed = state != self.state || holders != self.holders;
        self.state = state;
        self.holders = holders;
        has_changed
    }

    /// Takes in the proofs of this own post. Returns the members whose proofs are new.
    pub fn take_proofs(&mut self, proofs: &[Proof]) -> Vec<String> {
        let earlier = std::mem::take(&mut self.proofs);
        let mut new = Vec::new();
        for proof in proofs {
            let member = proof.address.to_string();
            let was_proven = earlier
                .iter()
                .any(|(other, proven)| *proven && *other == member);
            if proof.proven && !was_proven {
                new.push(member.clone());
            }
            self.proofs.push((member, proof.proven));
        }
        new
    }

    /// How many members have proven this own post.
    pub fn proven_count(&self) -> usize {
        self.proofs.iter().filter(|(_, proven)| *proven).count()
    }

    /// Whether the recipient of this own message, or every member that this own post is for, has proven it.
    pub fn is_delivered(&self) -> bool {
        self.state.is_proven() || is_proven_by_all(self.proven_count(), self.proofs.len())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::api::from_json::FromJson;

    fn proofs(proven: [bool; 2]) -> Vec<Proof> {
        let address = |seed| crate::Identity::from_seed([seed; 32]).address().to_string();
        let json = json!([
            { "address": address(1), "proven": proven[0] },
            { "address": address(2), "proven": proven[1] },
        ]);
        FromJson::from_json(&json).unwrap()
    }

    #[test]
    fn a_state_never_goes_back_but_a_late_proof_counts() {
        let mut entry = Entry::sent("ann", "1", "hi".into());
        assert!(entry.advance(Progress::reached(MessageState::Passed)));
        assert!(!entry.advance(Progress::reached(MessageState::Sent)));
        assert!(entry.advance(Progress::kept_by(3)));
        assert!(!entry.advance(Progress::kept_by(3)));
        assert!(entry.state.is_under_way() && !entry.is_delivered());
        assert!(entry.advance(Progress::reached(MessageState::Expired)));
        assert!(!entry.advance(Progress::reached(MessageState::Passed)));
        assert!(entry.advance(Progress::reached(MessageState::Delivered)));
        assert!(entry.is_delivered());
    }

    #[test]
    fn a_post_is_delivered_only_with_every_proof_and_each_is_new_once() {
        let mut post = Entry::default();
        assert!(!post.is_delivered());
        assert_eq!(post.take_proofs(&proofs([true, false])).len(), 1);
        assert!(!post.is_delivered());
        let all = proofs([true, true]);
        assert_eq!(post.take_proofs(&all), [all[1].address.to_string()]);
        assert!(post.is_delivered());
    }

    #[test]
    fn the_history_has_a_state_as_its_name() {
        for name in ["", "relayed", "read", "unknown"] {
            let state: DeliveryState = serde_json::from_value(json!(name)).unwrap();
            assert_eq!(json!(state), name);
        }
    }
}
