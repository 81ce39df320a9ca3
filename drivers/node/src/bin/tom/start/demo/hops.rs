//! Step `hops`: eight relays in a row carry a message, a ninth does not.

use tom::DropReason;

use super::child::Child;
use super::report::Shown;
use super::{Stage, Step, must, shown, until};

/// Relays that a message crosses at most.
const MOST: usize = 8;

pub(crate) async fn play(stage: &Stage) -> anyhow::Result<Shown> {
    // A - 1 - 2 - ... - 8 - 9 - beyond, and B beside 8.
    let mut chain = chain(stage).await?;
    let peer = |at: usize| chain[at].peer.as_str();
    let a = Child::start(stage, "hops-a", &["--advertise", "none", "--peer", peer(0)]).await?;
    let b = Child::start(
        stage,
        "hops-b",
        &["--advertise", "none", "--peer", peer(MOST - 1)],
    )
    .await?;
    let beyond = ["--advertise", "none", "--peer", peer(MOST)];
    let beyond = Child::start(stage, "hops-beyond", &beyond).await?;
    for (at, child) in chain.iter().enumerate() {
        // The eighth also has B.
        child.linked(if at + 1 == MOST { 3 } else { 2 }).await?;
    }
    if stage.breaks(Step::Hops) {
        chain[MOST / 2 - 1].kill().await?;
    }

    let b_hears = b.ears().await?;
    let beyond_hears = beyond.ears().await?;
    let patience = stage.patience(Step::Hops);
    let sent = a.send(b.address, "over eight", patience).await?;
    must(sent.delivered, || {
        format!(
            "no proof came back over {MOST} relays; the message is {}",
            sent.state
        )
    })?;
    b_hears.hear("over eight").await?;
    for child in chain.iter().take(MOST) {
        let forwarded = child.counters().await?.forwarded;
        must(forwarded > 0, || {
            format!("{} handed nothing on", child.name)
        })?;
    }

    let briefly = std::time::Duration::from_millis(100);
    let too_far = a.send(beyond.address, "over nine", briefly).await?;
    must(!too_far.delivered, || {
        "a message crossed nine relays".into()
    })?;
    let number = DropReason::NoHops.code();
    let drops = until("the ninth relay dropping the message", || async {
        let count = chain[MOST].drops(number).await?;
        Ok((count > 0).then_some(count))
    })
    .await?;
    must(beyond_hears.all().is_empty(), || {
        "a message arrived over nine relays".into()
    })?;
    Ok(shown(sent.took, vec![sent.id, too_far.id])
        .line(format!(
            "a message crosses {MOST} relays in a row, and its proof comes back"
        ))
        .line(format!(
            "{MOST} is the limit: a message that needs a ninth relay is dropped there"
        ))
        .fact("relays", MOST)
        .fact("drop", number)
        .fact("drops", drops))
}

/// Starts one relay too many, each linked to the one before.
async fn chain(stage: &Stage) -> anyhow::Result<Vec<Child>> {
    let mut chain: Vec<Child> = Vec::new();
    for n in 1..=MOST + 1 {
        let mut args = vec!["--advertise", "none"];
        if let Some(before) = chain.last() {
            args.extend(["--peer", &before.peer]);
        }
        chain.push(Child::start(stage, &format!("hop-{n}"), &args).await?);
    }
    Ok(chain)
}
