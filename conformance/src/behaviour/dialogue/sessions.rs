//! How long a recipient keeps a session, its RESP and its epochs. Spec: session.

use anyhow::Result;

use super::receiving::is_proven_again;
use super::relays::RELAYS;
use super::tables::{arrives, data_at, new_data};
use super::{ANN, ASKS, Dialogue, PAD, bytes};
use crate::behaviour::{Case, HOUR, MINUTE, SECOND, check, check_always, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "sessions", "sensor client member";
    resp_is_repeated_until_the_first_data: "DLV-14 SES-14 SES-41",
    one_offer_a_minute_is_accepted: "SES-40",
    request_is_always_answered: "HRD-11",
    one_lasts_a_day_and_not_three: "SES-28 SES-31",
    gap_stays_open_for_an_hour_and_not_two_days: "SES-25 SES-36",
    copy_is_proven_after_its_epoch_is_filled: "DLV-39 SES-23",
    counter_skips_sixteen_epochs_and_wraps: "SES-22 SES-23",
};

pub(super) const CLIENT_CASES: &[Case<Dialogue>] = cases! { "sessions", "client";
    replaced_ones_still_receive: "SES-28 SES-29",
};

const EPOCH: u32 = 64;

fn offer(d: &mut Dialogue, payload: &[u8]) -> Result<Sealed> {
    d.peers[ANN].seal(&mut d.node, &bytes(payload), None, true)
}

/// The RESP that a relay gets for a copy.
fn resp_to(d: &mut Dialogue, relay: usize, copy: &[u8]) -> Result<Option<Vec<u8>>> {
    let sent = d.answers_to(relay, &framed(copy))?;
    Ok(sent
        .iter()
        .filter(|it| it.to == relay)
        .find_map(|it| it.envelope(RESP)))
}

fn resp_is_repeated_until_the_first_data(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let seal = offer(d, b"first")?;
    let first = require("SES-13", resp_to(d, RELAYS[0], &seal.bytes)?, "a RESP")?;
    d.peers[ANN].complete_handshake(&seal)?;
    let data = new_data(d, ANN)?;
    d.give(ANN, &bad_tag(&data.bytes))?;
    let second = resp_to(d, RELAYS[1], &attempt(&seal.bytes, 1))?;
    check(
        "SES-41",
        second == Some(first),
        "the same RESP for a copy, also after a forged DATA",
    )?;
    let sent = d.answers_to(RELAYS[1], &ping(1))?;
    check(
        "DLV-14",
        sent.iter().all(|it| it.envelope(RESP).is_none()),
        "no RESP without a copy of its SEAL",
    )?;
    check("SES-14", arrives(d, &data)?, "a proof of the first DATA")?;
    let third = resp_to(d, RELAYS[0], &attempt(&seal.bytes, 2))?;
    check("SES-14", third.is_none(), "no RESP once a DATA has arrived")
}

fn one_offer_a_minute_is_accepted(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    for (pause, is_accepted) in [(0, true), (10, false), (40, false), (20, true)] {
        d.wait(pause * SECOND)?;
        let seal = offer(d, &pause.to_le_bytes())?;
        let has_resp = resp_to(d, RELAYS[0], &seal.bytes)?.is_some();
        let expected = "a RESP if, and only if, the last is over a minute old";
        check("SES-40", has_resp == is_accepted, expected)?;
        check(
            "SES-13",
            d.is_proven(&seal),
            "a proof of the SEAL, with or without a RESP",
        )?;
    }
    Ok(())
}

fn request_is_always_answered(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    for content in [PAD, ASKS | PAD] {
        let seal = d.peers[ANN].seal(&mut d.node, &[content], None, true)?;
        let has_resp = resp_to(d, RELAYS[0], &seal.bytes)?.is_some();
        let expected = format!("a RESP within a minute of the last, for the content {content:02x}");
        check("HRD-11", has_resp, &expected)?;
    }
    Ok(())
}

/// A node may wipe a key somewhat after it is due, and answer NO_KEY after a wait.
fn is_refused(d: &mut Dialogue, data: &Sealed) -> Result<bool> {
    let has_arrived = arrives(d, data)?;
    d.wait(10 * SECOND)?;
    Ok(!has_arrived && d.nack_for(data) == Some(NO_KEY))
}

fn pass(d: &mut Dialogue, ms: u64) -> Result<()> {
    d.sleep(ms)?;
    d.wait(2 * MINUTE)
}

fn one_lasts_a_day_and_not_three(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    pass(d, 24 * HOUR + 50 * MINUTE)?;
    let data = new_data(d, ANN)?;
    check_always("SES-28", arrives(d, &data)?, "a session to last for 25 h")?;
    pass(d, 23 * HOUR + 30 * MINUTE)?;
    let data = new_data(d, ANN)?;
    check_always(
        "SES-28",
        is_refused(d, &data)?,
        "NO_KEY in a session that is over 48 h old",
    )
}

fn gap_stays_open_for_an_hour_and_not_two_days(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let ahead = data_at(d, EPOCH)?;
    check(
        "SES-25",
        arrives(d, &ahead)?,
        "a message in the next epoch to arrive",
    )?;
    pass(d, 55 * MINUTE)?;
    let late = data_at(d, 5)?;
    check_always(
        "SES-25",
        arrives(d, &late)?,
        "an epoch with a gap to stay open for an hour",
    )?;
    pass(d, 23 * HOUR + 30 * MINUTE)?;
    let too_late = data_at(d, 6)?;
    check_always(
        "SES-25",
        is_refused(d, &too_late)?,
        "NO_KEY in that epoch after 24 h",
    )
}

fn copy_is_proven_after_its_epoch_is_filled(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let late = new_data(d, ANN)?;
    for _ in 0..EPOCH {
        let data = new_data(d, ANN)?;
        d.give(ANN, &data.bytes)?;
    }
    check(
        "SES-25",
        arrives(d, &late)?,
        "the message in an epoch's last gap to arrive",
    )?;
    check(
        "SES-23",
        is_proven_again(d, ANN, &late)?,
        "an ACK for a copy from that complete epoch",
    )
}

fn counter_skips_sixteen_epochs_and_wraps(d: &mut Dialogue) -> Result<()> {
    const STRIDE: u32 = 16 * EPOCH;
    const WRAP: u32 = 1 << 16;
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let too_far = data_at(d, STRIDE + EPOCH)?;
    check("SES-23", is_refused(d, &too_far)?, "NO_KEY 17 epochs ahead")?;
    for n in (STRIDE..WRAP)
        .step_by(STRIDE as usize)
        .chain([WRAP - 2, WRAP + 1, WRAP - 1])
    {
        let data = data_at(d, n)?;
        check(
            "SES-22",
            arrives(d, &data)?,
            &format!("the message with the counter {n} to arrive"),
        )?;
    }
    Ok(())
}

fn replaced_ones_still_receive(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let mut late = Vec::new();
    for _ in 0..3 {
        d.shake_hands(ANN)?;
        late.push(new_data(d, ANN)?);
    }
    for data in late {
        check_always(
            "SES-29",
            arrives(d, &data)?,
            "a message in each of three sessions to arrive",
        )?;
    }
    Ok(())
}
