//! What the engine does per second of CPU time, beside the cryptography it cannot do without.
//!
//! `cargo bench -p tom-core --features alloc --bench engine [-- --quick] [-- --check]`
//!
//! Everything goes through `handle`, `poll` and `deadline`, with full tables, 10,000 known peers,
//! return entries, receipts, deduplication and timers live, and a message id of its own for each
//! message. Whether it is right is checked first, and a wrong result is the only thing that makes a
//! plain run fail. `--quick` takes seconds, `--check` fails below half of a goal, and `relay`,
//! `session`, `contact`, `lookup` or `custody` runs that part alone.

#[cfg(unix)]
mod contact;
#[cfg(unix)]
mod custody;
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
    let parts: [(&str, Part, Part); 5] = [
        ("relay", relay::run, relay::count),
        ("session", session::run, session::count),
        ("contact", contact::run, contact::count),
        ("lookup", lookup::run, lookup::count),
        ("custody", custody::run, custody::count),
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
