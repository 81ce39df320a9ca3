use crate::scenario::units::{Unit, read_bytes, read_number, read_span, read_speed};
use crate::time::Span;

#[test]
fn units_are_read_as_people_write_them() {
    for text in [
        "1min30s",
        "1 min 30 s",
        "1m30s",
        "1.5 minutes",
        "1,5min",
        "90 sec",
        "00:01:30",
        ".025H",
    ] {
        assert_eq!(read_span(text), Ok(Span::from_secs(90)), "{text}");
        assert_eq!(read_number(text, Unit::Seconds), Ok(90.0), "{text}");
    }
    assert_eq!(read_number("-1min30s", Unit::Millis), Ok(-90_000.0));
    for text in ["2KB", "2 kb", "2000 bytes", "0.002MB"] {
        assert_eq!(read_bytes(text), Ok(2_000), "{text}");
        assert_eq!(read_number(text, Unit::Bytes), Ok(2_000.0), "{text}");
    }
    for text in [
        "256kbps",
        "256 Kbps",
        "256kb/s",
        "256kbit",
        "0.256Mbps",
        "32kB/s",
        "32KBps",
        "256000bps",
    ] {
        assert_eq!(read_speed(text), Ok(256_000), "{text}");
    }
}

#[test]
fn a_quantity_that_could_mean_two_things_is_refused() {
    for text in ["1min30", "1,500s", "1:30", "1min-30s", "1 500 ms"] {
        assert!(read_span(text).is_err(), "{text}");
    }
    assert!(read_bytes("1,500B").is_err());
    assert!(read_speed("1MB").is_err());
}
