//! Benchmarks the simulator's queues, alone and under a toy network. `--quick` takes about a second, and `--full`
//! adds ten million pending events. It reports CPU time, and only for results that agree.

use std::process::ExitCode;

use tom_sim::engine::bench::{Size, bench};

fn main() -> ExitCode {
    let given = |option: &str| std::env::args().any(|arg| arg == option);
    let size = if given("--quick") {
        Size::Quick
    } else if given("--full") {
        Size::Full
    } else {
        Size::Usual
    };
    match bench(size) {
        Ok(bench) => {
            print!("{bench}");
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}
