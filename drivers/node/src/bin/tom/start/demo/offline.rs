//! Step `offline`: mail waits for a recipient who is away, outlives its sender, and is deleted on delivery.

use tokio::time::Instant;

use super::holders::{HOLDERS, Holders};
use super::report::{Shown, ms_text};
use super::{PATIENCE, Stage, Step, must, random, shown, until};

pub(crate) async fn play(stage: &Stage) -> anyhow::Result<Shown> {
    let mut holders = Holders::start(stage, "offline").await?;
    let (mut a, to) = holders.part(stage).await?;

    let text = format!("while you were away {:016x}", random()?);
    let id = a.submit(to, &text, None).await?;
    let is_held = holders.filled(PATIENCE).await?;
    must(is_held, || {
        format!("fewer than {HOLDERS} nodes hold the message")
    })?;
    must(!a.calls_delivered(id).await?, || {
        "A calls the message delivered while B is offline".into()
    })?;
    a.kill().await?;
    if stage.breaks(Step::Offline) {
        for holder in &mut holders.nodes {
            holder.kill().await?;
        }
    }

    let begin = Instant::now();
    let b = holders.join(stage, "b").await?;
    let hears = b.ears().await?;
    let patience = stage.patience(Step::Offline);
    let (arrived, heard) = hears.hear_within(&text, patience).await?;
    must(heard.from == a.address.to_string(), || {
        "B saw another sender than A".into()
    })?;
    must(heard.id == id.to_string(), || {
        "A and B name the message differently".into()
    })?;
    holders.emptied(PATIENCE).await?;
    let deleted = arrived.elapsed();

    let a = holders.join(stage, "a").await?;
    until("the proof reaching A after its return", || async {
        Ok(a.calls_delivered(id).await?.then_some(()))
    })
    .await?;
    Ok(shown(arrived - begin, vec![id.to_string()])
        .line(format!(
            "A writes while B is offline; {HOLDERS} other nodes hold the message"
        ))
        .line("A is killed; B comes back and still gets the exact text")
        .line(format!(
            "{} later, all {HOLDERS} have deleted their copy",
            ms_text(deleted)
        ))
        .line("A comes back, gets B's proof, and only now calls it delivered")
        .fact("holders", HOLDERS)
        .fact("deleted_ms", u64::try_from(deleted.as_millis())?))
}
