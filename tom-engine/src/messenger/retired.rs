//! What a block means below the rooms. Nothing goes to a retired key, and none of its proofs counts. Spec RET-5.

use tom_core::api::Command;
use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};

use super::Messenger;
use crate::HAS_STREAMS;
use crate::base::Ending;
use crate::sorted::SortedSet;
use crate::store_key::BadRecord;
use crate::wire::Reader;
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

    /// Returns the key to shut out. A retirement's record is a block's with the signature behind it.
    pub(crate) fn restore_block(&mut self, record: &[u8]) -> Result<Option<PublicKey>, BadRecord> {
        let key = Reader(record).key().ok_or(BadRecord)?;
        if HAS_STREAMS && let Some(statement) = Statement::parse(record) {
            self.contacts.retired.insert(key, statement);
            self.news.has_restored_retirement = true;
            if key == self.base.address() {
                return Ok(None);
            }
        }
        self.network.seeker.set_blocked(key, true);
        Ok(Some(key))
    }

    /// Stops all that would show a peer where this node is. Spec RDV-6, RDV-20.
    pub(crate) fn on_blocked(&mut self, peer: PublicKey) {
        self.rendezvous.cancel_invites_of(&mut self.base, &peer);
        self.network.seeker.set_blocked(peer, true);
        self.command_if_hybrid(Command::Unprepare(peer));
        self.base.wake();
    }

    pub(super) fn on_retired(&mut self, statement: Statement) {
        let key = statement.key();
        self.contacts
            .note_retired(statement, &mut self.base.outputs);
        if key != self.base.address() {
            self.on_blocked(key);
            self.distrust(key);
        }
    }

    pub(super) fn recall_all_from_retired(&mut self) {
        let mut recipients = SortedSet::new();
        for message in self.outbox.unsettled(&mut self.base, &self.spool) {
            if self.contacts.is_retired(&message.to) {
                let _may_just_have_ended = self.recall(message.id.reference(), Ending::Retired);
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
