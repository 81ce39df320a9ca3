//! Dates as replies give them.

use alloc::format;
use alloc::string::String;

use tom_core::time::UnixTime;

/// The date in UTC. The wire counts days in 16 bits, so the loop is short.
pub(crate) fn date(time: UnixTime) -> String {
    let mut days = time.as_secs() / 86_400;
    let mut year = 1970;
    let mut month = 1;
    while days >= days_in(year, month) {
        days -= days_in(year, month);
        year += month / 12;
        month = month % 12 + 1;
    }
    format!("{year}-{month:02}-{:02}", days + 1)
}

const fn days_in(year: u32, month: u32) -> u64 {
    let is_leap = year.is_multiple_of(4) && !year.is_multiple_of(100) || year.is_multiple_of(400);
    match month {
        2 if is_leap => 29,
        2 => 28,
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_follow_the_calendar() {
        // From `date -u -d @SECS`.
        for (secs, text) in [
            (0, "1970-01-01"),
            (951_868_799, "2000-02-29"),
            (1_798_761_599, "2026-12-31"),
            (4_107_542_400, "2100-03-01"),
        ] {
            assert_eq!(date(UnixTime::from_secs(secs)), text);
        }
    }
}
