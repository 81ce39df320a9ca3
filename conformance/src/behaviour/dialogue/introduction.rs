//! Which lists of candidates make a node dial. Spec: routing, "Introduction".

use std::net::Ipv4Addr;

use anyhow::Result;

use super::{ANN, ASKS, Dialogue};
use crate::behaviour::{Case, SECOND, check};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "introduction", "sensor member";
    only_one_list_a_minute_counts_and_only_in_a_session: "CNT-9 RTE-27 RTE-31",
};

/// A content with one candidate.
fn list_of(ip: &str) -> Result<Vec<u8>> {
    const CANDIDATE_LIST: u8 = 3;
    let address = ip.parse::<Ipv4Addr>()?.octets();
    let candidate = cat![[4, 6], address, UDP_PORT.to_le_bytes()];
    Ok(cat![[ASKS | CANDIDATE_LIST], [1], candidate])
}

fn has_dialled(d: &Dialogue, ip: &str) -> bool {
    let lists = d.dials.iter().filter_map(|it| it["candidates"].as_array());
    lists.flatten().any(|it| it["ip"] == ip)
}

fn only_one_list_a_minute_counts_and_only_in_a_session(d: &mut Dialogue) -> Result<()> {
    let [sealed, first, second] = ["11.0.7.1", "11.0.8.1", "11.0.9.1"];
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    d.seal(ANN, &list_of(sealed)?, None)?;
    d.wait(70 * SECOND)?;
    check(
        "RTE-31",
        !has_dialled(d, sealed),
        "no dial for a list in a 0-RTT message",
    )?;
    d.tell(ANN, &list_of(first)?)?;
    d.wait(50 * SECOND)?;
    check(
        "RTE-27",
        has_dialled(d, first),
        "a dial for a list in a session",
    )?;
    d.tell(ANN, &list_of(second)?)?;
    d.wait(5 * SECOND)?;
    check(
        "RTE-31",
        !has_dialled(d, second),
        "no dial for a second list within a minute",
    )
}
