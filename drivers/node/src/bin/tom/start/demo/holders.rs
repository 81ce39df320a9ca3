//! The open network of the steps `offline` and `purged`: a sender, a recipient who is away, and nodes that hold mail.

use std::time::Duration;

use tokio::time::{Instant, sleep};
use tom::Address;
use tom::api::request;

use super::child::Child;
use super::{LOOK_AGAIN, PATIENCE, Stage, must, until, within};

/// So few that each of them gets a copy.
pub(crate) const HOLDERS: usize = 3;

/// The nodes that stay online while A and B come and go.
pub(crate) struct Holders {
    /// Keeps the folders of two steps apart.
    step: &'static str,
    pub(crate) nodes: Vec<Child>,
}

impl Holders {
    pub(crate) async fn start(stage: &Stage, step: &'static str) -> anyhow::Result<Self> {
        let nodes = Vec::new();
        let mut holders = Self { step, nodes };
        for n in 1..=HOLDERS {
            let holder = holders.join(stage, &format!("holder-{n}")).await?;
            holders.nodes.push(holder);
        }
        holders.visit(stage).await?;
        Ok(holders)
    }

    /// Has a stranger dial each of them, since mail spreads only to nodes that one has reached. Spec OVL-12, RNG-4.
    ///
    /// The visitor stays out of the open network. Otherwise they might dial it first, and it would be no stranger.
    async fn visit(&self, stage: &Stage) -> anyhow::Result<()> {
        let peers = self.nodes.iter().flat_map(|node| ["--peer", &node.peer]);
        let args: Vec<&str> = peers.chain(["--advertise", "none"]).collect();
        let visitor = Child::start(stage, &format!("{}-visitor", self.step), &args).await?;
        for holder in &self.nodes {
            let what = format!("{} joining the network", holder.name);
            until(&what, || async {
                Ok(holder.status().await?.network.position)
            })
            .await?;
        }
        visitor.leave().await
    }

    /// Starts a node in their network. One that has run before finds its files again.
    pub(crate) async fn join(&self, stage: &Stage, name: &str) -> anyhow::Result<Child> {
        let seeds = self.nodes.iter().flat_map(|node| ["--seed", &node.peer]);
        let args: Vec<&str> = seeds.collect();
        Child::start_open(stage, &format!("{}-{name}", self.step), &args).await
    }

    /// Starts A and B, lets them meet, and sends B away. Returns A, and the address of B.
    ///
    /// Mail for an absent stranger would first wait for a post-quantum key that cannot come.
    pub(crate) async fn part(&self, stage: &Stage) -> anyhow::Result<(Child, Address)> {
        let a = self.join(stage, "a").await?;
        let b = self.join(stage, "b").await?;
        let address = b.address;
        let greeting = a.send(address, "hello", PATIENCE).await?;
        must(greeting.delivered, || {
            format!("no proof came; A's greeting is {}", greeting.state)
        })?;
        until("A and B agreeing on a key", || async {
            let encryption = a.call(request::Encryption::new(address.into())).await?;
            Ok(encryption.pinned.then_some(()))
        })
        .await?;
        // A holder tells only how many messages it has, so a slow greeting must not be among them.
        self.emptied(PATIENCE).await?;
        b.leave().await?;
        Ok((a, address))
    }

    /// Asks each of them, and returns how many hold a message for somebody else.
    pub(crate) async fn holding(&self) -> anyhow::Result<usize> {
        let mut holding = 0;
        for holder in &self.nodes {
            if holder.status().await?.network.kept > 0 {
                holding += 1;
            }
        }
        Ok(holding)
    }

    /// Waits until each holds a message. Returns false if the time limit passes first.
    pub(crate) async fn filled(&self, limit: Duration) -> anyhow::Result<bool> {
        let end = Instant::now() + limit;
        while self.holding().await? < HOLDERS {
            if Instant::now() > end {
                return Ok(false);
            }
            sleep(LOOK_AGAIN).await;
        }
        Ok(true)
    }

    /// Waits until none holds a message.
    pub(crate) async fn emptied(&self, limit: Duration) -> anyhow::Result<()> {
        within(limit, "the deletion of every copy", || async {
            Ok((self.holding().await? == 0).then_some(()))
        })
        .await
    }
}
