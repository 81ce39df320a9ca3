//! Step `tamper_refused`: a relay alters what it carries; nobody is fooled, and the message arrives.

use tom::DropReason;
use tom::api::request;

use super::child::Child;
use super::report::Shown;
use super::{PATIENCE, Stage, Step, must, shown, until};

/// A session is ready after a round trip, so this many messages are plenty.
const MAX_BEFORE_SESSION: usize = 20;

pub(crate) async fn play(stage: &Stage) -> anyhow::Result<Shown> {
    let evil = Child::start(stage, "evil", &["--advertise", "none", "--adversary"]).await?;
    let good = Child::start(stage, "good", &["--advertise", "none"]).await?;
    let b_args = ["--advertise", "none", "--peer", &evil.peer];
    let a_args = [&b_args[..], &["--peer", &good.peer]].concat();
    let a = Child::start(stage, "tamper-a", &a_args).await?;
    let b = Child::start(stage, "tamper-b", &b_args).await?;
    a.linked(2).await?;
    b.linked(1).await?;
    let hears = b.ears().await?;

    let honest = begin_session(&a, &b, &hears).await?;
    if !stage.breaks(Step::TamperRefused) {
        b.call(request::Keep::new(good.peer.clone())).await?;
        b.linked(2).await?;
    }
    let number = DropReason::BadTag.code();
    let before = b.drops(number).await?;
    evil.misbehave("tamper").await?;

    let patience = stage.patience(Step::TamperRefused);
    let sent = a.send(b.address, "untouched", patience).await?;
    must(sent.delivered, || {
        format!(
            "the retry over another relay did not deliver; the message is {}",
            sent.state
        )
    })?;
    let (_, heard) = hears.hear("untouched").await?;
    // The retry can overtake the altered copy.
    let drops = until("B rejecting the altered copy", || async {
        let drops = b.drops(number).await? - before;
        Ok((drops > 0).then_some(drops))
    })
    .await?;
    must(heard.neighbour == good.address.to_string(), || {
        "the message did not come over the honest relay".into()
    })?;
    let all = hears.all();
    must(all.len() == honest + 1, || {
        format!(
            "B's application got {} messages instead of {}",
            all.len(),
            honest + 1
        )
    })?;
    Ok(shown(sent.took, vec![sent.id])
        .line("a relay changes one bit of a message; B notices, and rejects that copy")
        .line("A tries another relay, and B gets the true text")
        .fact("drop", number)
        .fact("drops", drops))
}

/// Sends until a message arrives in a session, and returns how many it took. From then on B can tell an altered
/// message from a stranger's. The evil relay is the only route to B and still behaves, so A comes to prefer it.
async fn begin_session(a: &Child, b: &Child, hears: &super::ears::Ears) -> anyhow::Result<usize> {
    let mut honest = 0;
    let mut in_session = false;
    while !in_session && honest < MAX_BEFORE_SESSION {
        honest += 1;
        let text = format!("before {honest}");
        let sent = a.send(b.address, &text, PATIENCE).await?;
        must(sent.delivered, || {
            format!("no proof over the relay; the message is {}", sent.state)
        })?;
        in_session = hears.hear(&text).await?.1.in_session;
    }
    Ok(honest)
}
