//! What follows when this node's time steps. Spec: conventions, "A clock that is wrong".

use crate::crypto::Suite;
use crate::dispatch::World;
use crate::dispatch::door::Door;
use crate::identity::Keys;
use crate::neighbour::clocks;
use crate::open::overlay;

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Compares this node's clock with its neighbours'. True: its time has stepped. Spec CON-15, CON-16.
    pub(super) fn check_clock(&mut self) -> bool {
        let Some(by) = clocks::compare_clocks(&mut self.cx) else {
            return false;
        };
        self.move_ends(by);
        if let Some(overlay) = self.open.overlay() {
            // The peer record has the wrong time, and would block one with an earlier time.
            overlay.state.own.clear();
        }
        overlay::changed(self);
        clocks::greet_all(&mut self.cx);
        true
    }

    /// Accepted messages live as long as before, in new envelopes. Spec CON-16.
    fn move_ends(&mut self, by: i64) {
        self.delivery.move_proof_ends(by);
        let mut next = self.delivery.outbox.oldest();
        while let Some(idx) = next {
            next = self.delivery.outbox.after(idx);
            if let Some(id) = self.delivery.move_end(&mut self.cx, idx, by)
                && let Some(mut custody) = self.open.custody()
            {
                custody.withdraw(&mut self.cx, id);
            }
        }
        self.message_accepted();
    }
}
