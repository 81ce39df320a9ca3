//! Durations as the options of all commands take them.

use std::time::Duration;

const EXAMPLES: &str = "write a duration such as 250ms, 90s, 5min, 1h30min or 7d";
/// A longer one counts as this, 136 years, which can be added to any clock's time.
const LONGEST: Duration = Duration::from_secs(u32::MAX as u64);

/// Reads numbers with units.
///
/// # Errors
/// The text is no duration. The message shows some.
pub fn parse(text: &str) -> Result<Duration, &'static str> {
    // The library takes `5M` for five months, and many people for five minutes.
    if text.contains('M') {
        return Err(EXAMPLES);
    }
    let duration = humantime::parse_duration(text).or(Err(EXAMPLES))?;
    Ok(duration.min(LONGEST))
}

/// For an option whose bare number counts seconds.
///
/// # Errors
/// As for [`parse`].
pub fn or_seconds(text: &str) -> Result<Duration, &'static str> {
    or_number_of("s", text)
}

/// For an option whose bare number counts milliseconds.
///
/// # Errors
/// As for [`parse`].
pub fn or_millis(text: &str) -> Result<Duration, &'static str> {
    or_number_of("ms", text)
}

fn or_number_of(unit: &str, text: &str) -> Result<Duration, &'static str> {
    let has_unit = text.bytes().any(|byte| byte.is_ascii_alphabetic());
    parse(&[text, if has_unit { "" } else { unit }].concat())
}

/// Its seconds, if they are a whole number from 1 to `most`.
#[must_use]
pub fn whole_seconds(duration: Duration, most: u32) -> Option<u32> {
    let seconds = u32::try_from(duration.as_secs()).ok()?;
    (duration.subsec_nanos() == 0 && (1..=most).contains(&seconds)).then_some(seconds)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_of_option_takes_the_same_spellings() {
        for (text, millis) in [
            ("250ms", 250),
            ("12.5s", 12_500),
            ("90 seconds", 90_000),
            ("5m", 300_000),
            ("5min", 300_000),
            ("1min40s", 100_000),
            ("1h 30min", 5_400_000),
            ("1.5 h", 5_400_000),
            ("7d", 604_800_000),
        ] {
            for read in [parse, or_seconds, or_millis] {
                assert_eq!(read(text), Ok(Duration::from_millis(millis)), "{text}");
            }
        }
    }

    #[test]
    fn a_bare_number_has_the_unit_of_its_option_if_that_has_one() {
        assert_eq!(or_seconds("0"), Ok(Duration::ZERO));
        assert_eq!(or_seconds("1.5"), Ok(Duration::from_millis(1_500)));
        assert_eq!(or_millis("100"), Ok(Duration::from_millis(100)));
        assert_eq!(or_seconds(&u64::MAX.to_string()), Ok(LONGEST));
        assert_eq!(parse("5"), Err(EXAMPLES));
    }

    #[test]
    fn anything_else_is_refused_with_examples() {
        for text in ["", "soon", "-5s", "1min30", "1,500s", "1:30", "5 sek", "5M"] {
            for read in [parse, or_seconds, or_millis] {
                assert_eq!(read(text), Err(EXAMPLES), "{text}");
            }
        }
    }

    #[test]
    fn what_counts_whole_seconds_is_never_rounded() {
        let seconds = |millis| whole_seconds(Duration::from_millis(millis), 60);
        assert_eq!([1_000, 60_000].map(seconds), [Some(1), Some(60)]);
        assert_eq!([0, 1_500, 61_000].map(seconds), [None; 3]);
    }
}
