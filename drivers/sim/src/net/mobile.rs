//! Draws the capacity trace of a mobile network. Its speed wanders, and now and then nothing passes at all.

use crate::draw::Stream;
use crate::net::capacity::OPPORTUNITY_BYTES;
use crate::net::sample::sample;
use crate::scenario::model::Dist;

/// The signal stays the same for this long.
const STEP_MS: u32 = 100;
/// Two minutes, after which the trace begins again.
const STEPS: u32 = 1_200;
/// The standard deviation of the speed's logarithm. One step in twenty has less than a third of the mean.
const FADE_SIGMA: f64 = 0.6;
/// The correlation of one step's fade with the next, so that a fade lasts about two seconds.
const FADE_CORRELATION: f64 = 0.95;
const MEAN_STEPS_BETWEEN_OUTAGES: u64 = 150;
const MIN_OUTAGE_STEPS: u64 = 3;
const MAX_OUTAGE_STEPS: u64 = 15;

/// The relative speed in each step.
fn signal(draws: &mut Stream) -> Vec<f64> {
    let step_sigma = FADE_SIGMA * libm::sqrt(1.0 - FADE_CORRELATION * FADE_CORRELATION);
    let mut fade = 0.0;
    let mut outage_steps = 0;
    let mut speeds = Vec::new();
    for _ in 0..STEPS {
        fade = FADE_CORRELATION * fade + sample(Dist::Normal(0.0, step_sigma), draws.bits());
        if outage_steps > 0 {
            outage_steps -= 1;
            speeds.push(0.0);
            continue;
        }
        speeds.push(libm::exp(fade));
        if draws.below(MEAN_STEPS_BETWEEN_OUTAGES) == 0 {
            outage_steps = MIN_OUTAGE_STEPS + draws.below(MAX_OUTAGE_STEPS - MIN_OUTAGE_STEPS + 1);
        }
    }
    speeds
}

/// The millisecond of each opportunity. Traces from equal streams fade together, like the two directions of a radio.
pub(crate) fn trace(mut draws: Stream, mean_bits_per_second: u64) -> Vec<u32> {
    let speeds = signal(&mut draws);
    let end_ms = STEPS * STEP_MS;
    let total_bytes = mean_bits_per_second / 8 * u64::from(end_ms) / 1_000;
    let per_unit_of_speed = (total_bytes / OPPORTUNITY_BYTES) as f64 / speeds.iter().sum::<f64>();
    let mut owed = 0.0;
    let mut trace = Vec::new();
    for (step, speed) in (0..).zip(speeds) {
        owed += speed * per_unit_of_speed;
        while owed >= 1.0 {
            owed -= 1.0;
            trace.push(step * STEP_MS + draws.below(STEP_MS.into()) as u32);
        }
    }
    trace.sort_unstable();
    trace.push(end_ms);
    trace
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mobile_trace_has_its_mean_with_fades_and_outages() {
        const PER_SECOND: usize = 1_000;
        for seed in 1..=10 {
            let speed = PER_SECOND as u64 * OPPORTUNITY_BYTES * 8;
            let trace = trace(Stream::new(seed, "a"), speed);
            assert!(trace.len().abs_diff(120 * PER_SECOND) <= 1, "{seed}");

            let seconds = trace.chunk_by(|a, b| a / 1_000 == b / 1_000);
            let counts: Vec<_> = seconds.map(<[u32]>::len).collect();
            let slow = counts.iter().filter(|count| **count < PER_SECOND / 2);
            let fast = counts.iter().filter(|count| **count > PER_SECOND * 3 / 2);
            assert!(slow.count() >= 5 && fast.count() >= 5, "{seed}");

            let longest_gap = trace.windows(2).map(|pair| pair[1] - pair[0]).max();
            assert!(longest_gap >= Some(300), "{seed}");
        }
    }
}
