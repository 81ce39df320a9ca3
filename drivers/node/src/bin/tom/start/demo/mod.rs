//! `tom demo`: what the protocol promises, shown with separate processes on this machine.
//!
//! Each step builds its own little network of `tom` processes that talk UDP over loopback, does
//! something, and checks from outside what became of it. `--break STEP` takes away what the step
//! needs: a demo that could not fail would show nothing.
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | the order of the steps |
//! | `child.rs` | one process: started, spoken to, stopped, ended by its id |
//! | `ears.rs` | what a child's application and its events tell |
//! | `memory.rs` | the search for plaintext in another process |
//! | `cable.rs` | a wire that can be cut |
//! | `holders.rs` | a network whose nodes hold mail for one that is away |
//! | `report.rs` | what is printed |
//! | `relayed.rs`, `hops.rs`, `failover.rs`, `direct.rs`, `tamper.rs` | the steps about relays |
//! | `offline.rs`, `purged.rs` | the steps about mail that waits |
//! | `group.rs`, `fairness.rs` | the other steps |

pub(crate) mod cable;
mod child;
mod direct;
mod ears;
mod failover;
mod fairness;
mod group;
mod holders;
mod hops;
mod memory;
mod offline;
mod purged;
mod relayed;
mod report;
mod tamper;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use clap::{Args, ValueEnum};
use tokio::time::Instant;

use crate::shared::{COULD_NOT, Common, DONE};
use report::{Interrupted, Report, Shown};

/// The time limit for the whole demo.
const WATCHDOG: Duration = Duration::from_secs(600);
/// The time limit for an operation that normally takes milliseconds. A busy machine must not reach it.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);
/// The time limit for what a sabotage has made impossible.
const IN_VAIN: Duration = Duration::from_secs(4);
/// The pause between two looks at what a step waits for.
const LOOK_AGAIN: Duration = Duration::from_millis(10);

#[derive(Debug, Args)]
pub(crate) struct DemoArgs {
    /// Sabotage this step, to see it fail with exit code 1
    #[arg(long = "break", value_name = "STEP", value_enum)]
    broken: Option<Step>,
}

/// The steps, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[value(rename_all = "snake_case")]
pub(crate) enum Step {
    #[value(alias = "relay")]
    Relayed,
    Acked,
    Read,
    Replied,
    Hops,
    Failover,
    Direct,
    TamperRefused,
    Offline,
    Purged,
    Group,
    Fairness,
}

impl Step {
    /// Its name in the report.
    pub(crate) fn name(self) -> String {
        let value = self.to_possible_value().unwrap_or_default();
        value.get_name().into()
    }
}

/// Where the demo runs, and what it is to break.
#[derive(Debug)]
pub(crate) struct Stage {
    /// Its own directory, removed at the end.
    pub(crate) root: PathBuf,
    /// This program.
    pub(crate) exe: PathBuf,
    broken: Option<Step>,
}

impl Stage {
    fn new(broken: Option<Step>) -> anyhow::Result<Self> {
        let exe = std::env::current_exe().context("cannot find this program's own file")?;
        let name = format!("tom-demo-{}-{:08x}", std::process::id(), random()? as u32);
        let root = std::env::temp_dir().join(name);
        tom::private_dir(&root).with_context(|| format!("cannot make {}", root.display()))?;
        Ok(Self { root, exe, broken })
    }

    /// Whether `step` is to be sabotaged.
    pub(crate) fn breaks(&self, step: Step) -> bool {
        self.broken == Some(step)
    }

    /// How long to wait for what the sabotage of `step` would prevent.
    pub(crate) fn patience(&self, step: Step) -> Duration {
        if self.breaks(step) { IN_VAIN } else { PATIENCE }
    }
}

impl Drop for Stage {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.root);
    }
}

/// A random number.
pub(crate) fn random() -> anyhow::Result<u64> {
    Ok(u64::from_le_bytes(tom_host::random()?))
}

