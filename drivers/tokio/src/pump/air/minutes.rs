//! The text of the airtime file. Each line has a minute since 1970, and the milliseconds of airtime that ended in it.

use std::collections::BTreeMap;

use tom_core::time::Span;

const MINUTE: u64 = 60_000;

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Minutes(BTreeMap<u64, u64>);

impl Minutes {
    /// A damaged line costs only itself.
    pub(super) fn parse(bytes: &[u8], unix_ms: u64) -> Self {
        let mut minutes = Self::default();
        for line in String::from_utf8_lossy(bytes).lines() {
            let (minute, ms) = line.split_once(' ').unwrap_or_default();
            if let (Ok(minute), Ok(ms)) = (minute.parse::<u64>(), ms.parse::<u16>()) {
                // A clock that was set back does not say how long ago that was.
                minutes.add(minute.min(unix_ms / MINUTE), ms.into());
            }
        }
        minutes
    }

    fn add(&mut self, minute: u64, ms: u64) {
        let sum = self.0.entry(minute).or_default();
        *sum = sum.saturating_add(ms).min(u16::MAX.into());
    }

    pub(super) fn to_text(&self) -> String {
        let line = |(minute, ms): (&u64, &u64)| format!("{minute} {ms}\n");
        self.0.iter().map(line).collect()
    }

    /// How long ago each minute ended, and its airtime.
    pub(super) fn entries(&self, unix_ms: u64) -> impl Iterator<Item = (Span, Span)> {
        self.0.iter().map(move |(minute, ms)| {
            let ago = unix_ms.saturating_sub((minute + 1) * MINUTE);
            (Span::from_millis(ago), Span::from_millis(*ms))
        })
    }

    /// Adds a packet that is about to leave, and drops the minutes that no longer count.
    pub(super) fn book(&mut self, unix_ms: u64, airtime: Span) {
        let minute = (unix_ms + airtime.as_millis()) / MINUTE;
        self.add(minute, airtime.as_millis());
        self.0.retain(|earlier, _| earlier + 61 >= minute);
    }
}
