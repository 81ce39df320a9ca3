//! Runs many seeds at once.

use std::ops::RangeInclusive;
use std::sync::{Mutex, mpsc};

/// The number of threads for `--jobs`; 0 means one per core.
pub(crate) fn threads(jobs: usize) -> usize {
    match jobs {
        0 => std::thread::available_parallelism().map_or(1, usize::from),
        jobs => jobs,
    }
}

/// The number of threads for one run of whole engines. A smaller network has too little to do at once.
pub(crate) fn threads_for(nodes: u32) -> usize {
    const NODES_PER_THREAD: usize = 250;
    threads(0).min(nodes as usize / NODES_PER_THREAD)
}

/// Calls `run` for each seed and returns the results in the order of seeds. `finished` sees each
/// result as soon as it is ready. After an error, each thread stops at the end of its current seed.
pub(crate) fn each_seed<T: Send, E: Send>(
    seeds: &RangeInclusive<u64>,
    jobs: usize,
    run: impl Fn(u64) -> Result<T, E> + Sync,
    mut finished: impl FnMut(&mut T) -> Result<(), E>,
) -> Result<Vec<T>, E> {
    let seeds = Mutex::new(seeds.clone());
    let (next, run) = (|| seeds.lock().ok()?.next(), &run);
    std::thread::scope(|scope| {
        let (sender, results) = mpsc::sync_channel(0);
        for sender in vec![sender; threads(jobs)] {
            scope.spawn(move || {
                std::iter::from_fn(next).all(|seed| sender.send((seed, run(seed))).is_ok())
            });
        }
        let mut all = std::collections::BTreeMap::new();
        for (seed, result) in results {
            finished(all.entry(seed).or_insert(result?))?;
        }
        Ok(all.into_values().collect())
    })
}

#[test]
fn results_are_in_order_and_an_error_stops_all_threads() {
    let run = |seed| if seed == 9 { Err(seed) } else { Ok(seed) };
    assert_eq!(
        each_seed(&(1..=4), 3, run, |_| Ok(())),
        Ok(vec![1, 2, 3, 4])
    );
    assert_eq!(each_seed(&(1..=u64::MAX), 3, run, |_| Ok(())), Err(9));
    assert_eq!(each_seed(&(10..=u64::MAX), 3, run, |_| Err(0)), Err(0));
}
