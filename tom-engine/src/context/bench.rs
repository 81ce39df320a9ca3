//! A context without a core, on which a test runs one room and sees all that it does.

use tom_core::Settings;
use tom_core::api::{Command, DeliveryId};
use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::port::PortHeader;
use tom_core::wire::{MessageId, Reference};

use super::{Context, Live, News, Reach};
use crate::api::{Reply, RequestError};
use crate::contacts::ContactList;
use crate::output::Outputs;
use crate::sorted::SortedSet;
use crate::{Config, Output};

/// A message that a room has sent.
#[derive(Debug)]
pub(crate) struct Sent {
    pub(crate) to: PublicKey,
    pub(crate) header: PortHeader,
    pub(crate) bytes: Vec<u8>,
    id: MessageId,
}

pub(crate) struct Bench {
    pub(crate) now: Instant,
    /// The window of every peer closes once so many messages have not been taken.
    pub(crate) live_window: usize,
    keys: SoftKeys,
    settings: Settings,
    contacts: ContactList,
    live: Live,
    news: News,
    outputs: Outputs,
    sent: Vec<Sent>,
    last_id: u128,
}

impl Bench {
    /// Its address is [`key(number)`](crate::testing::key). It asks for every record to be stored.
    pub(crate) fn new(number: u8) -> Self {
        Self {
            now: Instant::ZERO,
            live_window: usize::MAX,
            keys: SoftKeys::from_seed([number; 32]),
            settings: Settings::default(),
            contacts: ContactList::new(crate::testing::key(number), &Config::default()),
            live: Live::new(256, 4_096),
            news: News::default(),
            outputs: Outputs::new(crate::testing::key(number).handle(), true, true),
            sent: Vec::new(),
            last_id: 0,
        }
    }

    /// The messages since the last call. The live ones count as proven from now on.
    pub(crate) fn take_sent(&mut self) -> Vec<Sent> {
        self.take_sent_but_to(None)
    }

    /// The same, except that those to an absent node are lost and get no proof.
    pub(crate) fn take_sent_but_to(&mut self, absent: Option<PublicKey>) -> Vec<Sent> {
        let mut sent = core::mem::take(&mut self.sent);
        sent.retain(|message| Some(message.to) != absent);
        for message in &sent {
            if message.header.has(PortHeader::LIVE) {
                self.live.note_settled(message.id, true, &mut self.news);
            }
        }
        sent
    }

    pub(crate) fn take_outputs(&mut self) -> Vec<Output> {
        core::iter::from_fn(|| self.outputs.pop(self.now)).collect()
    }

    /// The replies among the outputs. The others are dropped.
    pub(crate) fn take_replies(&mut self) -> Vec<Result<Reply, RequestError>> {
        let mut replies = Vec::new();
        for output in self.take_outputs() {
            if let Output::Reply { result, .. } = output {
                replies.push(result);
            }
        }
        replies
    }
}

impl Context for Bench {
    fn now(&self) -> Instant {
        self.now
    }

    fn uptime(&self) -> Span {
        self.now.since(Instant::ZERO)
    }

    fn time(&self) -> UnixTime {
        UnixTime::from_secs(1_800_000_000).plus(self.uptime())
    }

    fn steady_time(&self, _life: Span) -> UnixTime {
        self.time()
    }

    fn keys(&self) -> &dyn Keys {
        &self.keys
    }

    fn settings(&self) -> &Settings {
        &self.settings
    }

    fn max_payload(&mut self) -> usize {
        60_000
    }

    fn reach(&self) -> Reach {
        Reach::Internet
    }

    fn neighbours(&self, _most: usize) -> Vec<PublicKey> {
        Vec::new()
    }

    fn is_neighbour(&self, _peer: &PublicKey) -> bool {
        true
    }

    fn gateway(&mut self) -> Option<tom_core::api::Gateway> {
        None
    }

    fn long_segment_len(&mut self, _peer: &PublicKey) -> Option<usize> {
        None
    }

    fn slack(&mut self, _peer: &PublicKey, _bytes: u64) -> Span {
        Span::ZERO
    }

    fn has_live_window(&mut self, _peer: &PublicKey) -> bool {
        self.sent.len() < self.live_window
    }

    fn is_friend(&self, _peer: &PublicKey) -> bool {
        false
    }

    fn contacts(&self) -> &ContactList {
        &self.contacts
    }

    fn make_contact(&mut self, peer: PublicKey) {
        self.contacts.make(peer, &mut self.outputs);
    }

    fn note_traffic(&mut self, _peer: PublicKey) {}

    fn note_written_to(&mut self, _peer: PublicKey) {}

    fn note_retired(&mut self, statement: crate::wire::retirement::Statement) {
        self.contacts.note_retired(statement, &mut self.outputs);
    }

    fn recall_from_retired(&mut self) {}

    fn unconfirmed_holders_for(&mut self, _: &PublicKey) -> u32 {
        0
    }

    fn note_new_members(&mut self) {}

    fn prepare(&mut self, _peer: PublicKey) {}

    fn note_stranger(&mut self, _peer: PublicKey) {}

    fn send_message(
        &mut self,
        to: PublicKey,
        header: PortHeader,
        bytes: &[u8],
    ) -> Result<MessageId, Refusal> {
        self.last_id += 1;
        let id = MessageId(self.last_id.to_le_bytes());
        let bytes = bytes.to_vec();
        self.sent.push(Sent {
            to,
            header,
            bytes,
            id,
        });
        Ok(id)
    }

    fn recall_message(&mut self, id: Reference) {
        self.sent.retain(|sent| sent.id.reference() != id);
    }

    fn awaited_under_way(&mut self) -> SortedSet<MessageId> {
        self.news.awaited.iter().copied().collect()
    }

    fn command(&mut self, command: Command<'_>) -> Result<Option<MessageId>, Refusal> {
        let Command::Send(message) = command else {
            return Ok(None);
        };
        let (header, bytes) = PortHeader::split(message.payload).unwrap();
        self.send_message(message.to, header, bytes).map(Some)
    }

    fn confirm(&mut self, _id: DeliveryId) {}

    fn confirm_live(&mut self, _id: DeliveryId) {}

    fn drain(&mut self) {}

    fn live(&mut self) -> &mut Live {
        &mut self.live
    }

    fn news(&mut self) -> &mut News {
        &mut self.news
    }

    fn outputs(&mut self) -> &mut Outputs {
        &mut self.outputs
    }
}