/// Puts the items into a random order.
pub(crate) fn shuffle<T>(items: &mut [T]) -> anyhow::Result<()> {
    for at in (1..items.len()).rev() {
        let with = random()? % (at as u64 + 1);
        items.swap(at, usize::try_from(with).unwrap_or(0));
    }
    Ok(())
}

pub(crate) async fn run(common: &Common, args: DemoArgs) -> anyhow::Result<u8> {
    let stage = Stage::new(args.broken)?;
    let mut report = Report::new(common.json);
    report.begin(args.broken);
    let begin = Instant::now();
    let result = tokio::select! {
        // Ctrl-C also ends the nodes, which a step would take for a failure.
        biased;
        _ = tokio::signal::ctrl_c() => Err(Interrupted.into()),
        result = play(&stage, &mut report) => result,
        () = tokio::time::sleep(WATCHDOG) => {
            Err(anyhow!("the demo took longer than {} s", WATCHDOG.as_secs()))
        }
    };
    report.end(begin.elapsed(), result.err());
    Ok(if report.all_ok() { DONE } else { COULD_NOT })
}

/// Plays the steps; the first that fails ends it. Children end when their world is dropped.
async fn play(stage: &Stage, report: &mut Report) -> anyhow::Result<()> {
    {
        let mut world = relayed::World::build(stage).await?;
        report.show(Step::Relayed, world.relayed(stage).await?);
        report.show(Step::Acked, world.acked(stage).await?);
        report.show(Step::Read, world.read(stage).await?);
        report.show(Step::Replied, world.replied(stage).await?);
    }
    report.show(Step::Hops, hops::play(stage).await?);
    report.show(Step::Failover, failover::play(stage).await?);
    report.show(Step::Direct, direct::play(stage).await?);
    report.show(Step::TamperRefused, tamper::play(stage).await?);
    play_mail(stage, report).await?;
    report.show(Step::Group, group::play(stage).await?);
    report.show(Step::Fairness, fairness::play(stage).await?);
    Ok(())
}

/// Plays `offline` and `purged` side by side, since both mostly wait. They are reported in their order.
async fn play_mail(stage: &Stage, report: &mut Report) -> anyhow::Result<()> {
    let offline = async {
        report.show(Step::Offline, offline::play(stage).await?);
        anyhow::Ok(())
    };
    // A failure of the later step must not cut the earlier one short.
    let purged = async { anyhow::Ok(purged::play(stage).await) };
    let ((), purged) = tokio::try_join!(offline, purged)?;
    report.show(Step::Purged, purged?);
    Ok(())
}

/// Checks a promise of a step.
pub(crate) fn must(holds: bool, what: impl FnOnce() -> String) -> anyhow::Result<()> {
    if holds { Ok(()) } else { Err(anyhow!(what())) }
}

/// Polls until `look` finds something or the time limit passes.
pub(crate) async fn until<T>(
    what: &str,
    look: impl AsyncFn() -> anyhow::Result<Option<T>>,
) -> anyhow::Result<T> {
    within(PATIENCE, what, look).await
}

/// Like [`until`], with another time limit.
pub(crate) async fn within<T>(
    limit: Duration,
    what: &str,
    look: impl AsyncFn() -> anyhow::Result<Option<T>>,
) -> anyhow::Result<T> {
    let end = Instant::now() + limit;
    loop {
        if let Some(found) = look().await? {
            return Ok(found);
        }
        if Instant::now() > end {
            bail!("{what} did not happen within {} s", limit.as_secs());
        }
        tokio::time::sleep(LOOK_AGAIN).await;
    }
}

/// A step's result without details.
pub(crate) fn shown(took: Duration, ids: Vec<String>) -> Shown {
    Shown {
        took,
        ids,
        lines: Vec::new(),
        facts: serde_json::Map::new(),
    }
}
