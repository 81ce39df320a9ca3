//! Duty cycles: a node that is awake for a part of each period.

use crate::time::{Span, Time};

/// The time awake and the period. If they are equal, the node never sleeps.
pub type Duty = (Span, Span);

/// Whether a node with this duty cycle is awake at `at`.
#[must_use]
pub const fn awake(at: Time, duty: Duty, phase: Span) -> bool {
    always(duty) || within(at, duty, phase) < duty.0.0
}

/// When a node is next awake: `at` if it is awake then, and [`Time::NEVER`] if it never is.
#[must_use]
pub const fn next_awake(at: Time, duty: Duty, phase: Span) -> Time {
    if awake(at, duty, phase) {
        return at;
    }
    if duty.0.0 == 0 {
        return Time::NEVER;
    }
    at.plus(Span(duty.1.0 - within(at, duty, phase)))
}

/// When a node is next asleep: `at` if it is asleep then, and [`Time::NEVER`] if it never is.
#[must_use]
pub const fn next_asleep(at: Time, duty: Duty, phase: Span) -> Time {
    if !awake(at, duty, phase) {
        return at;
    }
    if always(duty) {
        return Time::NEVER;
    }
    at.plus(Span(duty.0.0 - within(at, duty, phase)))
}

const fn always(duty: Duty) -> bool {
    duty.0.0 >= duty.1.0
}

const fn within(at: Time, duty: Duty, phase: Span) -> u64 {
    ((at.0 as u128 + phase.0 as u128) % duty.1.0 as u128) as u64
}

#[cfg(test)]
#[path = "sleep_test.rs"]
mod tests;
