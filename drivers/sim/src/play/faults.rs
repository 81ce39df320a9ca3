//! The events that strike machines and the network, and the memory of them.

use std::collections::{BTreeMap, BTreeSet};

use super::runs::{Ending, Runs};
use super::{Done, Player, Task, machines};
use crate::check::Invariant;
use crate::play::scene::scene;
use crate::scenario::{Action, Deed, Origin, Overlaps, Settings};
use crate::sim::{Ailment, Fault, Restore, Sim};
use crate::time::{Span, Time};

/// The origin of all that the scenario has drawn. Its overlaps are resolved already.
pub(super) const SCHEDULE: Origin = 0;
pub(super) const SESSIONS: Origin = 1;
/// Each event that lasts has an origin from here on. That also names its partition, apart from those of the schedule.
const FIRST_EVENT: Origin = 1 << 31;

/// About so many writes and syncs take the real store through a commit with a decision.
const CHANGES_OF_A_COMMIT: u64 = 6;
/// The real store repeats a failed write at least so often.
const STORE_RETRY: Span = Span::from_secs(5);

/// Faults that may overlap.
#[derive(Clone, Copy, Default)]
pub(super) struct Spells {
    active: u32,
    ended: Time,
}

impl Spells {
    /// [`Time::NEVER`] while one lasts.
    pub(super) const fn over_since(self) -> Time {
        if self.active > 0 {
            Time::NEVER
        } else {
            self.ended
        }
    }

    const fn end(&mut self, now: Time) {
        self.active -= 1;
        self.ended = now;
    }
}

/// What has happened to one node.
#[derive(Clone, Copy, Default)]
pub(super) struct OfNode {
    pub(super) settings: Settings,
    /// When it last moved, or changed whom it admits or what it offers.
    pub(super) changed: Time,
    /// When a relay to which it had a link last left or moved.
    pub(super) relay_lost: Time,
    /// When its disk and its clock work again.
    pub(super) unsound_until: Time,
    /// When its store has reported the last loss that the judges know of.
    damaged_at: Option<Time>,
    pub(super) unpinned: Option<Time>,
}

#[derive(Default)]
pub(super) struct Faults {
    /// Dead paths between two nodes, which relays can get around.
    pub(super) cuts: Spells,
    pub(super) others: Spells,
    /// When a node last came, went or moved, or changed whom it admits.
    pub(super) changed: Time,
    /// Those of the others that are in everybody's way.
    pub(super) network: Spells,
    /// When any relay last came, left or moved.
    pub(super) ring_changed: Time,
    pub(super) overlaps: Overlaps,
    /// How many events that last have begun.
    begun: u32,
    paused_until: Time,
    nodes: BTreeMap<u32, OfNode>,
    pub(super) runs: Runs,
    adversaries: BTreeSet<u32>,
    /// When the last has become honest again.
    pub(super) adversary_until: Time,
    /// The kinds of fault so far, each with its node if it has one.
    struck: BTreeSet<(&'static str, Option<u32>)>,
}

impl Faults {
    pub(super) fn of(&self, node: u32) -> OfNode {
        self.nodes.get(&node).copied().unwrap_or_default()
    }

    pub(super) fn of_mut(&mut self, node: u32) -> &mut OfNode {
        self.nodes.entry(node).or_default()
    }

    pub(super) fn note_change(&mut self, now: Time, node: u32) {
        self.changed = now;
        self.of_mut(node).changed = now;
    }

    fn note_unsound(&mut self, now: Time, node: u32, lasts: Span) {
        let until = now.plus(lasts);
        let of_node = self.of_mut(node);
        of_node.unsound_until = of_node.unsound_until.max(until);
    }

    const fn spells_of(&mut self, end: Option<&Fault>) -> &mut Spells {
        if matches!(end, Some(Fault::Repair(..))) {
            &mut self.cuts
        } else {
            &mut self.others
        }
    }

