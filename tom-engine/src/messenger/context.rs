//! What the rooms see of their node.

use alloc::vec::Vec;

use tom_core::Settings;
use tom_core::api::{Command, DeliveryId, Gateway, Input, Outgoing};
use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::port::PortHeader;
use tom_core::wire::{MessageId, Reference};

use super::path::PeerPath;
use super::{Messenger, Proof};
use crate::base::Ending;
use crate::contacts::ContactList;
use crate::context::{Context, Live, News, Reach};
use crate::output::Outputs;
use crate::sorted::SortedSet;
use crate::wire::retirement::Statement;

impl<K: Keys> Context for Messenger<K> {
    fn now(&self) -> Instant {
        self.base.now
    }

    fn uptime(&self) -> Span {
        self.base.now.since(self.base.started)
    }

    fn time(&self) -> UnixTime {
        self.base.time()
    }

    fn steady_time(&self, life: Span) -> UnixTime {
        self.base.steady_time(life)
    }

    fn keys(&self) -> &dyn Keys {
        self.base.node.keys()
    }

    fn settings(&self) -> &Settings {
        self.base.node.settings()
    }

    fn max_payload(&mut self) -> usize {
        self.base.node.max_payload()
    }

    fn reach(&self) -> Reach {
        if self.network.links().next().is_some() {
            Reach::Internet
        } else if self.network.links.has_radio() {
            Reach::Radio
        } else {
            Reach::Nobody
        }
    }

    fn neighbours(&self, most: usize) -> Vec<PublicKey> {
        let network = &self.network;
        let has_free_link = network.links().any(|(id, _)| !network.is_metered(id));
        let is_usable = |id| !(has_free_link && network.is_metered(id));
        let links = network.links().filter(|(id, _)| is_usable(*id));
        links.take(most).map(|(_, link)| link.peer).collect()
    }

    fn is_neighbour(&self, peer: &PublicKey) -> bool {
        self.network.links().any(|(_, link)| link.peer == *peer)
    }

    fn gateway(&mut self) -> Option<Gateway> {
        self.base.gateway()
    }

    fn long_segment_len(&mut self, peer: &PublicKey) -> Option<usize> {
        PeerPath::new(&mut self.base, &mut self.network, peer).long_segment_len()
    }

    fn has_live_window(&mut self, peer: &PublicKey) -> bool {
        PeerPath::new(&mut self.base, &mut self.network, peer).can_send(&self.live, &mut self.news)
    }

    fn slack(&mut self, peer: &PublicKey, bytes: u64) -> Span {
        PeerPath::new(&mut self.base, &mut self.network, peer).slack(bytes)
    }

    fn is_friend(&self, peer: &PublicKey) -> bool {
        self.network.seeker.is_friend(peer)
    }

    fn contacts(&self) -> &ContactList {
        &self.contacts
    }

    fn make_contact(&mut self, peer: PublicKey) {
        self.peering().make_contact(peer);
    }

    fn note_traffic(&mut self, peer: PublicKey) {
        self.network.note_traffic(&mut self.base, peer);
    }

    fn note_new_members(&mut self) {
        if self.rendezvous.is_on() {
            self.base.wake();
        }
    }

    fn prepare(&mut self, peer: PublicKey) {
        self.contacts.prepare_later(peer);
        self.base.wake();
    }

    fn note_stranger(&mut self, peer: PublicKey) {
        self.peering().note_stranger(&peer);
    }

    fn note_retired(&mut self, statement: Statement) {
        self.on_retired(statement);
    }

    fn recall_from_retired(&mut self) {
        self.recall_all_from_retired();
    }

    fn unconfirmed_holders_for(&mut self, peer: &PublicKey) -> u32 {
        self.base.node.unconfirmed_holders_for(peer)
    }

    fn note_written_to(&mut self, peer: PublicKey) {
        let takes_only_contacts = self.contacts.is_exclusive();
        self.network
            .written_to(&mut self.base, peer, takes_only_contacts);
    }

    fn send_message(
        &mut self,
        to: PublicKey,
        header: PortHeader,
        bytes: &[u8],
    ) -> Result<MessageId, Refusal> {
        let id = self.accept_message(header, Outgoing::new(to, bytes))?;
        self.peering().note_stranger(&to);
        Ok(id)
    }

    fn recall_message(&mut self, id: Reference) {
        let _may_have_been_proven = self.recall(id, Ending::Recalled);
    }

    fn awaited_under_way(&mut self) -> SortedSet<MessageId> {
        let unsettled = self.outbox.unsettled(&mut self.base, &self.spool);
        let all = unsettled.into_iter().map(|message| message.id);
        all.filter(|id| self.news.awaited.contains(id)).collect()
    }

    fn command(&mut self, command: Command<'_>) -> Result<Option<MessageId>, Refusal> {
        Self::command(self, command)
    }

    fn confirm(&mut self, id: DeliveryId) {
        let _is_in_the_inbox = Self::confirm(self, id, Proof::OnceStored);
    }

    fn confirm_live(&mut self, id: DeliveryId) {
        self.feed_or_drain(|| Input::Taken(id));
    }

    fn drain(&mut self) {
        self.drain_core();
    }

    fn live(&mut self) -> &mut Live {
        &mut self.live
    }

    fn news(&mut self) -> &mut News {
        &mut self.news
    }

    fn outputs(&mut self) -> &mut Outputs {
        &mut self.base.outputs
    }
}
