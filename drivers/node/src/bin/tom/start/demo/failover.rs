//! Step `failover`: in mid-conversation the relay that carries it dies, freezes, then lies.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::anyhow;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior};
use tom::Address;
use tom::api::request;

use super::child::{Child, Sent, send_over};
use super::report::{Shown, ms_text};
use super::{PATIENCE, Stage, Step, must, shown, until, within};
use crate::shared::control::Connection;

/// The interval between messages.
const PACE: Duration = Duration::from_millis(40);
/// The first delivery after each loss should come within this. A miss is reported, but may be the machine's.
const GOAL: Duration = Duration::from_secs(3);
/// The conversation pauses while so many messages lack their proof, since each holds a connection.
const MAX_UNPROVEN: usize = 100;
/// The time for the conversation to settle after a loss, and for late copies to come.
const SETTLE: Duration = Duration::from_millis(300);
/// Three are lost, and one is left.
const RELAYS: usize = 4;

/// A message whose wait for the proof is over.
#[derive(Clone, Debug)]
struct Line {
    begun: Instant,
    ended: Instant,
    sent: Sent,
}

type Lines = watch::Sender<BTreeMap<u32, Line>>;

pub(crate) async fn play(stage: &Stage) -> anyhow::Result<Shown> {
    let (a, b, mut relays) = start(stage).await?;
    let hears = b.ears().await?;

    let talk = Talk::begin(&a, b.address);
    talk.delivered_since(Instant::now(), PATIENCE).await?;

    let mut gaps = Vec::new();
    let mut stopped = None;
    for loss in ["killed", "stopped", "swallowing"] {
        tokio::time::sleep(SETTLE).await;
        let at = carrier(&a, &talk.lines, &relays).await?;
        let begin = Instant::now();
        match loss {
            "killed" => {
                relays.remove(at).kill().await?;
                if stage.breaks(Step::Failover) {
                    // Dropping a child kills it.
                    relays.clear();
                }
            }
            "stopped" => {
                let child = relays.remove(at);
                child.stop()?;
                stopped = Some(child);
            }
            _ => relays[at].misbehave("swallow").await?,
        }
        let patience = stage.patience(Step::Failover);
        let gap = talk.delivered_since(begin, patience).await.map_err(|_| {
            anyhow!(
                "nothing was delivered within {} s when a relay {}",
                patience.as_secs(),
                in_words(loss)
            )
        })?;
        gaps.push((loss, gap));
    }
    // The suspended relay resumes and forwards what it held.
    if let Some(child) = &stopped {
        child.go_on()?;
    }
    let ended = talk.end().await?;
    let ids = check(&ended, &b, &hears).await?;
    Ok(report(&gaps, ids, ended.len()))
}

/// Starts A, B and four relays between them.
async fn start(stage: &Stage) -> anyhow::Result<(Child, Child, Vec<Child>)> {
    let mut relays = Vec::new();
    for n in 0..RELAYS {
        let args = ["--advertise", "none", "--adversary"];
        relays.push(Child::start(stage, &format!("fail-{n}"), &args).await?);
    }
    let mut args = vec!["--advertise", "none"];
    args.extend(relays.iter().flat_map(|relay| ["--peer", &relay.peer]));
    let a = Child::start(stage, "fail-a", &args).await?;
    let b = Child::start(stage, "fail-b", &args).await?;
    a.linked(RELAYS).await?;
    b.linked(RELAYS).await?;
    Ok((a, b, relays))
}

fn report(gaps: &[(&str, Duration)], ids: Vec<String>, count: usize) -> Shown {
    let worst = gaps.iter().map(|(_, gap)| *gap).max().unwrap_or_default();
    let facts: serde_json::Map<String, Value> = gaps
        .iter()
        .map(|(loss, gap)| ((*loss).to_owned(), json!(gap.as_millis())))
        .collect();
    let mut shown = shown(worst, ids).line(format!(
        "while A keeps writing to B, {} of their {RELAYS} relays fail, one after another",
        gaps.len()
    ));
    for (loss, gap) in gaps {
        shown = shown.line(format!(
            "one {}: messages are delivered again after {}",
            in_words(loss),
            ms_text(*gap)
        ));
    }
    let shown = shown
        .line(format!("all {count} messages arrived, and none twice"))
        .fact("first_delivery_ms", facts)
        .fact("messages", count);
    if worst <= GOAL {
        return shown;
    }
    shown.line(format!(
        "slower than the goal of {} s; is this machine busy?",
        GOAL.as_secs()
    ))
}

/// What a relay does in the loss with this key.
fn in_words(loss: &str) -> &'static str {
    match loss {
        "killed" => "is killed",
        "stopped" => "freezes",
        _ => "secretly drops messages",
    }
}

