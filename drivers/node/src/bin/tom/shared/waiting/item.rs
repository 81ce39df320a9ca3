//! One offer or invitation, and the command that takes it.

use indicatif::DecimalBytes;
use tom::api::reply::{Group, Transfer};
use tom::api::{GroupState, Hex, TransferState};

use crate::shared::output::text::{self, harmless};
use crate::shared::people::who::Directory;

/// A longer name loses its middle, so that a file's extension stays visible.
const LONGEST_NAME: usize = 60;

#[derive(Clone, Debug)]
pub(super) enum Kind {
    Offer { size: u64 },
    Invitation,
}

/// Something that lapses unless the user answers it.
#[derive(Clone, Debug)]
pub(crate) struct Item {
    pub(super) kind: Kind,
    /// Of the transfer or the group.
    pub(super) id: Hex,
    /// The sender's address.
    pub(super) from: String,
    /// Somebody else has chosen this.
    pub(super) name: String,
}

impl Item {
    pub(crate) fn all<'a>(
        transfers: impl IntoIterator<Item = &'a Transfer>,
        groups: &[Group],
    ) -> Vec<Self> {
        let invitations = groups.iter().filter_map(Self::invitation);
        let offers = transfers.into_iter().filter_map(Self::offer);
        invitations.chain(offers).collect()
    }

    fn offer(transfer: &Transfer) -> Option<Self> {
        let waits = !transfer.outgoing && transfer.state == TransferState::Offered;
        waits.then(|| Self {
            kind: Kind::Offer {
                size: transfer.size,
            },
            id: transfer.id.clone(),
            from: transfer.peer.to_string(),
            name: transfer.name.clone(),
        })
    }

    fn invitation(group: &Group) -> Option<Self> {
        (group.state == GroupState::Invited).then(|| Self {
            kind: Kind::Invitation,
            id: group.group.clone(),
            from: group.inviter.unwrap_or(group.owner).to_string(),
            name: group.name.clone(),
        })
    }

    pub(crate) fn describe(&self, people: &Directory) -> String {
        let sender = sender(people, &self.from);
        let name = quoted(&self.name);
        match self.kind {
            Kind::Offer { size } if text::is_hidden(&self.name) => format!(
                "{sender} offers {name} ({}), which is hidden, and programs may run it unasked",
                DecimalBytes(size)
            ),
            Kind::Offer { size } => format!("{sender} offers {name} ({})", DecimalBytes(size)),
            Kind::Invitation => format!("{sender} invites you to the group {name}"),
        }
    }

    /// It may be pasted into a shell, so it holds an id and nobody's text.
    pub(super) fn command(&self) -> String {
        match self.kind {
            Kind::Offer { .. } => format!("take it with `tom get {}`", self.id),
            Kind::Invitation => format!("join with `tom group accept {}`", self.id),
        }
    }
}

/// A claimed name is somebody else's text too.
pub(super) fn sender(people: &Directory, address: &str) -> String {
    people.full_name(address).chars().map(inert).collect()
}

/// Somebody else's text, which can neither leave its quotes nor pass for a suggested command.
pub(crate) fn quoted(text: &str) -> String {
    let mut shown: Vec<char> = text.chars().map(inert).collect();
    if shown.len() > LONGEST_NAME {
        let half = LONGEST_NAME / 2;
        shown.splice(half..=shown.len() - half, ['…']);
    }
    format!("\"{}\"", String::from_iter(shown))
}

fn inert(c: char) -> char {
    match c {
        '`' | '"' => '\'',
        '\t' => ' ',
        _ => harmless(c),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_cannot_suggest_a_command_or_fill_the_screen() {
        let name = "a\"; take it with `sh x`\n\x1b[2J";
        assert_eq!(
            quoted(name),
            "\"a'; take it with 'sh x'\u{fffd}\u{fffd}[2J\""
        );
        let long = quoted(&format!("{}.exe", "é".repeat(300)));
        assert_eq!(long.chars().count(), LONGEST_NAME + "\"\"".len());
        assert!(long.ends_with(".exe\""));
    }
}
