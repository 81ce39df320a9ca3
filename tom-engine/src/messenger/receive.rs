//! What the core hears of received messages: that they are taken, and that their senders should pause.

use tom_core::api::{Command, DeliveryId};
use tom_core::error::Refusal;
use tom_core::identity::Keys;
use tom_core::time::Span;

use super::{Messenger, Proof};
use crate::Port;
use crate::api::Event;
use crate::ports::Ports;

impl<K: Keys> Messenger<K> {
    /// Passes on the next message whose turn it is. Returns false if there is none.
    pub(super) fn take_arrived(&mut self) -> bool {
        let Some(ready) = self.arrivals.take_ready() else {
            return false;
        };
        let shares = self.shares;
        if let Some(answer) = self.inbound().demultiplex(ready, &shares) {
            let _delivered_again_after_a_restart = self.feed_or_defer(answer);
        }
        true
    }

    /// The application has a message safely. Spec DRV-12.
    pub(crate) fn confirm(&mut self, id: DeliveryId, proof: Proof) -> Result<(), Refusal> {
        if self.confirm_spooled(id) {
            return Ok(());
        }
        match self.records.confirm(&mut self.base, id, proof)? {
            Some(answer) => self.feed_or_defer(answer),
            None => Ok(()),
        }
    }

    /// Confirms a message that the application had before. Returns false if there is none.
    pub(super) fn take_redelivered(&mut self) -> bool {
        let Some(id) = self.records.next_redelivered() else {
            return false;
        };
        // It fails for one that has come twice.
        if let Ok(Some(answer)) = self.records.confirm(&mut self.base, id, Proof::OnceStored) {
            let _delivered_again_after_a_restart = self.feed_or_defer(answer);
        }
        true
    }

    pub(crate) fn send_pause_notices(&mut self, ports: &Ports) {
        for (sender, seconds) in self.pacing.tick(self.base.now) {
            let party = Port::default().party(sender.handle());
            self.arrivals
                .note_pause(self.base.now, party, Span::from_secs(seconds.into()));
            if seconds > 0 && self.pacing.is_time_to_report(self.base.now) {
                let peer = sender.into();
                self.base.outputs.emit(Event::Slowed { peer });
            }
            // A notice would show that this node is there. Spec PRT-14.
            if !ports.is_blocked(&sender) {
                let _only_a_hint = self.command(Command::Pause(sender, seconds));
            }
        }
    }
}