    pub(super) fn has_struck(&self, kind: &str, nodes: &[u32]) -> bool {
        let concerns = |node: &Option<u32>| node.is_none_or(|node| nodes.contains(&node));
        let mut struck = self.struck.iter();
        struck.any(|(name, node)| *name == kind && concerns(node))
    }
}

impl Player {
    pub(super) fn note_fault(&mut self, kind: &'static str, node: Option<u32>) {
        self.faults.changed = self.now();
        node.into_iter()
            .for_each(|node| self.faults.note_change(self.sim.now(), node));
        self.note_cause(kind, node);
    }

    /// Call it before a node leaves or moves.
    fn note_departure(&mut self, node: u32) {
        if !self.is_hunt() || !self.sim.host(node).machine.is_relay() {
            return;
        }
        self.faults.ring_changed = self.now();
        for other in 0..self.sim.node_count() {
            if scene!(self).is_linked(other, node) {
                self.faults.of_mut(other).relay_lost = self.now();
            }
        }
    }

    /// Notes something that may explain a failure, although it excuses none.
    pub(super) fn note_cause(&mut self, kind: &'static str, node: Option<u32>) {
        self.faults.struck.insert((kind, node));
        self.sim.tap.count("fault", kind, 1);
    }

    pub(super) fn strike(&mut self, kind: &'static str, node: Option<u32>, fault: Fault) -> Done {
        self.sim.inject(fault)?;
        self.note_fault(kind, node);
        Ok(())
    }

    /// Begins a fault that [`Self::mend_after`] ends.
    fn begin(&mut self, kind: &'static str, node: Option<u32>, fault: Fault) -> Done {
        self.faults.begun += 1;
        self.inject_beside_others(FIRST_EVENT + self.faults.begun, fault)?;
        self.note_fault(kind, node);
        Ok(())
    }

    fn inject_beside_others(&mut self, origin: Origin, fault: Fault) -> Done {
        let deed = fault
            .to_deed()
            .and_then(|deed| self.faults.overlaps.resolve(origin, deed));
        match deed {
            None => {}
            Some(Deed::Cut { side, one_way, .. }) => self.sim.befall(Deed::Cut {
                cut: origin,
                side,
                one_way,
            }),
            Some(Deed::Mend { .. }) => self.sim.befall(Deed::Mend { cut: origin }),
            Some(weather @ Deed::Weather(_)) => self.sim.befall(weather),
            Some(_) => self.sim.inject(fault)?,
        }
        Ok(())
    }

    /// `end` is for the fault that was begun last.
    fn mend_after(&mut self, lasts: Span, end: Option<Fault>) {
        self.faults.spells_of(end.as_ref()).active += 1;
        self.faults.network.active += u32::from(is_in_the_way(&self.sim, end.as_ref()));
        self.later(lasts, 0, Task::Mend(FIRST_EVENT + self.faults.begun, end));
    }

