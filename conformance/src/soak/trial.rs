//! One run of a scenario. It drives a village, and has each step checked as time passes.

use anyhow::{Context, Result, ensure};
use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};
use serde_json::{Value, json};
use tom_core::config::Profile;

use super::Violation;
use super::ledger::{Due, Ledger, Party};
use super::scenarios::Scenario;
use super::sender::Sender;
use super::step::{Player, Step};
use super::timeline::{self, Entry};
use super::village::{DELAY, Village};
use super::wire::Frame;
use crate::craft::*;

pub(super) const SECOND: u64 = 1_000;
pub(super) const MINUTE: u64 = 60 * SECOND;
pub(super) const HOUR: u64 = 60 * MINUTE;
pub(super) const DAY: u64 = 24 * HOUR;

/// The node that is tested.
pub(super) const PORT: usize = 0;

/// Any node may send so many frames for each message of the trial. Without loss, each end needs 1.5.
const FRAMES_PER_MESSAGE: usize = 2;
/// Beyond that, it may send this multiple of the frames that it sends when the reference plays the port.
const TRAFFIC_FACTOR: usize = 2;
/// It may also send so many frames more.
const TRAFFIC_ALLOWANCE: usize = 100;
/// A trial with more steps has a node that never rests.
const MAX_STEPS: usize = 200_000;

/// A node's totals.
#[derive(Default)]
struct Tally {
    /// The steps that have been checked.
    steps: usize,
    /// Frames that it sent. Each entry of an ACK or TAKEN counts as one.
    frames: usize,
}

pub(super) struct Trial {
    pub(super) village: Village,
    rng: ChaCha8Rng,
    ledger: Ledger,
    sender: Sender,
    tallies: Vec<Tally>,
}

impl Trial {
    pub(super) fn new(scenario: &Scenario, seed: u64) -> Self {
        let name = format!("{seed:x} {}", scenario.name);
        Self {
            village: Village::new(&name),
            rng: seeded(&name, 0),
            ledger: Ledger::default(),
            sender: Sender::default(),
            tallies: Vec::new(),
        }
    }

    /// Plays a scenario to its end, with `player` as the port.
    pub(super) fn play(&mut self, scenario: &Scenario, player: Player) -> Result<()> {
        self.seat("port", player, &scenario.config())?;
        (scenario.script)(self)?;
        self.recover()
    }

    /// Adds a volatile core of the reference, and returns its number.
    pub(super) fn add(&mut self, name: &str, profile: Profile) -> Result<usize> {
        self.sender
            .allow_window(if profile == Profile::Full { 1_024 } else { 128 });
        self.seat(name, Player::core(profile), &Value::Null)
    }

    /// The same for a durable full node.
    pub(super) fn add_durable(&mut self, name: &str) -> Result<usize> {
        self.sender.allow_window(1_024);
        self.seat(
            name,
            Player::core(Profile::Full),
            &json!({ "durable": true }),
        )
    }

    fn seat(&mut self, name: &str, player: Player, config: &Value) -> Result<usize> {
        let at = self.tallies.len();
        self.village.seat(player, config)?;
        self.tallies.push(Tally::default());
        self.ledger.add(Party {
            name: name.to_owned(),
            pk: self.village.pk(at).to_owned(),
            is_durable: config["durable"] == true,
        });
        Ok(at)
    }

    pub(super) const fn messages(&self) -> usize {
        self.ledger.len()
    }

    /// Sends a short message, of any class but control.
    pub(super) fn send(&mut self, from: usize, to: usize, due: Due) -> Result<()> {
        let len = self.rng.below(48) as usize;
        self.send_bytes(from, to, len, due)
    }

    pub(super) fn send_bytes(
        &mut self,
        from: usize,
        to: usize,
        len: usize,
        due: Due,
    ) -> Result<()> {
        let send = input::send(self.village.pk(to), &self.rng.bytes(len), None);
        let class = 1 + self.rng.below(3);
        self.submit(from, with(send, json!({ "class": class })), due)
    }

    /// Sends a message that cannot arrive within its lifetime.
    pub(super) fn send_in_vain(
        &mut self,
        from: usize,
        to: usize,
        lifetime: Option<u64>,
    ) -> Result<()> {
        let send = input::send(self.village.pk(to), b"in vain", lifetime);
        self.submit(from, send, Due::Never)
    }

    fn submit(&mut self, from: usize, send: Value, due: Due) -> Result<()> {
        self.village.input(from, send)?;
        self.check_steps(due)
    }

    /// Each of two nodes sends the other `count` messages, one every `gap` milliseconds.
    pub(super) fn exchange(
        &mut self,
        ends: [usize; 2],
        count: usize,
        gap: u64,
        due: Due,
    ) -> Result<()> {
        let [one, other] = ends;
        for _ in 0..count {
            self.send(one, other, due)?;
            self.wait(gap / 2)?;
            self.send(other, one, due)?;
            self.wait(gap - gap / 2)?;
        }
        Ok(())
    }

