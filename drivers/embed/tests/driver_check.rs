//! The engine under the kit that checks drivers.

use tom_core::identity::PublicKey;
use tom_core::time::Span;
use tom_embed::Options;
use tom_engine::driver_check::{End, Part, Plan, Subject, run};

use crate::net::{Net, place};

struct Two(Net, Options);

impl Subject for Two {
    fn start(&mut self, end: End, part: Part) {
        let other = [place(end.other() as usize)];
        self.0.start(end as usize, part.identity, self.1);
        self.0
            .call(end as usize, |it, now| it.peer(now, &part.peer, &other));
    }

    fn send(&mut self, end: End, to: PublicKey, payload: &[u8]) {
        self.0.send(end as usize, to, payload);
    }

    fn delivered(&mut self, end: End) -> Vec<Vec<u8>> {
        std::mem::take(&mut self.0.hosts[end as usize].received)
    }

    fn stop(&mut self, end: End) -> bool {
        self.0.hosts[end as usize].engine = None;
        true
    }

    fn wait(&mut self, span: Span) {
        self.0.run_for(span);
    }
}

#[test]
fn volatile_and_durable_engines_do_the_duties_of_a_driver() {
    for (seed, durable) in [(33, false), (34, true)] {
        let mut options = Options::default();
        options.durable = durable;
        options.files = true;
        let report = run(&mut Two(Net::empty(), options), Plan::full(seed));
        report.assert_clean();
        assert_eq!(report.provoked.restarts, if durable { 4 } else { 2 });
    }
}