    pub(super) fn mend(&mut self, origin: Origin, end: Option<Fault>) -> Done {
        let now = self.now();
        self.faults.spells_of(end.as_ref()).end(now);
        if is_in_the_way(&self.sim, end.as_ref()) {
            self.faults.network.end(now);
        }
        if let Some(end) = end {
            self.inject_beside_others(origin, end)?;
        }
        Ok(())
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "it passes the others on")]
    pub(super) fn act_on_machines(&mut self, action: Action) -> Done {
        match action {
            Action::Start {
                node,
                moves,
                forget,
            } => self.start_as(node, moves, forget),
            Action::Stop { node } => self.stop(node, true),
            Action::Crash { node } => self.stop(node, false),
            Action::Restart { node, moves } => {
                self.stop(node, true)?;
                self.start_as(node, moves, false)
            }
            Action::Upgrade { node } => {
                let settings = self.faults.of(node).settings;
                machines::upgrade(&mut self.sim, &self.run, node, settings);
                self.note_fault("upgrade", Some(node));
                self.act(Action::Restart { node, moves: false })
            }
            Action::StartWith { node, settings } => self.start_with(node, settings),
            Action::StayAway { node, lasts } => {
                self.note_cause("stay-away", Some(node));
                self.sim.stay_away(node, lasts);
                Ok(())
            }
            Action::ReadSlowly { node, each, lasts } => {
                self.note_cause("read-slowly", Some(node));
                self.sim.read_slowly(node, each, lasts);
                Ok(())
            }
            Action::FailToRead { node, lasts } => {
                self.note_cause("fail-to-read", Some(node));
                self.sim.fail_to_read(node, lasts);
                self.later(
                    lasts,
                    node,
                    Task::Act(Action::Restart { node, moves: false }),
                );
                Ok(())
            }
            Action::FlipBit { node } => {
                let draw = self.draw(u64::MAX);
                self.sim.flip_bit(node, draw)?;
                self.note_cause("flip-bit", Some(node));
                Ok(())
            }
            Action::PowerCut { node } => self.cut_power(node),
            Action::Unplug { node, lasts } => {
                self.ensure_runs(node)?;
                self.note_cause("unplug", Some(node));
                self.sim.unplug(node, lasts);
                self.mend_after(lasts, None);
                Ok(())
            }
            Action::Move { node } => {
                self.note_departure(node);
                self.strike("move", Some(node), Fault::Move(node))
            }
            Action::Renumber { node } => {
                self.note_departure(node);
                self.sim.renumber(node);
                self.note_fault("move", Some(node));
                Ok(())
            }
            Action::BackUp { node } => {
                self.doors.back_up(node);
                self.calls.back_up(node);
                self.pins.back_up(scene!(self), node);
                Ok(self.sim.inject(Fault::BackUp(node))?)
            }
            Action::RollBack { node, with } => self.roll_back(node, with),
            Action::Pause { lasts } => self.pause(lasts),
            _ => self.begin_spell(action),
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "it passes the others on")]
    fn begin_spell(&mut self, action: Action) -> Done {
        let kind = action.into();
        match action {
            Action::Cut { node, peer, lasts } => {
                self.begin(kind, Some(node), Fault::Cut(node, peer))?;
                let lasts = lasts.unwrap_or(Span(u64::MAX));
                self.mend_after(lasts, Some(Fault::Repair(node, peer)));
            }
            Action::Partition { below, lasts } => {
                self.begin(kind, None, Fault::Partition((0..below).collect()))?;
                self.mend_after(lasts, Some(Fault::Heal));
            }
            Action::Weather { chance, lasts } => {
                self.begin(kind, None, Fault::Loss(Some(chance)))?;
                self.mend_after(lasts, Some(Fault::Loss(None)));
            }
            Action::Suspend { node, lasts } => {
                self.note_departure(node);
                self.strike(kind, Some(node), Fault::Suspend(node, lasts))?;
                self.mend_after(lasts, None);
            }
            Action::FullDisk { node, room, lasts } => {
                self.begin_ailment(kind, node, Ailment::Full(room.into()), lasts)?;
            }
            Action::FailingDisk { node, reads, lasts } => {
                let after = self.draw(CHANGES_OF_A_COMMIT) as usize;
                let ailment = Ailment::Broken {
                    after,
                    reads_fail: reads,
                };
                self.begin_ailment(kind, node, ailment, lasts)?;
            }
            Action::WrongClock {
                node,
                by,
                behind,
                lasts,
            } => {
                let by_ms = by.as_millis() as i64 * if behind { -1 } else { 1 };
                self.begin(kind, Some(node), Fault::StepClock(node, by_ms))?;
                self.mend_after(lasts, Some(Fault::StepClock(node, -by_ms)));
                self.faults.note_unsound(self.sim.now(), node, lasts);
                let now = self.now();
                self.faults
                    .runs
                    .note_wrong_clock(node, now..now.plus(lasts));
            }
            Action::Turn { node, into } => {
                self.strike(kind, None, Fault::Turn(node, into))?;
                if into.is_some() && self.faults.adversaries.insert(node) {
                    self.faults.others.active += 1;
                    self.faults.network.active += 1;
                } else if into.is_none() && self.faults.adversaries.remove(&node) {
                    self.faults.others.end(self.sim.now());
                    self.faults.network.end(self.sim.now());
                }
                let is_over = self.faults.adversaries.is_empty();
                self.faults.adversary_until = if is_over { self.now() } else { Time::NEVER };
            }
            _ => self.act_on_messages(action)?,
        }
        Ok(())
    }

