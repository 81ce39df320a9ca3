//! What a driver tells the engine of the board on which nodes meet. Spec: rendezvous.

use core::net::{SocketAddr, SocketAddrV4};

use tom_core::identity::Keys;
use tom_core::time::Instant;

use super::Engine;
use crate::{BoardAnswer, Slot};

#[doc(hidden)]
impl<K: Keys> Engine<K> {
    /// From now on the driver answers [`ReadSlot`](crate::Output::ReadSlot) and [`WriteSlot`](crate::Output::WriteSlot).
    /// Only the user may decide that, and behind a proxy nothing comes of it. With `is_public`, anybody who has this
    /// node's address may knock. Spec RDV-1.
    pub fn use_board(&mut self, is_public: bool) {
        let messenger = &mut self.messenger;
        if messenger.network.is_proxied {
            return;
        }
        messenger.rendezvous.turn_on();
        if is_public {
            messenger
                .rendezvous
                .make_public(messenger.base.address(), messenger.base.now);
        }
        messenger.base.wake();
    }

    /// Answers a read or a write.
    pub fn board_answered(&mut self, now: Instant, slot: Slot, answer: &BoardAnswer) {
        self.start(now);
        let messenger = &mut self.messenger;
        messenger
            .rendezvous
            .take_answer(messenger.base.now, slot, answer);
        messenger.base.wake();
    }

    /// Reports the address at which one of the board's nodes has seen the listening socket.
    pub fn seen_by_board(&mut self, by: SocketAddr, at: SocketAddrV4) {
        self.messenger.rendezvous.note_seen(by, at);
    }
}
