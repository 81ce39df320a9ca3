//! Nothing goes to a retired key, and none of its proofs counts. Spec RET-5.

use tom_core::api::Command;
use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};

use super::Messenger;
use crate::api::Id;
use crate::sorted::SortedSet;
use crate::wire::retirement::Statement;

impl<K: Keys> Messenger<K> {
    /// Refuses a command that would send something to a retired key.
    #[inline]
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others reach nobody")]
    pub(super) fn check_recipient(&self, command: &Command<'_>) -> Result<(), Refusal> {
        match command {
            Command::Send(message) => self.contacts.check_not_retired(&message.to),
            Command::Read { from: peer, .. }
            | Command::ReportGap { from: peer, .. }
            | Command::Prepare(peer)
            | Command::Pause(peer, _) => self.contacts.check_not_retired(peer),
            _ => Ok(()),
        }
    }

    pub(super) fn on_retired(&mut self, statement: Statement) {
        let key = statement.key();
        self.contacts
            .note_retired(statement, &mut self.base.outputs);
        self.command_if_hybrid(Command::Unprepare(key));
        self.distrust(key);
    }

    pub(super) fn recall_all_from_retired(&mut self) {
        let mut recipients = SortedSet::new();
        for message in self.outbox.unsettled(&mut self.base, &self.spool) {
            if self.contacts.is_retired(&message.to) {
                let _may_just_have_ended = self.recall(Id(message.id.reference()));
                recipients.insert(message.to);
            }
        }
        for key in recipients.iter() {
            self.distrust(*key);
        }
        let contacts = &self.contacts;
        (self.network.seeker).unfriend(&|peer| contacts.is_retired(peer), self.base.now);
        self.backlog.may_have_room = true;
        self.base.wake();
    }

    fn distrust(&mut self, key: PublicKey) {
        // The events of the messages that have ended come first.
        self.drain_core();
        let _is_never_refused = self.command(Command::Distrust(key));
    }
}