    fn begin_ailment(
        &mut self,
        kind: &'static str,
        node: u32,
        ailment: Ailment,
        lasts: Span,
    ) -> Done {
        // The first of two that overlap stays.
        if !self.state(node).is_disk_full {
            self.sim.choose_ailment(node, ailment);
        }
        self.begin(kind, Some(node), Fault::FullDisk(node, true))?;
        self.mend_after(lasts, Some(Fault::FullDisk(node, false)));
        let has_real_store = self.sim.host(node).machine.has_real_store();
        let retry = if has_real_store {
            STORE_RETRY
        } else {
            Span::ZERO
        };
        self.faults
            .note_unsound(self.sim.now(), node, Span(lasts.0.saturating_add(retry.0)));
        Ok(())
    }

    fn cut_power(&mut self, node: u32) -> Done {
        if self.state(node).is_up {
            let after = self.draw(CHANGES_OF_A_COMMIT) as usize;
            self.sim.interrupt_commit(node, after);
            self.stop(node, false)?;
        }
        self.sim.cut_power(node);
        self.note_cause("power-cut", Some(node));
        Ok(())
    }

    /// Tells the judges that keep their own books of a loss that a node's store has reported.
    pub(super) fn note_damage(&mut self, node: u32) {
        let damaged_at = self.sim.host(node).disk.damaged_at;
        if self.faults.of(node).damaged_at != damaged_at {
            self.faults.of_mut(node).damaged_at = damaged_at;
            self.faults.note_change(self.sim.now(), node);
            self.pins.forget_all(node);
            self.publishers.restore(node, None);
            self.group.note_rolled_back(self.sim.now(), node);
        }
    }

    /// Plays what the scenario's churn, faults, adversaries and traffic have drawn.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others change paths")]
    pub(super) fn befall(&mut self, origin: Origin, deed: Deed) -> Done {
        let Some(deed) = self.faults.overlaps.resolve(origin, deed) else {
            return Ok(());
        };
        let deed = match Action::try_from(deed) {
            Ok(action) => return self.act(action),
            Err(deed) => deed,
        };
        match deed {
            Deed::ClockStep { node, by_ms } => self.sim.inject(Fault::StepClock(node, by_ms))?,
            Deed::Suspend { node, lasts } => self.sim.inject(Fault::Suspend(node, lasts))?,
            Deed::Disk { node, fails } => self.sim.inject(Fault::FullDisk(node, fails))?,
            Deed::Calm => self.calm()?,
            _ => self.sim.befall(deed),
        }
        Ok(())
    }

    fn calm(&mut self) -> Done {
        self.sim.befall(Deed::Calm);
        self.faults.overlaps = Overlaps::default();
        for node in self.faults.adversaries.clone() {
            self.act(Action::Turn { node, into: None })?;
        }
        for node in 0..self.sim.node_count() {
            if self.state(node).is_disk_full {
                self.sim.inject(Fault::FullDisk(node, false))?;
            }
        }
        self.start_all();
        Ok(())
    }

    pub(super) fn start_all(&mut self) {
        for node in 0..self.sim.node_count() {
            if !self.state(node).is_up
                && let Err(why) = self.start(node)
            {
                self.fail("start", Some(node), why.as_ref());
            }
        }
    }

    fn start_as(&mut self, node: u32, moves: bool, forget: bool) -> Done {
        if self.state(node).is_up {
            return Err(format!("node {node} is up").into());
        }
        if forget {
            self.strike("wipe", Some(node), Fault::Wipe(node))?;
            self.doors.wipe(self.sim.now(), node);
            self.pins.forget_all(node);
            self.calls.wipe(node);
            self.publishers.restore(node, None);
            self.group.note_rolled_back(self.sim.now(), node);
        }
        if moves {
            self.strike("move", Some(node), Fault::Move(node))?;
        }
        self.start(node)
    }

