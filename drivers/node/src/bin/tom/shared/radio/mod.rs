//! Status lines and notes about the radio, and its options.

#[cfg(feature = "radio")]
pub(crate) mod options;
#[cfg(feature = "radio")]
mod regions;

use serde_json::json;
use tom::local_api::answers::Delivery;
use tom::local_api::status::Radio;

use crate::shared::output::say;
use crate::shared::people::who::Directory;

/// The decimal places by which a unit differs from its thousandth, and from its millionth.
const THOUSANDTHS: u32 = 3;
const MILLIONTHS: u32 = 6;

/// Says on stderr how long a delivery waits for the air, if it does.
pub(crate) fn note_wait(delivery: &Delivery) {
    if let Some(ms) = delivery.radio_wait_ms {
        let wait = say::span(ms.div_ceil(1_000));
        let text =
            format!("the radio's duty cycle holds this message back; it may leave in {wait}");
        say::note(json!({ "radio_wait_ms": ms }), &text);
    }
}

pub(crate) fn lines(radio: &Radio, names: &Directory) -> Vec<String> {
    let budget = match radio.budget_ms {
        Some(ms) => format!(" of {} s", decimal(ms, THOUSANDTHS)),
        None => String::new(),
    };
    let wait = match radio.wait_ms {
        0 => "at once".to_owned(),
        ms => format!("in {}", say::span(ms.div_ceil(1_000))),
    };
    let signal = match radio.rssi_dbm.zip(radio.snr_db) {
        Some((rssi, snr)) => format!(", the last at {rssi} dBm, SNR {snr} dB"),
        None => String::new(),
    };
    let mut lines = vec![
        format!(
            "radio      {}: {} MHz, {} kHz, SF{}, {} dBm; {} packets sent, {} heard{signal}",
            radio.port,
            decimal(radio.frequency_hz, MILLIONTHS),
            decimal(radio.bandwidth_hz, THOUSANDTHS),
            radio.sf,
            radio.power_dbm,
            radio.sent,
            radio.heard,
        ),
        format!(
            "airtime    {} s{budget} used in the last hour; a short message may leave {wait}",
            decimal(radio.airtime_ms, THOUSANDTHS),
        ),
    ];
    lines.extend(guest_lines(&radio.guests, names));
    lines
}

pub(crate) fn guest_lines(guests: &[String], names: &Directory) -> Vec<String> {
    let mut lines = vec![format!("guests     {}", guests.len())];
    for guest in guests {
        lines.push(format!("  {}", names.full_name(guest)));
    }
    lines
}

pub(crate) fn warning(radio: &Radio) -> Option<String> {
    let what = match radio.modem.as_str() {
        "lost" => "does not answer, so nothing goes on the air: is it plugged in?",
        "spent" => {
            "has used this hour's airtime, earlier runs included, so packets wait up to an hour"
        }
        _ => return None,
    };
    Some(format!("modem      {what}"))
}

/// A number of thousandths or millionths, without trailing zeros.
fn decimal(value: u64, places: u32) -> String {
    let unit = 10u64.pow(places);
    let width = places as usize;
    let text = format!("{}.{:0width$}", value / unit, value % unit);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}
