//! The engine under the kit that checks drivers.

use tom_core::driver_check::{End, Part, Plan, Subject, run};
use tom_core::identity::PublicKey;
use tom_core::time::Span;
use tom_embed::Options;

use crate::net::{Net, options, place};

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
fn volatile_and_durable_engines_keep_the_rules_for_drivers() {
    for (seed, durable) in [(31, false), (32, true)] {
        let mut two = Two(Net::empty(), options(|it| it.durable = durable));
        let report = run(&mut two, Plan::full(seed));
        report.assert_clean();
        assert_eq!(report.provoked().restarts, if durable { 4 } else { 2 });
    }
}

#[test]
fn a_member_does_the_duties_of_an_engines_driver() {
    for (seed, durable) in [(33, false), (34, true)] {
        let mut member = Options::member();
        member.durable = durable;
        member.files = true;
        let mut net = Net::empty();
        for host in &mut net.hosts {
            host.whole_disk = Some(Default::default());
        }
        tom_engine::driver_check::run(&mut Two(net, member), Plan::full(seed)).assert_clean();
    }
}
