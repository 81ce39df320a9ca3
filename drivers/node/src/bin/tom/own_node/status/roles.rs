//! Role, score and vital signs in `tom status`.

use tom::Role;
use tom::api::reply::Score;
use tom::local_api::status::{Status, VitalSigns};

pub(super) fn lines(status: &Status) -> Vec<String> {
    let role = &status.role;
    let mut lines = vec![
        format!("role       {role}: {}", work(role)),
        format!("balance    {}", balance(&status.score)),
        format!("standing   {}", standing(&status.score)),
    ];
    if status.network.neighbours > 0 {
        lines.push(health(&status.vital_signs));
    }
    let count = status.network.subnets;
    if count > 0 {
        lines.push(format!(
            "subnets    {count} joined, for shorter routes to contacts"
        ));
    }
    lines
}

fn work(role: &str) -> &'static str {
    match Role::from_name(role) {
        Some(Role::Client) => "the open network has given it no work lately",
        Some(Role::Observer) => "it remembers who is present near its place in the ring",
        Some(Role::Relay) => "it has lately forwarded or held messages for others",
        Some(Role::Guardian) => "it has lately helped a newcomer to join",
        Some(Role::Validator) => "it was lately drawn to test a relay",
        _ => "given by the open network",
    }
}

fn balance(score: &Score) -> String {
    let balance = score.balance;
    let meaning = match balance {
        ..-9 => "it takes more than it gives",
        -9..10 => "about even",
        10.. => "it gives more than it takes",
    };
    format!("{balance} (from -100 to 100): {meaning}")
}

fn standing(score: &Score) -> String {
    let Some(percent) = score.standing_percent else {
        return "no neighbour has rated it yet".into();
    };
    let share = if score.probation {
        "a newcomer's"
    } else {
        "a full"
    };
    let general =
        format!("it gets {percent} % of {share} share when its neighbours are short of room");
    match score.relay_standing_percent {
        Some(at_relay) if at_relay != percent => {
            format!("{at_relay} % at the relay that it uses most; elsewhere {general}")
        }
        _ => general,
    }
}

fn health(signs: &VitalSigns) -> String {
    let probes = signs.probes;
    let Some(percent) = signs.delivered_percent else {
        return "health     unknown: relays are probed once the ring has six members".into();
    };
    let mut parts = vec![format!("{percent} % of {probes} recent probes delivered")];
    if let Some(ms) = signs.probe_delay_ms {
        parts.push(format!("median {ms} ms"));
    }
    if let Some(lost) = signs.lost_percent {
        parts.push(format!("{lost} % of members lost"));
    }
    let audits = signs.audits_passed.saturating_add(signs.audits_failed);
    if audits > 0 {
        parts.push(format!("{} of {audits} audits passed", signs.audits_passed));
    }
    format!("health     {}", parts.join("; "))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::shared::control::read;

    #[test]
    fn a_node_that_mostly_takes_is_told_so() {
        let mut taker = tom::Score::default();
        taker.balance = -60;
        taker.standing = Some(40);
        taker.relay_standing = Some(2);
        let status = json!({ "role": "client", "score": Score::from(taker) });
        let lines = lines(&read(&status).unwrap());
        assert!(lines[1].ends_with("-60 (from -100 to 100): it takes more than it gives"));
        assert!(lines[2].contains("40 % of a full share"));
        assert!(lines[2].starts_with("standing   2 % at the relay"));
    }
}
