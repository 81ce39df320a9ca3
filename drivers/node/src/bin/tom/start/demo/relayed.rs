//! Steps `relayed`, `acked`, `read`, `replied`: a message crosses a relay and is answered.

use anyhow::Context;
use serde_json::json;
use tokio::time::Instant;
use tom::api::request;

use super::child::Child;
use super::ears::Ears;
use super::report::{Shown, ms_text};
use super::{PATIENCE, Stage, Step, memory, must, random, shown, shuffle};
use crate::shared::output::say;

/// A's neighbours, of which C is one.
const RELAYS: usize = 4;

/// A with four neighbours, one of which reaches B.
pub(crate) struct World {
    a: Child,
    b: Child,
    /// A's neighbours; C is one of them.
    relays: Vec<Child>,
    c: usize,
    b_hears: Option<Ears>,
    a_hears: Ears,
    /// The message of `acked`, which `read` is about.
    second: String,
}

impl World {
    pub(crate) async fn build(stage: &Stage) -> anyhow::Result<Self> {
        let c = usize::try_from(random()? % RELAYS as u64).unwrap_or(0);
        let mut relays = Vec::new();
        for n in 0..RELAYS {
            relays
                .push(Child::start(stage, &format!("relay-{n}"), &["--advertise", "none"]).await?);
        }
        // With a store, B would prove a message before its application has it.
        let mut b_args = vec!["--advertise", "none", "--no-store"];
        if !stage.breaks(Step::Relayed) {
            b_args.extend(["--peer", &relays[c].peer]);
        }
        let b = Child::start(stage, "b", &b_args).await?;
        let mut peers: Vec<String> = relays.iter().map(|relay| relay.peer.clone()).collect();
        shuffle(&mut peers)?;
        let mut a_args = vec!["--advertise", "none"];
        for peer in &peers {
            a_args.extend(["--peer", peer]);
        }
        let a = Child::start(stage, "a", &a_args).await?;
        a.linked(RELAYS).await?;
        if !stage.breaks(Step::Relayed) {
            b.linked(1).await?;
        }
        let b_hears = Some(b.ears().await?);
        let a_hears = a.ears().await?;
        Ok(Self {
            a,
            b,
            relays,
            c,
            b_hears,
            a_hears,
            second: String::new(),
        })
    }

    fn b_hears(&self) -> anyhow::Result<&Ears> {
        self.b_hears.as_ref().context("nobody listens at B")
    }

    /// A to B over a relay A was not told about, which learns nothing of what it carries.
    pub(crate) async fn relayed(&mut self, stage: &Stage) -> anyhow::Result<Shown> {
        let canary = format!("canary-{:016x}{:016x}", random()?, random()?);
        let begin = Instant::now();
        let patience = stage.patience(Step::Relayed);
        let sent = self.a.send(self.b.address, &canary, patience).await?;
        must(sent.delivered, || {
            format!("no proof came; the message is {}", sent.state)
        })?;
        let (at, heard) = self.b_hears()?.hear(&canary).await?;
        let c = &self.relays[self.c];
        must(heard.from == self.a.address.to_string(), || {
            "B saw another sender than A".into()
        })?;
        must(sent.id == heard.id, || {
            "A and B name the message differently".into()
        })?;
        must(heard.neighbour == c.address.to_string(), || {
            format!("the message came over {} and not over C", heard.neighbour)
        })?;

        let shown = shown(at - begin, vec![sent.id]);
        self.search_relay(&canary, shown).await
    }

