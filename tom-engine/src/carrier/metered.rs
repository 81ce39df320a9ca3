//! The lines that only their other end has called metered. That outlasts a restart. Spec CAR-6.

use alloc::vec::Vec;

use tom_core::time::Span;

use super::MAX_CARRIERS;
use super::description::{Carrier, Medium};
use crate::store_key::BadRecord;
use crate::wire::{Reader, hash, prefix};

/// A line's name, then the agreed speed and round trip.
type Entry = [u8; 16];

/// Tells a line from the node's others in the next run too. Drivers give carriers no names.
#[derive(Clone, Copy, Debug)]
pub(super) struct LineName([u8; 8]);

impl LineName {
    /// `twins`: how many earlier lines have the same description.
    pub(super) fn of(carrier: &Carrier, twins: usize) -> Self {
        let longest = match carrier.medium {
            Medium::Packets(longest) => longest,
            Medium::Bytes | Medium::Bus(_) => 0,
        };
        Self(prefix(&hash(&[
            &longest.to_le_bytes(),
            &terms(carrier),
            &(twins as u16).to_le_bytes(),
            carrier.peer.as_ref().map_or(&[], |peer| peer.as_bytes()),
        ])))
    }
}

fn terms(carrier: &Carrier) -> [u8; 8] {
    let speed = u64::from(carrier.bytes_per_second.unwrap_or(0));
    (speed | carrier.round_trip.as_millis() << 32).to_le_bytes()
}

/// The oldest entry comes first.
#[derive(Debug, Default)]
pub(super) struct MeteredLines(Vec<Entry>);

impl MeteredLines {
    pub(super) fn restore(record: &[u8]) -> Result<Self, BadRecord> {
        match record.as_chunks() {
            (entries, []) if entries.len() <= MAX_CARRIERS => Ok(Self(entries.to_vec())),
            _ => Err(BadRecord),
        }
    }

    pub(super) fn to_record(&self) -> Vec<u8> {
        self.0.concat()
    }

    /// What a line's ends had last agreed on, if that was metered. Otherwise what the driver has declared.
    pub(super) fn recall(&self, name: LineName, declared: Carrier) -> Carrier {
        let entry = self.0.iter().find(|entry| entry.starts_with(&name.0));
        let agreed = entry.and_then(|entry| {
            let mut terms = Reader(entry.strip_prefix(&name.0)?);
            let (speed, round_trip) = (terms.u32()?, Span::from_millis(terms.u32()?.into()));
            Some(declared.speed(speed, round_trip).metered())
        });
        agreed.filter(|it| it.check().is_ok()).unwrap_or(declared)
    }

    /// Notes what a line's ends have agreed on. Returns whether the record has changed.
    pub(super) fn note(&mut self, name: LineName, declared: &Carrier, agreed: &Carrier) -> bool {
        let new = Entry::try_from([name.0, terms(agreed)].concat()).ok();
        let new = new.filter(|_| agreed.is_metered && !declared.is_metered);
        let old = self.0.extract_if(.., |it| it.starts_with(&name.0)).next();
        self.0.extend(new);
        if self.0.len() > MAX_CARRIERS {
            self.0.remove(0);
        }
        old != new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lines_of_earlier_runs_make_room() {
        let (declared, mut lines) = (Carrier::bytes(), MeteredLines::default());
        let agreed = declared.speed(300, Span::from_secs(30)).metered();
        let name = |twins| LineName::of(&declared, twins);
        for twins in 0..=MAX_CARRIERS {
            assert!(lines.note(name(twins), &declared, &agreed));
        }
        let mut lines = MeteredLines::restore(&lines.to_record()).unwrap();
        assert_eq!(lines.recall(name(0), declared), declared);
        assert_eq!(lines.recall(name(1), declared), agreed);
        assert!(!lines.note(name(1), &declared, &agreed));
        assert!(lines.note(name(1), &declared, &declared));
        assert_eq!(lines.recall(name(1), declared), declared);
    }
}
