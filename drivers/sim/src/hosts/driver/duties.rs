//! The simulator's driver under the kit that checks drivers of the engine.

use tom_core::api::Outgoing;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_engine::driver_check::{self, End, Part, Plan, Subject};

use crate::hosts::Hosts;
use crate::load::Loaded;
use crate::run::QueueKind;
use crate::scenario::EngineOptions;
use crate::time::Span;

const SCENARIO: &str = r#"
scenario = { name = "duties", duration = "1h" }
topology = { nodes = 2 }
profile = [{ size = "desktop", durable = true }]
"#;

/// The ledger knows none of the kit's messages, so its verdict does not count here.
impl Subject for Hosts<'_> {
    fn start(&mut self, end: End, part: Part) {
        self.hosts[end as usize].keys = SoftKeys::from_seed(part.identity);
        Hosts::start(self, end as u32, false, false).unwrap();
        if let Some(addr) = self.hosts[end.other() as usize].addr {
            let now = self.instant();
            let engine = self.engine(end as u32).unwrap();
            engine.keep(now, part.peer, &[addr]).unwrap();
            self.drain(end as u32);
        }
    }

    fn send(&mut self, end: End, to: PublicKey, payload: &[u8]) {
        let now = self.instant();
        let engine = self.engine(end as u32).unwrap();
        engine.send(now, Outgoing::new(to, payload)).unwrap();
        self.drain(end as u32);
    }

    fn delivered(&mut self, end: End) -> Vec<Vec<u8>> {
        std::mem::take(&mut self.hosts[end as usize].received)
    }

    fn stop(&mut self, end: End) -> bool {
        Hosts::stop(self, end as u32, false).is_ok()
    }

    fn wait(&mut self, span: tom_core::time::Span) {
        let end = self.now.plus(Span::from_millis(span.as_millis()));
        while self.step_before(end).is_some() {}
    }
}

#[test]
fn the_simulated_hosts_do_a_drivers_duties() {
    let loaded = Loaded::of_text(SCENARIO, "duties.toml", None, None).unwrap();
    let setup = loaded.setup(1).unwrap();
    let mut hosts = Hosts::new(&setup, EngineOptions::default(), &[], QueueKind::Wheel);
    let report = driver_check::run(&mut hosts, Plan::full(51));
    report.assert_clean();
    assert_eq!(report.provoked.restarts, 4);
}
