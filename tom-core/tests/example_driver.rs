//! The smallest example keeps the driver contract.

#[path = "../examples/custom_io.rs"]
#[allow(dead_code, reason = "its `main` is not called")]
mod custom_io;

use tom_core::driver_check::{self, Plan};
use tom_core::identity::{Keys, SoftKeys};

/// `examples/custom_io.rs` as it stands: it never shows its nodes.
#[test]
fn the_example_over_pipes_passes() {
    let [a, b] = [1, 2].map(|n| *SoftKeys::from_seed([n; 32]).public());
    let mut tried = 0;
    for seed in 1..=8 {
        // It has no addresses, so that a Dial does not come; it ends at the first refusal.
        let plan = Plan {
            dial: false,
            refuse: 0,
            ..Plan::full(seed)
        };
        let report = driver_check::expect(&a, plan);
        report.also_expect(&b);
        custom_io::main().expect("both messages are proven");
        report.settle();
        report.assert_clean();
        tried += report.provoked().refused + report.provoked().late;
    }
    assert!(tried > 0, "nothing was provoked");
}
