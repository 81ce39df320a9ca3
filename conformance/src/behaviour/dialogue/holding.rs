//! What ends the custody of an envelope. Spec: custody, "Keeping it".

use anyhow::Result;

use super::clocks::wait_for_second;
use super::custody::{NONCE, store};
use super::open::{add_client, start};
use super::receiving::seal_until;
use super::{ANN, Dialogue, MOMENT};
use crate::behaviour::{Case, SECOND, check};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "custody", "member";
    only_the_true_secret_ends_it: "CUS-8",
    expiry_ends_it_to_the_second: "CUS-11",
};

/// Starts a holder, which Ann gives an envelope for an absent node.
fn start_holding(d: &mut Dialogue) -> Result<Sealed> {
    start(d)?;
    add_client(d, "11.0.0.1")?;
    let absent = d.node.rng.peer()?;
    let mail = seal_until(d, &absent, d.node.unix() + 100)?;
    check("CUS-6", store(d, &mail.bytes)?, "the envelope to be stored")?;
    Ok(mail)
}

/// Ann sends a CHECK. Returns whether the node shows that it has the envelope.
fn is_held(d: &mut Dialogue, mail: &Sealed) -> Result<bool> {
    d.datagram(ANN, &frame(CHECK, &cat![NONCE, [1], mail.reference]))?;
    d.wait(MOMENT)?;
    let answers = d.bodies(ANN, STORED);
    Ok(answers.iter().any(|body| !body.ends_with(&[0; 8])))
}

fn only_the_true_secret_ends_it(d: &mut Dialogue) -> Result<()> {
    let mail = start_holding(d)?;
    d.node.note("peer 0 sends an ACK with a wrong secret");
    let wrong = flipped(&mail.secret, 0, 1);
    d.give(ANN, &ack(mail.expiry, &mail.reference, &wrong))?;
    check("CUS-8", is_held(d, &mail)?, "the envelope to stay")?;
    d.node.note("peer 0 sends the true ACK");
    d.give(ANN, &mail.ack())?;
    d.wait(SECOND)?;
    let has_ended = !is_held(d, &mail)? && d.is_proven(&mail);
    check("CUS-8", has_ended, "the proof in place of STORED")
}

fn expiry_ends_it_to_the_second(d: &mut Dialogue) -> Result<()> {
    let mail = start_holding(d)?;
    wait_for_second(d, mail.expiry - 1)?;
    check(
        "CUS-11",
        is_held(d, &mail)?,
        "the envelope to stay until its expiry",
    )?;
    wait_for_second(d, mail.expiry)?;
    check(
        "CUS-11",
        !is_held(d, &mail)?,
        "it to be wiped when the second of its expiry begins",
    )
}
