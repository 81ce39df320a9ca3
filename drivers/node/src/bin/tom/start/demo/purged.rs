//! Step `purged`: holders delete a message when its life ends, and its recipient comes back too late.

use std::time::Duration;

use anyhow::bail;
use tokio::time::{Instant, sleep_until};
use tom::Address;
use tom::api::Id;

use super::child::Child;
use super::holders::{HOLDERS, Holders};
use super::report::Shown;
use super::{PATIENCE, Stage, Step, must, shown, within};

/// A sender turns to holders after 5 s. If a busy machine does not get that far within one life, the next is tried.
const LIVES: [Duration; 3] = [
    Duration::from_secs(10),
    Duration::from_secs(30),
    Duration::from_secs(90),
];
/// The sender and each holder count in whole seconds, so a life may end this much sooner or later.
const ROUNDING: Duration = Duration::from_secs(2);
const TEXT: &str = "only for a moment";

/// A short-lived message that each holder has.
struct Held {
    id: Id,
    life: Duration,
    /// Its life began between these two times.
    written: Instant,
    accepted: Instant,
}

pub(crate) async fn play(stage: &Stage) -> anyhow::Result<Shown> {
    let holders = Holders::start(stage, "purged").await?;
    let (mut a, to) = holders.part(stage).await?;
    let held = deposit(stage, &holders, &a, to).await?;
    let took = outlive(stage, &holders, &held).await?;
    must(!a.calls_delivered(held.id).await?, || {
        "A calls the message delivered while B is offline".into()
    })?;
    // Clocks may differ, so a running sender would offer its own copy to B for five more minutes. Spec DLV-3, ENV-24.
    a.kill().await?;
    // Until then a relay may still pass on A's last attempt. Spec ENV-26.
    sleep_until(held.accepted + held.life + ROUNDING).await;
    come_back(stage, &holders).await?;

    let life_s = held.life.as_secs();
    Ok(shown(took, vec![held.id.to_string()])
        .line(format!(
            "B is offline, and A gives a message a life of about {life_s} s instead of a day"
        ))
        .line(format!(
            "{HOLDERS} other nodes hold it; when its life ends, all delete it"
        ))
        .line("A has never called it delivered, and is killed")
        .line("B comes back: new messages reach it, but that one does not")
        .fact("holders", HOLDERS)
        .fact("life_s", life_s))
}

/// Sends a message whose life is just long enough to see each holder have it.
async fn deposit(stage: &Stage, holders: &Holders, a: &Child, to: Address) -> anyhow::Result<Held> {
    for life in LIVES {
        // The sabotage lets the message live for a day.
        let given = (!stage.breaks(Step::Purged)).then_some(life);
        let written = Instant::now();
        let id = a.submit(to, TEXT, given).await?;
        let accepted = Instant::now();
        if holders.filled(life).await? {
            return Ok(Held {
                id,
                life,
                written,
                accepted,
            });
        }
        holders.emptied(PATIENCE).await?;
    }
    bail!("fewer than {HOLDERS} nodes hold the message")
}

/// Checks that the holders keep the message to the end of its life, and no longer. Returns its age when the last
/// copy was seen gone.
async fn outlive(stage: &Stage, holders: &Holders, held: &Held) -> anyhow::Result<Duration> {
    let left = held.life.saturating_sub(held.accepted.elapsed());
    let limit = left + stage.patience(Step::Purged);
    within(limit, "the deletion of the expired message", || async {
        Ok((holders.holding().await? < HOLDERS).then_some(()))
    })
    .await?;
    must(held.written.elapsed() + ROUNDING >= held.life, || {
        "a node deleted the message before its life ended".into()
    })?;
    holders.emptied(PATIENCE).await?;
    Ok(held.written.elapsed())
}

/// Starts B again, and checks that the message does not come.
async fn come_back(stage: &Stage, holders: &Holders) -> anyhow::Result<()> {
    let b = holders.join(stage, "b").await?;
    let hears = b.ears().await?;
    // A holder hands mail over as soon as it can reach B, so the old message would come before these.
    for holder in &holders.nodes {
        let text = format!("welcome back, from {}", holder.name);
        holder.submit(b.address, &text, None).await?;
        hears.hear(&text).await?;
    }
    let all = hears.all();
    let has_arrived = all.iter().any(|heard| heard.text.as_deref() == Some(TEXT));
    must(!has_arrived, || {
        "the message reached B after its life had ended".into()
    })
}
