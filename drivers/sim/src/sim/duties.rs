//! The simulator's driver under the kit that checks drivers of the engine.

use tom_core::api::Outgoing;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_engine::Setup;
use tom_engine::driver_check::{self, End, Part, Plan, Subject};

use super::{Event, Machine, Sim};
use crate::scenario::model::Nat;
use crate::time::Span;

/// The ledger knows none of the kit's messages, so its verdict does not count here.
impl Subject for Sim {
    fn start(&mut self, end: End, part: Part) {
        self.host_mut(end as u32).keys = SoftKeys::from_seed(part.identity);
        Self::start(self, end as u32).unwrap();
        let addr = self.host(end.other() as u32).sockets.local();
        let kept = self.feed(end as u32, |engine, now| {
            engine.keep(now, part.peer, &[addr])
        });
        kept.unwrap().unwrap();
    }

    fn send(&mut self, end: End, to: PublicKey, payload: &[u8]) {
        let message = Outgoing::new(to, payload);
        let sent = self.feed(end as u32, |engine, now| engine.send(now, message));
        sent.unwrap().unwrap();
    }

    fn delivered(&mut self, end: End) -> Vec<Vec<u8>> {
        let mut payloads = Vec::new();
        for (node, event) in std::mem::take(&mut self.events) {
            if node != end as u32 {
                self.events.push_back((node, event));
            } else if let Event::Message(message) = event {
                payloads.push(message.payload);
            }
        }
        payloads
    }

    fn stop(&mut self, end: End) -> bool {
        Self::stop(self, end as u32, false).is_ok()
    }

    fn wait(&mut self, span: tom_core::time::Span) {
        let end = self.now.plus(Span::from_millis(span.as_millis()));
        while self.step_before(end) {}
    }
}

#[test]
fn the_simulated_hosts_do_a_drivers_duties() {
    let mut sim = Sim::new(1);
    for _ in 0..2 {
        sim.add_machine(Machine::new(Setup::native(), Nat::None));
    }
    let report = driver_check::run(&mut sim, Plan::full(51));
    report.assert_clean();
    assert_eq!(report.provoked.restarts, 4);
}
