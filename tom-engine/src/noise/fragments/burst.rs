//! How many fragments a round may have. Spec NLK-49.

const MOST: u32 = u64::BITS;
const LEAST: u32 = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Burst(u32);

impl Burst {
    pub(super) const WHOLE: Self = Self(MOST);

    /// The lowest bits of a bitmap, as many as may leave at once.
    pub(super) fn first_of(self, bitmap: u64) -> u64 {
        bitmap & !(0..self.0).fold(bitmap, |rest, _| rest & rest.wrapping_sub(1))
    }

    /// A queue on the path drops what it has no room for, so what has arrived tells its size. Less loss is noise.
    pub(super) fn note_round(&mut self, sent: u64, missing: u64) {
        let lost = (sent & missing).count_ones();
        let sent = sent.count_ones();
        if lost > 2 && lost > sent / 4 {
            self.0 = (sent - lost).max(LEAST);
        } else if sent >= self.0 {
            self.0 = (self.0 + 1 + self.0 / 16).min(MOST);
        }
    }
}
