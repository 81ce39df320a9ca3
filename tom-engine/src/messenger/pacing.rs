//! Tells the [pacing](crate::pacing) who is a stranger, and what became of its messages.

use alloc::vec::Vec;

use tom_core::api::{Command, DeliveryId};
use tom_core::config::MAX_LIFE;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::Span;

use super::Messenger;
use crate::Port;
use crate::api::Event;
use crate::api::request::SlowStrangers;
use crate::pacing::Counted;
use crate::ports::Ports;
use crate::store_key::Kind;

impl<K: Keys> Messenger<K> {
    pub(crate) fn slow_strangers(&mut self, request: &SlowStrangers) {
        let was_on = self.pacing.is_on();
        let is_on = if request.only_taken {
            was_on
        } else {
            request.on
        };
        let key = Kind::Unslowed.only_key();
        if !request.only_taken && !is_on {
            self.base.outputs.store(key, Vec::new());
        } else if is_on && !was_on {
            self.base.outputs.unstore(key);
        }
        let counted = match (is_on, request.taken) {
            (false, _) => Counted::None,
            (true, false) => Counted::Unread,
            (true, true) => Counted::All,
        };
        self.pacing.count(self.base.now, counted);
    }

    pub(crate) fn forgive_contacts(&mut self) {
        let is_known = |peer: &PublicKey| self.contacts.has(peer) || self.network.is_kept(peer);
        self.pacing.forgive(self.base.now, &is_known);
    }

    /// The contacts are not restored yet, so they are forgiven afterwards. Spec PAC-1.
    pub(super) fn charge_restored(&mut self, from: &PublicKey, port: Port, age: Span) {
        if port == Port::default() && age < MAX_LIFE {
            self.pacing.charge_restored(self.base.now, from);
        }
    }

    /// Whether taking this message lowers a debt. One on a named port must not buy any for port 0.
    pub(crate) fn is_charged(&mut self, id: DeliveryId) -> bool {
        if !self.pacing.knows(id.sender) {
            return false;
        }
        let in_core = self.base.node.port_of_received(id).map(Port);
        in_core.or_else(|| self.spool.get()?.port_of(id)) == Some(Port::default())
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