    /// From here on this percentage of the datagrams is lost, and the others overtake each other.
    pub(super) fn storm(&mut self, loss_percent: u32) {
        let mut rng = ChaCha8Rng::seed_from_u64(self.rng.next_u64());
        self.village.weather(move |_, _, _| {
            let is_straggler = rng.below(50) == 0;
            let jitter = rng.below(if is_straggler { 3_000 } else { 60 });
            (rng.below(100) >= loss_percent).then_some(DELAY + u64::from(jitter))
        });
    }

    /// Lets time pass.
    pub(super) fn wait(&mut self, ms: u64) -> Result<()> {
        let end = self.village.now + ms;
        let mut slice = SECOND / 4;
        while self.village.now < end {
            self.advance(slice.min(end - self.village.now))?;
            slice = longer(slice);
        }
        Ok(())
    }

    /// Ends all loss, and waits until every message is settled.
    pub(super) fn recover(&mut self) -> Result<()> {
        self.village.lose_nothing();
        self.village.once();
        self.check_steps(Due::AfterRecovery)?;
        self.ledger.recovered(self.village.now);
        let mut slice = SECOND / 4;
        while !self.ledger.is_settled() {
            self.advance(slice)?;
            slice = longer(slice);
        }
        Ok(())
    }

    /// An application marks its latest message as read, and the sender has to learn of that.
    pub(super) fn read(&mut self, at: usize) -> Result<()> {
        let mut events = self.village.steps(at).iter().flat_map(|it| &it.events);
        let latest = events.rfind(|it| it["is"] == "deliver");
        let latest = latest.context("no message to read")?;
        let read = json!({ "is": "read", "from": latest["from"], "message": latest["message"] });
        self.village.input(at, read)?;
        self.wait(10 * SECOND)?;
        Ok(self.ledger.check_read_receipts()?)
    }

    fn advance(&mut self, ms: u64) -> Result<()> {
        let ran = self.village.run(ms);
        // What went wrong first says more than how the run ended.
        self.check_steps(Due::AfterRecovery)?;
        ran?;
        Ok(self.ledger.check_deadlines(self.village.now)?)
    }

    /// Checks the steps since the last call, in the order of their times.
    fn check_steps(&mut self, due: Due) -> Result<()> {
        let mut steps: Vec<(usize, &Step)> = Vec::new();
        for (at, tally) in self.tallies.iter().enumerate() {
            steps.extend(
                self.village.steps(at)[tally.steps..]
                    .iter()
                    .map(|step| (at, step)),
            );
        }
        steps.sort_by_key(|(_, step)| step.now);
        for (at, step) in steps {
            let tally = &mut self.tallies[at];
            tally.steps += 1;
            tally.frames += step.sent.iter().map(Frame::weight).sum::<usize>();
            self.ledger.enter(at, step, due)?;
            if at == PORT {
                self.sender.watch(step)?;
            }
        }
        let total: usize = self.tallies.iter().map(|tally| tally.steps).sum();
        ensure!(
            total <= MAX_STEPS,
            "the nodes have not come to rest after {MAX_STEPS} steps"
        );
        Ok(())
    }

    /// Whether no node sent so much that it needs a comparison.
    pub(super) fn is_frugal(&self) -> bool {
        self.tallies
            .iter()
            .all(|tally| tally.frames <= self.frugal_limit())
    }

    const fn frugal_limit(&self) -> usize {
        FRAMES_PER_MESSAGE * self.messages() + TRAFFIC_ALLOWANCE
    }

    /// Finds a node that sent much more than in the baseline. The port may have made another do so.
    pub(super) fn compare_traffic(&self, baseline: &Self) -> Result<(), Violation> {
        for (at, (tally, usual)) in self.tallies.iter().zip(&baseline.tallies).enumerate() {
            let limit = self
                .frugal_limit()
                .max(TRAFFIC_FACTOR * usual.frames + TRAFFIC_ALLOWANCE);
            if tally.frames > limit {
                return Err(Violation {
                    subject: format!("the traffic of {}", self.ledger.name(at)),
                    expected: format!(
                        "at most {limit} frames; with the reference as the port, {}",
                        usual.frames
                    ),
                    got: format!("{} frames", tally.frames),
                    rule: "DLV-9",
                    reference: None,
                });
            }
        }
        Ok(())
    }

    /// The checked steps that name an id or `ref`, and the port's last ones, as text.
    pub(super) fn timeline(&self, reference: Option<&str>) -> String {
        let mut text = String::new();
        if let Some(reference) = reference {
            let mut all: Vec<Entry<'_>> = (0..self.tallies.len())
                .flat_map(|at| self.entries(at))
                .collect();
            all.sort_by_key(|entry| entry.step.now);
            text += &timeline::history(&all, reference);
        }
        if !self.tallies.is_empty() {
            text += &timeline::last_steps(&self.entries(PORT));
        }
        text
    }

    fn entries(&self, at: usize) -> Vec<Entry<'_>> {
        let checked = &self.village.steps(at)[..self.tallies[at].steps];
        let entry = |step| Entry {
            node: self.ledger.name(at).to_owned(),
            step,
        };
        checked.iter().map(entry).collect()
    }
}

/// The time until the next check. It grows, so that quiet days cost little.
fn longer(slice: u64) -> u64 {
    (slice + slice / 4).min(HOUR)
}
