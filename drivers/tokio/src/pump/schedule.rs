//! What the pump does when, and why. A round feeds all inputs before it drains the outputs, so that their frames share
//! datagrams and their records share a commit.

use tom_host::clock;

use super::{Inputs, Pump};

impl Pump {
    pub(super) fn round(&mut self, inputs: &mut Inputs) {
        self.inbox.drain_confirmed(&mut inputs.confirmed);
        self.begin_round();

        // 1. The network and the timers, so that messages which waited for a new link leave before newer ones.
        self.feed_media(&mut inputs.events);
        self.read_carriers();
        self.tick_if_due();

        // 2. What the store and the application have finished, since that makes room.
        self.store_answers();
        self.confirm_all(&mut inputs.confirmed);

        // 3. New work.
        for command in inputs.commands.drain(..) {
            self.command(command);
        }
        for send in inputs.sends.drain(..) {
            self.send(send);
        }
        self.finish_round(&mut inputs.events);
    }

    /// Any input may make room for a waiting message, so those that must not leave are stopped first.
    pub(super) fn begin_round(&mut self) {
        self.set_now();
        self.cancel_abandoned_sends();
        self.cancel_abandoned_requests();
        self.engine.pause(self.is_behind());
    }

    pub(super) fn finish_round(&mut self, events: &mut Vec<tom_quinn::Event>) {
        // 4. The outputs, and then the receipts that none of them has taken along.
        self.tick_if_due();
        self.follow_untold(self.now);
        self.drain();
        self.send_due_receipts(self.now);

        // 5. The radio, the carriers and the sockets send.
        self.work_air();
        self.write_carriers();
        self.log_clock_error();
        self.flush(events);

        // 6. The store, since each step above may write a record.
        self.run_on_durable();
    }

    /// Looks at what changes without an event: the clock, the network, and the user's files.
    pub(super) fn every_second(&mut self) {
        self.set_now();
        if self.engine.clock_has_jumped(self.now, clock::unix_ms()) {
            tracing::info!("wall time was stepped");
            self.feed_wall_clock();
        }
        self.media.sweep_routes(&self.engine);
        self.receipts.sweep(|link| self.engine.link(link).is_some());
        self.follow_network();
        self.log_full_queues();
        self.log_outcomes();
        #[cfg(feature = "names")]
        if let Some(names) = &mut self.names {
            names.follow(&mut self.engine);
        }
        if let Some(seeds) = self.bootstrap.changed_seeds() {
            self.engine.list_seeds(self.now, seeds);
        }
    }

    /// Feeds wall time, and forgets messages that nobody watches.
    pub(super) fn every_minute(&mut self) {
        self.set_now();
        self.feed_wall_clock();
        self.bootstrap.save_contacts(None);
        self.watched.retain(|_, progress| progress.is_watched());
    }
}
