//! CPU time of the bounded containers at 65,536 entries, beside the standard library's `BTreeMap`.
//!
//! `cargo bench -p tom-core --features alloc --bench bounded`. Correctness is checked before
//! anything is timed. The two sides run in turns. The output shows the median and the range.

#[cfg(unix)]
mod measure;
#[cfg(unix)]
mod queues;
#[cfg(unix)]
mod tables;

#[cfg(unix)]
fn main() {
    tables::run();
    queues::timers();
    queues::pool_and_slab();
}

#[cfg(not(unix))]
fn main() {
    println!("no thread CPU clock is wired up for this system; nothing measured");
}
