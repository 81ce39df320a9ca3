//! The engine's operations per second of CPU time, compared with their cryptography alone.
//!
//! `cargo bench -p tom-core --features alloc --bench engine [-- --quick] [-- --check]`
//!
//! The bench uses the public API, with full tables and 10,000 known peers. Return routes, receipts,
//! deduplication and timers are active, and each message has its own id. A plain run fails only on
//! a wrong result. `--quick` takes seconds. `--check` also fails below half of a goal. `--count` is
//! for `.ci/steps/instructions`. Name `relay`, `session`, `contact`, `lookup`, `custody` or `hybrid` to
//! run only that part.

#[cfg(unix)]
mod contact;
#[cfg(unix)]
mod custody;
#[cfg(unix)]
mod hybrid;
#[cfg(unix)]
mod lookup;
#[cfg(unix)]
mod measure;
#[cfg(unix)]
mod relay;
#[cfg(unix)]
mod session;
#[cfg(unix)]
mod world;

#[cfg(unix)]
fn main() -> std::process::ExitCode {
    let mut report = measure::Report::from_arguments();
    report.heading();
    type Part = fn(&mut measure::Report);
    let parts: [(&str, Part, Part); 6] = [
        ("relay", relay::run, relay::count),
        ("session", session::run, session::count),
        ("contact", contact::run, contact::count),
        ("lookup", lookup::run, lookup::count),
        ("custody", custody::run, custody::count),
        ("hybrid", hybrid::run, hybrid::count),
    ];
    for (name, time, count) in parts {
        if report.wants(name) {
            let run = if *measure::COUNTING { count } else { time };
            run(&mut report);
        }
    }
    report.finish()
}

#[cfg(not(unix))]
fn main() {
    println!("no thread CPU clock is wired up for this system; nothing measured");
}
