//! Step `fairness`: the network gives a relay its role, its work shows in its balance, and only a stranger is slowed.

use tokio::time::Instant;
use tom::api::{Hex, request};

use super::child::Child;
use super::report::Shown;
use super::{PATIENCE, Stage, Step, must, shown, until, within};

/// Enough for a stranger to need several minutes.
const MESSAGES: u64 = 600;
const BYTES: usize = 1_000;

pub(crate) async fn play(stage: &Stage) -> anyhow::Result<Shown> {
    let relay = Child::start_open(stage, "open-relay", &[]).await?;
    let hidden = ["--seed", &relay.peer, "--advertise", "none"];
    let reader = Child::start_open(stage, "reader", &hidden).await?;
    let friend = Child::start_open(stage, "friend", &hidden).await?;
    let flooder = Child::start_open(stage, "flooder", &hidden).await?;
    relay.linked(3).await?;
    let greeting = reader.send(friend.address, "hello", PATIENCE).await?;
    if stage.breaks(Step::Fairness) {
        reader.call(request::SlowStrangers::new(false)).await?;
    }
    let balance_before = relay.status().await?.score.balance;

    write_many(&flooder, &reader).await?;
    let patience = stage.patience(Step::Fairness);
    within(patience, "the slowing of the stranger", || async {
        Ok(flooder.status().await?.slowed_by.pop())
    })
    .await?;
    let begin = Instant::now();
    write_many(&friend, &reader).await?;
    until("the proof of all the friend's messages", || async {
        Ok((friend.counters().await?.delivered == MESSAGES).then_some(()))
    })
    .await?;
    let took = begin.elapsed();

    let flooder = flooder.status().await?;
    let proven = flooder.counters.delivered;
    must(proven < MESSAGES, || "the whole flood was taken".into())?;
    let relay = relay.status().await?;
    let balance = relay.score.balance;
    must(balance > balance_before, || {
        "the relay has earned nothing".into()
    })?;
    let role = relay.role;
    let flooders_role = flooder.role;
    must(role != "client", || "the relay was given no role".into())?;
    Ok(shown(took, vec![greeting.id])
        .line(format!(
            "a friend and a stranger each send {MESSAGES} messages to B, who reads none"
        ))
        .line(format!(
            "the friend's are all delivered; the stranger is slowed, and has only {proven} delivered so far"
        ))
        .line(format!(
            "the network gave their relay the role {}",
            explained(&role)
        ))
        .line(format!(
            "it gave the stranger the role {}",
            explained(&flooders_role)
        ))
        .line(format!(
            "each has a score for work given minus work taken, from -100 to 100: relay {balance}, stranger {}",
            flooder.score.balance
        ))
        .fact("messages", MESSAGES)
        .fact("flooder_proven", proven)
        .fact("relay_role", role)
        .fact("relay_balance", balance))
}

/// A role's name, with what it means. Spec ACC-15.
fn explained(role: &str) -> String {
    let meaning = match role {
        "client" => "only uses the network",
        "observer" => "records who is online",
        "relay" => "passes messages on",
        "guardian" => "helps newcomers to join",
        "validator" => "checks that relays do their work",
        _ => return role.into(),
    };
    format!("{role}, which {meaning}")
}

async fn write_many(from: &Child, to: &Child) -> anyhow::Result<()> {
    let mut node = from.open().await?;
    for _ in 0..MESSAGES {
        node.call(request::Submit::new(to.address.into(), Hex(vec![0; BYTES])))
            .await?;
    }
    Ok(())
}
