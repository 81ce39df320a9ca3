//! A sends messages over a relay to B. Each is a whole engine as `tom node` sets it up, in simulated time.
//! `.ci/steps/instructions` runs this under callgrind, with `--count`.

mod network;

use std::process::Command;

use network::Network;
use tom::Builder;

/// A scan costs nothing while its table is empty. The largest table holds the ids of 65,536 confirmed messages.
const FILLING: u32 = 70_000;
const COUNTED: u32 = 2_048;

fn main() {
    // No file is opened.
    let with_store = || Builder::default().slow_strangers(true).store("store");
    let without_store = || {
        Builder::default()
            .slow_strangers(true)
            .store_only_decisions("store")
    };
    let mut networks = [
        ("node", Network::new(with_store)),
        ("node_no_store", Network::new(without_store)),
    ];
    for (_, network) in &mut networks {
        network.exchange(256, FILLING);
        network.assert_tables_are_full();
    }
    if std::env::args().any(|argument| argument == "--count") {
        start_instrumentation();
    }
    for (name, network) in &mut networks {
        for in_flight in [256, 1] {
            // This fills the simulated cache.
            network.exchange(in_flight, 256);
            measure::measured(|| network.exchange(in_flight, COUNTED));
            measure::checkpoint(&format!("{name}_{in_flight}"), COUNTED);
        }
    }
}

/// With instrumentation, filling the tables would take minutes.
fn start_instrumentation() {
    let output = Command::new("callgrind_control")
        .arg("--instr=on")
        .arg(std::process::id().to_string())
        .output()
        .expect("callgrind_control starts");
    assert!(output.status.success(), "{output:?}");
}

/// `.ci/steps/instructions.py` knows these names.
mod measure {
    /// Callgrind counts only inside this function.
    #[inline(never)]
    pub(super) fn measured(work: impl FnOnce()) {
        work();
        // A tail call would hide this frame.
        std::hint::black_box(());
    }

    /// Callgrind writes out and resets its counts here.
    #[inline(never)]
    pub(super) fn checkpoint(name: &str, messages: u32) {
        println!("counted {name} {messages}");
    }
}
