//! Times two implementations in turns.

use rustix::time::{ClockId, clock_gettime};

pub(crate) const ENTRIES: u32 = 65_536;
const ROUNDS: usize = 7;
/// Operations per round: every slot is reused several times.
pub(crate) const OPS: u64 = 4 * ENTRIES as u64;

/// SplitMix64's finalizer: a bijection.
pub(crate) fn mix(n: u64) -> u64 {
    let n = n.wrapping_add(0x9E37_79B9_7F4A_7C15);
    let n = (n ^ (n >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let n = (n ^ (n >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    n ^ (n >> 31)
}

/// CPU time of this thread in nanoseconds.
fn cpu_ns() -> u64 {
    let time = clock_gettime(ClockId::ThreadCPUTime);
    time.tv_sec.unsigned_abs() * 1_000_000_000 + time.tv_nsec.unsigned_abs()
}

/// Tenths of a nanosecond per operation of each side, one value per round.
pub(crate) struct Rounds([Vec<u64>; 2]);

impl Rounds {
    pub(crate) fn run(mut ours: impl FnMut(), mut theirs: impl FnMut()) -> Self {
        ours();
        theirs();
        let mut rounds = [vec![], vec![]];
        for _ in 0..ROUNDS {
            for (side, times) in rounds.iter_mut().enumerate() {
                let start = cpu_ns();
                if side == 0 {
                    ours()
                } else {
                    theirs()
                }
                times.push((cpu_ns() - start) * 10 / OPS);
            }
        }
        rounds.iter_mut().for_each(|times| times.sort_unstable());
        Self(rounds)
    }

    pub(crate) fn print(&self, what: &str) {
        let text = |times: &[u64]| {
            let tenths = |at: usize| format!("{}.{}", times[at] / 10, times[at] % 10);
            let spread = format!("({}-{})", tenths(0), tenths(ROUNDS - 1));
            format!("{:>7} {spread:<15}", tenths(ROUNDS / 2))
        };
        let Self([ours, theirs]) = self;
        println!("{what:<44}{}{}", text(ours), text(theirs));
    }
}
