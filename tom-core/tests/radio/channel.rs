//! The radio channel of all crates' tests: the packets on the air, carrier sense and collisions.
//!
//! Radios are half duplex, and packets that overlap destroy each other wherever both are heard. A suite brings its
//! stations, and decides who hears whom and what else is lost.
//! Other crates include this file with `#[path]`, so it uses only the standard library.
#![allow(dead_code, reason = "no suite needs all of it")]

/// A packet, from its first bit to its last.
pub(crate) struct Transmission<T> {
    pub(crate) by: usize,
    pub(crate) from: T,
    pub(crate) until: T,
    pub(crate) bytes: Vec<u8>,
    /// The other stations that have sent meanwhile.
    overlapped_by: Vec<usize>,
}

impl<T> Transmission<T> {
    /// Whether it arrives intact at `receiver`, which hears the stations that `hears` accepts.
    pub(crate) fn reaches(&self, receiver: usize, hears: impl Fn(usize) -> bool) -> bool {
        let destroys = |other: &usize| *other == receiver || hears(*other);
        self.by != receiver && hears(self.by) && !self.overlapped_by.iter().any(destroys)
    }

    /// Whether any other station has sent meanwhile.
    pub(crate) const fn has_collided(&self) -> bool {
        !self.overlapped_by.is_empty()
    }
}

/// Stations are known by their numbers, and time has the type `T`.
#[derive(Default)]
pub(crate) struct Channel<T> {
    /// In the order of their ends. Those that end together stay in the order in which they were sent.
    on_air: Vec<Transmission<T>>,
}

impl<T: Copy + Ord> Channel<T> {
    pub(crate) fn transmit(&mut self, by: usize, now: T, until: T, bytes: Vec<u8>) {
        let mut overlapped_by = Vec::new();
        for other in &mut self.on_air {
            if other.by != by && now < other.until {
                other.overlapped_by.push(by);
                overlapped_by.push(other.by);
            }
        }
        let transmission = Transmission {
            by,
            from: now,
            until,
            bytes,
            overlapped_by,
        };
        let place = self.on_air.partition_point(|other| other.until <= until);
        self.on_air.insert(place, transmission);
    }

    /// Carrier sense. A packet that starts in this very moment is not heard yet.
    pub(crate) fn is_busy(&self, now: T, hears: impl Fn(usize) -> bool) -> bool {
        let is_heard = |it: &Transmission<T>| it.from < now && now < it.until && hears(it.by);
        self.on_air.iter().any(is_heard)
    }

    pub(crate) fn is_sending(&self, station: usize) -> bool {
        self.on_air.iter().any(|it| it.by == station)
    }

    pub(crate) fn next_end(&self) -> Option<T> {
        self.on_air.first().map(|it| it.until)
    }

    /// Takes the next packet that has ended by `now`.
    pub(crate) fn take_ended(&mut self, now: T) -> Option<Transmission<T>> {
        (self.next_end()? <= now).then(|| self.on_air.remove(0))
    }
}
