//! Step `direct`: after the first round trip the two ends do without the relay, and come back to
//! it when their own link is cut.

use std::time::Duration;

use super::cable::Cable;
use super::child::Child;
use super::report::{Shown, ms_text};
use super::{PATIENCE, Stage, Step, must, shown, until, within};

/// Messages that must cross no relay.
const MESSAGES: usize = 20;
/// How often they are sent at most.
const ROUNDS: u32 = 10;
/// How long the relay must have been idle before counting begins.
const STILL: Duration = Duration::from_millis(300);

pub(crate) async fn play(stage: &Stage) -> anyhow::Result<Shown> {
    let c = Child::start(stage, "direct-c", &["--advertise", "none"]).await?;
    let (a, mut cable_a) = behind_cable(stage, "a", &c).await?;
    let (b, mut cable_b) = behind_cable(stage, "b", &c).await?;
    c.linked(2).await?;
    let hears = b.ears().await?;

    let first = a.send(b.address, "over C", PATIENCE).await?;
    must(first.delivered, || {
        format!("no proof over C; the message is {}", first.state)
    })?;
    let mut ids = vec![first.id];
    let begin = tokio::time::Instant::now();
    let other = b.address.to_string();
    within(
        stage.patience(Step::Direct),
        "the direct connection",
        || async { Ok(a.neighbours().await?.contains(&other).then_some(())) },
    )
    .await?;
    let moved = begin.elapsed();

    // On a busy machine B may answer so late that A rightly retries over C. Then count again.
    let mut rounds = 1;
    let (before, after, slowest) = loop {
        let retries = a.counters().await?.retries;
        let counted = bypass(&a, &b, &c, &hears, &mut ids).await;
        if counted.is_ok() || rounds == ROUNDS || a.counters().await?.retries == retries {
            break counted?;
        }
        rounds += 1;
    };
    cable_a.cut().await?;
    cable_b.cut().await?;
    let back = a.send(b.address, "over C again", PATIENCE).await?;
    must(back.delivered, || {
        format!("no proof after the cut; the message is {}", back.state)
    })?;
    let (_, heard) = hears.hear("over C again").await?;
    let again = c.counters().await?.forwarded;
    must(
        again > after && heard.neighbour == c.address.to_string(),
        || "the message after the cut did not come over C".into(),
    )?;
    ids.push(back.id);
    Ok(shown(moved, ids)
        .line(format!(
            "A and B meet through a relay, then connect directly: {MESSAGES} messages bypass it"
        ))
        .line(format!(
            "that connection is cut: the next one is delivered through the relay in {}",
            ms_text(back.took)
        ))
        .fact("messages", MESSAGES)
        .fact(
            "slowest_direct_us",
            u64::try_from(slowest.as_micros()).unwrap_or(0),
        )
        .fact("forwarded", serde_json::json!([before, after, again]))
        .fact("back_ms", u64::try_from(back.took.as_millis()).unwrap_or(0)))
}

/// Starts a node that is dialled through a cable, so that its direct link can be cut.
async fn behind_cable(stage: &Stage, name: &str, relay: &Child) -> anyhow::Result<(Child, Cable)> {
    let mut cable = Cable::start(stage, &format!("cable-{name}")).await?;
    let withheld = stage.breaks(Step::Direct);
    let at = if withheld { "none" } else { &cable.place };
    let args = ["--advertise", at, "--peer", &relay.peer];
    let node = Child::start(stage, &format!("direct-{name}"), &args).await?;
    cable.plug(node.place()).await?;
    Ok((node, cable))
}

/// Checks that direct messages bypass C. Returns its counter before and after, and the slowest message's time.
async fn bypass(
    a: &Child,
    b: &Child,
    c: &Child,
    hears: &super::ears::Ears,
    ids: &mut Vec<String>,
) -> anyhow::Result<(u64, u64, Duration)> {
    let before = until("C coming to rest", || async {
        let before = c.counters().await?.forwarded;
        tokio::time::sleep(STILL).await;
        Ok((c.counters().await?.forwarded == before).then_some(before))
    })
    .await?;
    let mut slowest = Duration::ZERO;
    for n in 0..MESSAGES {
        let text = format!("direct {:x}", super::random()?);
        let sent = a.send(b.address, &text, PATIENCE).await?;
        must(sent.delivered, || {
            format!("direct message {n} is {}", sent.state)
        })?;
        let (_, heard) = hears.hear(&text).await?;
        must(heard.neighbour == heard.from, || {
            format!("direct message {n} came over a relay")
        })?;
        slowest = slowest.max(sent.took);
        ids.push(sent.id);
    }
    let after = c.counters().await?.forwarded;
    must(after == before, || {
        format!(
            "C handed on {} packets during the direct messages",
            after - before
        )
    })?;

    Ok((before, after, slowest))
}