    fn start_with(&mut self, node: u32, settings: Settings) -> Done {
        if self.state(node).is_up {
            self.stop(node, true)?;
        }
        machines::set_up(&mut self.sim, &self.run, node, settings);
        if !self.sim.host(node).machine.setup.settings.durable {
            self.pins.forget_pins(node);
            self.group.note_rolled_back(self.sim.now(), node);
        }
        let of_node = self.faults.of_mut(node);
        of_node.settings = settings;
        self.note_cause("start-with", Some(node));
        let started = self.start(node);
        // A hunt would skip the event, and so hide that its settings do not work.
        if let Err(why) = &started
            && !self.state(node).is_up
        {
            scene!(self).check(node, Err((Invariant::Converges, why.to_string())));
        }
        started
    }

    /// A node's applications start with it.
    pub(super) fn start(&mut self, node: u32) -> Done {
        self.sim.inject(Fault::Start(node))?;
        self.note_damage(node);
        self.faults
            .runs
            .begin(self.sim.now(), node, &self.sim.host(node).machine);
        self.faults.changed = self.now();
        if self.sim.host(node).machine.is_relay() {
            self.faults.ring_changed = self.now();
        }
        self.resume_audits();
        self.note_started(node);
        self.look_for_offers(node)?;
        self.serve_again(node)
    }

    pub(super) fn stop(&mut self, node: u32, is_clean: bool) -> Done {
        self.note_departure(node);
        let disk = &self.sim.host(node).disk;
        let loses_writes = !is_clean || disk.is_in_trouble();
        let ending = Ending {
            has_lost_writes: !disk.is_idle() && loses_writes,
            was_crowded: self.is_hunt() && self.sim.is_crowded(node),
        };
        if is_clean {
            self.strike("stop", Some(node), Fault::Stop(node))?;
        } else {
            self.strike("crash", Some(node), Fault::Crash(node))?;
        }
        self.faults.runs.end(self.sim.now(), node, ending);
        let host = self.sim.host(node);
        if !host.machine.setup.config.stores_decisions {
            self.doors.wipe(self.sim.now(), node);
        } else if !host.machine.setup.settings.durable {
            // It keeps its groups, but not their posts.
            self.group.note_rolled_back(self.sim.now(), node);
        }
        if self.sim.host(node).disk.lost_at == Some(self.now()) {
            self.pins.forget_all(node);
        }
        self.notes.entry(node).or_default().streams.clear();
        self.group.note_stopped(self.sim.now(), node, loses_writes);
        self.topic.end_subscription(node);
        Ok(())
    }

    fn roll_back(&mut self, node: u32, with: Restore) -> Done {
        if !self.sim.has_backup(node) {
            return Err(format!("node {node} has no backup").into());
        }
        self.publishers.audit(scene!(self));
        self.stop(node, false)?;
        let kind = match with {
            Restore::Image => "image",
            Restore::Folder => "folder",
            Restore::Backup => "backup",
        };
        self.strike(kind, Some(node), Fault::Restore(node, with))?;
        self.doors.restore(self.sim.now(), node);
        self.calls.restore(node, with);
        self.pins.restore(node, with);
        self.publishers.restore(node, Some(with));
        self.group.note_rolled_back(self.sim.now(), node);
        self.start(node)
    }

    fn pause(&mut self, lasts: Span) -> Done {
        self.note_fault("pause", None);
        self.faults.paused_until = self.faults.paused_until.max(self.now().plus(lasts));
        for node in 0..self.sim.node_count() {
            if self.state(node).is_up {
                self.stop(node, true)?;
                self.later(lasts, node, Task::Resume);
            }
        }
        Ok(())
    }

    pub(super) fn resume(&mut self, node: u32) {
        let rest = self.faults.paused_until.since(self.now());
        if rest > Span::ZERO {
            return self.later(rest, node, Task::Resume);
        }
        self.try_to_act(Action::start(node));
    }
}

/// Whether the fault that this ends concerns others than its own node.
fn is_in_the_way(sim: &Sim, end: Option<&Fault>) -> bool {
    let is_relays_clock =
        matches!(end, Some(Fault::StepClock(node, _)) if sim.host(*node).machine.is_relay());
    is_relays_clock || matches!(end, Some(Fault::Heal | Fault::Loss(_)))
}