    /// Checks that the plaintext is neither in C's memory nor in its files.
    async fn search_relay(&self, canary: &str, shown: Shown) -> anyhow::Result<Shown> {
        let c = &self.relays[self.c];
        let plain = vec![
            canary.as_bytes().to_vec(),
            say::hex(canary.as_bytes()).into_bytes(),
        ];
        // C's own key is in its memory for certain: a search that misses it would prove nothing.
        let own = vec![c.address.as_bytes().to_vec()];
        c.stop()?;
        let searched = memory::search_memory(c.pid(), &plain)
            .and_then(|plain| Ok((plain, memory::search_memory(c.pid(), &own)?)));
        c.go_on()?;
        let (in_memory, control) = searched?;
        let in_files = memory::search_files(&c.dir, &plain)?;
        let log = std::fs::metadata(c.dir.join("log")).map_or(0, |about| about.len());
        must(in_memory.found == 0 && in_files.found == 0, || {
            format!(
                "the text was found in C: {} times in memory, {} in files",
                in_memory.found, in_files.found
            )
        })?;
        must(!memory::MEMORY || control.found > 0, || {
            "the search of memory does not work".into()
        })?;
        must(log > 0, || {
            "C has written no log, though it was told to".into()
        })?;
        let forwarded = c.counters().await?.forwarded;
        must(forwarded > 0, || "C says that it handed nothing on".into())?;

        let memory_text = if memory::MEMORY {
            format!(" or {} MB of memory", in_memory.bytes / 1_000_000)
        } else {
            "; its memory cannot be searched on this system".into()
        };
        Ok(shown
            .line(format!(
                "A's message reaches B through C, one of {RELAYS} relays; nobody told A which"
            ))
            .line(format!(
                "a search of C finds the text nowhere in its {} files{memory_text}",
                in_files.places
            ))
            .fact("via", c.address.to_string())
            .fact("neighbours", self.relays.len())
            .fact(
                "searched",
                json!({
                    "memory": memory::MEMORY,
                    "memory_bytes": in_memory.bytes,
                    "regions": in_memory.places,
                    "files": in_files.places,
                    "file_bytes": in_files.bytes,
                    "log_bytes": log,
                    "own_key_found": control.found,
                    "canary_found": in_memory.found + in_files.found,
                }),
            ))
    }

    /// The sender is told the truth: delivered when, and only when, B's application has it.
    pub(crate) async fn acked(&mut self, stage: &Stage) -> anyhow::Result<Shown> {
        if stage.breaks(Step::Acked) {
            // B's application no longer reads messages.
            self.b_hears = None;
        }
        let states = self.a.states().await?;
        let text = "is it there?";
        let patience = stage.patience(Step::Acked);
        let sent = self.a.send(self.b.address, text, patience).await?;
        let claimed = Instant::now();
        must(sent.delivered, || {
            format!("no proof came; the message is {}", sent.state)
        })?;
        let (taken, _) = self.b_hears()?.hear(text).await?;
        states.reach(&sent.id, "delivered", PATIENCE).await?;
        let went = states.of(&sent.id);
        // Of states reached together, only the furthest is reported. Two states are certain to appear.
        must(went.first().is_some_and(|first| first == "sent"), || {
            format!("states {went:?}")
        })?;
        must(went.last().is_some_and(|last| last == "delivered"), || {
            format!("states {went:?}")
        })?;
        must(taken <= claimed, || {
            "A claimed delivery before B's application had the message".into()
        })?;
        self.second = sent.id.clone();
        Ok(shown(sent.took, vec![sent.id])
            .line("A calls a message delivered only once B has it and has returned the proof")
            .line(format!("what A said along the way: {}", went.join(", ")))
            .line("a relay's word that it has passed a message on does not count as delivery")
            .fact("states", went))
    }

    /// B says that it has read the message.
    pub(crate) async fn read(&mut self, stage: &Stage) -> anyhow::Result<Shown> {
        let states = self.a.states().await?;
        let begin = Instant::now();
        if !stage.breaks(Step::Read) {
            let id = &self.second;
            self.b
                .call(request::Read::new(self.a.address.into(), say::parse(id)?))
                .await?;
        }
        let patience = stage.patience(Step::Read);
        let at = states.reach(&self.second, "read", patience).await?;
        Ok(shown(at - begin, vec![self.second.clone()])
            .line("B marks that message as read, and A learns of it"))
    }

    /// B answers, in the session that A's first message began.
    pub(crate) async fn replied(&mut self, stage: &Stage) -> anyhow::Result<Shown> {
        if stage.breaks(Step::Replied) {
            self.relays[self.c].stop()?;
        }
        let text = "yes, and back";
        let begin = Instant::now();
        let patience = stage.patience(Step::Replied);
        let sent = self.b.send(self.a.address, text, patience).await?;
        must(sent.delivered, || {
            format!("no proof came; the answer is {}", sent.state)
        })?;
        let (at, heard) = self.a_hears.hear(text).await?;
        must(heard.from == self.b.address.to_string(), || {
            "A saw another sender than B".into()
        })?;
        Ok(shown(at - begin, vec![sent.id]).line(format!(
            "B's answer reaches A, and B has A's proof after {}",
            ms_text(sent.took)
        )))
    }
}