/// Nothing was lost, and nothing came twice.
async fn check(
    ended: &BTreeMap<u32, Line>,
    b: &Child,
    hears: &super::ears::Ears,
) -> anyhow::Result<Vec<String>> {
    let mut ids = Vec::new();
    for (number, Line { sent, .. }) in ended {
        must(sent.delivered, || {
            format!("message {number} is {} and not proven", sent.state)
        })?;
        ids.push(sent.id.clone());
    }
    until("all messages at B's application", || async {
        Ok((hears.all().len() >= ended.len()).then_some(()))
    })
    .await?;
    // Copies that are late would come now.
    tokio::time::sleep(SETTLE).await;
    let mut seen: BTreeMap<_, u32> = BTreeMap::new();
    for heard in hears.all() {
        *seen.entry(heard.text).or_default() += 1;
    }
    let twice = seen.values().filter(|count| **count != 1).count();
    must(twice == 0, || {
        format!("{twice} messages came more than once")
    })?;
    must(seen.len() == ended.len(), || {
        format!(
            "{} messages were sent and {} arrived at {}",
            ended.len(),
            seen.len(),
            b.name
        )
    })?;
    Ok(ids)
}

/// The relay that carried the message delivered last.
async fn carrier(a: &Child, lines: &Lines, relays: &[Child]) -> anyhow::Result<usize> {
    let what = "finding the relay that carries the conversation";
    until(what, || async {
        let last = lines.borrow().values().max_by_key(|it| it.ended).cloned();
        let Some(last) = last else { return Ok(None) };
        let id = crate::shared::output::say::parse(&last.sent.id)?;
        let path = a.call(request::Path::new(id)).await?;
        let Some(attempt) = path.and_then(|mut path| path.attempts.pop()) else {
            return Ok(None);
        };
        let has_carried = |relay: &Child| relay.address.handle().to_string() == attempt.neighbour;
        Ok(relays.iter().position(has_carried))
    })
    .await
}

/// A conversation that runs in the background.
struct Talk {
    lines: Lines,
    task: tokio::task::JoinHandle<anyhow::Result<()>>,
    stop: Option<tokio::sync::oneshot::Sender<()>>,
}

impl Drop for Talk {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Talk {
    fn begin(a: &Child, to: Address) -> Self {
        let lines = Lines::default();
        let (stop, mut stopped) = tokio::sync::oneshot::channel();
        let dir = a.dir.clone();
        let into = lines.clone();
        let task = tokio::spawn(async move {
            let mut open = JoinSet::new();
            let mut pace = tokio::time::interval(PACE);
            pace.set_missed_tick_behavior(MissedTickBehavior::Delay);
            for number in 0_u32.. {
                tokio::select! {
                    _ = pace.tick() => {}
                    _ = &mut stopped => break,
                }
                if open.len() >= MAX_UNPROVEN
                    && let Some(ended) = open.join_next().await
                {
                    ended.map_err(|error| anyhow!("a sender failed: {error}"))??;
                }
                let begun = Instant::now();
                let dir = dir.clone();
                let into = into.clone();
                open.spawn(async move {
                    let mut connection = Connection::open(&dir)
                        .await?
                        .ok_or_else(|| anyhow!("A is gone"))?;
                    let text = format!("line {number}");
                    let sent = send_over(&mut connection, to, &text, PATIENCE).await?;
                    let ended = Instant::now();
                    into.send_modify(|lines| _ = lines.insert(number, Line { begun, ended, sent }));
                    anyhow::Ok(())
                });
            }
            while let Some(ended) = open.join_next().await {
                ended.map_err(|error| anyhow!("a sender failed: {error}"))??;
            }
            Ok(())
        });
        Self {
            lines,
            task,
            stop: Some(stop),
        }
    }

    /// Waits for the first message begun after `since` to be proven; says how long after.
    async fn delivered_since(&self, since: Instant, limit: Duration) -> anyhow::Result<Duration> {
        within(limit, "a delivery", || async {
            let lines = self.lines.borrow();
            let ends = lines
                .values()
                .filter(|line| line.begun >= since && line.sent.delivered)
                .map(|line| line.ended);
            Ok(ends.min().map(|at| at - since))
        })
        .await
    }

    /// Stops sending and waits until every message is settled.
    async fn end(mut self) -> anyhow::Result<BTreeMap<u32, Line>> {
        if let Some(stop) = self.stop.take() {
            let _ = stop.send(());
        }
        tokio::time::timeout(2 * PATIENCE, &mut self.task)
            .await
            .map_err(|_| anyhow!("the conversation does not end"))?
            .map_err(|error| anyhow!("the conversation failed: {error}"))??;
        Ok(self.lines.borrow().clone())
    }
}
