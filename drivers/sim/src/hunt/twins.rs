//! Draws twins: a story without faults, and one change that its second play has at every act.
//!
//! The acts are minutes apart, so that the outcome of none depends on chance. People are seldom online together, and
//! all mail expires before they meet at the end, since its senders would otherwise make up for what was lost.

use std::collections::BTreeSet;

use strum::VariantArray;

use super::Story;
use super::dice::Dice;
use super::features::{Feature, ask, message};
use super::guests::{self, Way};
use super::kinds::{self, BRIEF, LIVES};
use super::network;
use super::turns::VILLAGE;
use crate::play::{SETTLING, TURN};
use crate::scenario::{Action, Change, NodeEntry, Plan, Settings};
use crate::sim::Restore;
use crate::time::Span;

const HOUR: u64 = 3_600;
/// How often each change is drawn.
const WEIGHTS: [(Change, usize); 6] = [
    (Change::Restart, 3),
    (Change::BriefRun, 5),
    (Change::Kind, 3),
    (Change::Guest, 2),
    (Change::WrongClock, 2),
    (Change::Keys, 1),
];
/// The kinds that a node may have in both plays. They keep all their records, so that a restart takes nothing away.
const SHARED_LIVES: [Settings; 5] = [
    Settings::Member,
    Settings::Leaf,
    Settings::SmallMember,
    Settings::Phone,
    Settings::Closed,
];
const FEATURES: [Feature; 5] = [
    Feature::Files,
    Feature::Calls,
    Feature::Grants,
    Feature::Group,
    Feature::Topic,
];
/// A little more than the times of the specification.
const MARGIN: Span = Span::from_secs(10);
/// No night begins after this, so that nothing expires before the story's end.
const LAST_EVENING: Span = Span::from_secs(8 * HOUR);
/// All that was written has expired after it.
const LONG_NIGHT: Span = Span::from_secs(26 * HOUR);

#[derive(Clone, Copy)]
enum Act {
    Write,
    Recall,
    Read,
    /// Or unblock.
    Block,
    /// To another computer, with `tom backup` and `tom restore`.
    Move,
    UseFeature,
}

/// A story has a few of these beside writing, so that they meet often.
const RARE_ACTS: [&[Act]; 6] = [
    &[Act::Recall, Act::Recall],
    &[Act::Read],
    &[Act::Block, Act::Block],
    &[Act::Move],
    &[Act::UseFeature, Act::UseFeature],
    &[Act::UseFeature, Act::UseFeature],
];

/// What a node does at every act of the second play.
#[derive(Clone, Copy)]
struct Habit {
    node: u32,
    /// An [`Action::Detour`].
    detour: Action,
    /// How long after the act. With `None` it comes before.
    after: Option<Span>,
}

struct Twins {
    story: Story,
    habit: Option<Habit>,
    /// Those of the cast who are online, by their time of coming.
    here: Vec<u32>,
    /// The most that are online together.
    crowd: usize,
    /// By who has blocked whom.
    blocks: BTreeSet<(u32, u32)>,
    /// Those whose last message is not recalled yet.
    writers: BTreeSet<u32>,
    /// Those to whom somebody has written.
    addressees: BTreeSet<u32>,
    has_waited: bool,
}

pub(super) fn draw(mut plan: Plan, seed: u64) -> Plan {
    let mut dice = Dice::for_twins(seed);
    let change = draw_change(&plan, &mut dice);
    network::draw(&mut plan, false, &mut dice);
    for profile in &mut plan.scenario.profile {
        profile.durable = true;
    }
    plan.engine.get_or_insert_default().records_of = None;
    // A guest behind a guest takes a node that is not in the cast.
    let least = plan.scenario.seeds() + if change == Change::Guest { 4 } else { 3 };
    let nodes = &mut plan.scenario.topology.nodes;
    // A pair among more nodes costs as much as five others.
    if plan.nodes.is_empty() && !dice.one_in(3) {
        *nodes = VILLAGE.min(*nodes);
    }
    *nodes = least.max(*nodes);
    if dice.one_in(3) {
        kinds::draw_lives(&mut plan, &SHARED_LIVES, 2, &mut dice);
    }
    let mut story = Story::new(&plan, seed, dice);
    story.features = story.dice.few(&FEATURES);
    story.features.truncate(2);
    story.introduce_cast();
    let mut twins = Twins {
        habit: None,
        here: story.cast.into(),
        crowd: story.dice.pick(&[1, 1, 1, 2, 2, 3]),
        blocks: BTreeSet::new(),
        writers: BTreeSet::new(),
        addressees: BTreeSet::new(),
        has_waited: false,
        story,
    };
    twins.apply(change, &mut plan);
    twins.tell();
    twins.story.finish(&mut plan);
    let to_guest = plan.carriers.last().filter(|_| change == Change::Guest);
    if let Some(guest) = to_guest.map(|carrier| carrier.without_udp[0]) {
        guests::fit_story(&mut plan, guest, &mut Dice::for_kinds(seed));
    }
    kinds::fit_sizes(&mut plan);
    plan
}

fn draw_change(plan: &Plan, dice: &mut Dice) -> Change {
    let wanted = plan.hunt.as_ref().and_then(|hunt| hunt.changes.as_ref());
    let weights = WEIGHTS.into_iter();
    let weights = weights.filter(|(change, _)| wanted.is_none_or(|it| it.contains(change)));
    let all = weights.flat_map(|(change, weight)| std::iter::repeat_n(change, weight));
    dice.pick(&Vec::from_iter(all))
}

impl Twins {
    fn apply(&mut self, change: Change, plan: &mut Plan) {
        let story = &mut self.story;
        let node = story.dice.pick(&story.cast);
        match change {
            Change::Keys => plan.hunt.iter_mut().for_each(|it| it.other_keys = true),
            Change::Kind => {
                let life = story.lives[node as usize];
                let others = Vec::from_iter(LIVES.into_iter().filter(|it| *it != life));
                plan.nodes.push(NodeEntry {
                    twin: true,
                    ..NodeEntry::new(node, story.dice.pick(&others))
                });
            }
            Change::Guest => self.make_guest(node, plan),
            Change::Restart | Change::BriefRun | Change::WrongClock => {
                let anybody = story.dice.below(story.nodes);
                let node = story.dice.pick(&[node, node, node, anybody]);
                self.habit = Some(self.draw_habit(change, node));
            }
        }
    }

    fn make_guest(&mut self, guest: u32, plan: &mut Plan) {
        let story = &mut self.story;
        let others = (story.seeds..story.nodes).filter(|node| !story.cast.contains(node));
        // Behind a node that forwards nothing, a guest has no gateway and says so.
        let forwards = |node: &u32| story.lives[*node as usize] == Settings::Usual;
        let others = Vec::from_iter(others.filter(forwards));
        let has_site = story.dice.one_in(3) && !others.is_empty();
        let site = has_site.then(|| story.dice.pick(&others));
        let gateway = story.dice.below(story.seeds);
        let way = story.dice.pick(Way::VARIANTS);
        for mut carrier in guests::connect(gateway, site, guest, way) {
            carrier.twin = true;
            plan.carriers.push(carrier);
        }
    }

    fn draw_habit(&mut self, change: Change, node: u32) -> Habit {
        let story = &mut self.story;
        let is_restart = change == Change::Restart;
        let settings = if change == Change::BriefRun {
            story.odd_settings(node)
        } else {
            Settings::Usual
        };
        let dice = &mut story.dice;
        let clock_off = Span::from_secs(dice.pick(&[240, HOUR, 72 * HOUR]));
        let clock_off = (change == Change::WrongClock).then_some(clock_off);
        // From within the first write to after the holders have their copies.
        let after = Span::from_millis(dice.pick(&[10, 100, 1_000, 4_000, 7_000, 20_000]));
        let detour = Action::Detour {
            node,
            lasts: if is_restart { Span::ZERO } else { BRIEF },
            crash: is_restart && dice.one_in(2),
            settings,
            clock_off,
            behind: clock_off.is_some() && dice.one_in(2),
        };
        Habit {
            node,
            detour,
            after: is_restart.then_some(after),
        }
    }

    fn tell(&mut self) {
        let story = &mut self.story;
        story.wait(SETTLING);
        story.wait(TURN);
        let mut acts = vec![Act::Write; 4];
        acts.extend(story.dice.few(&RARE_ACTS).concat());
        let mut pair = story.pair();
        for _ in 0..story.dice.pick(&[6, 10, 14]) {
            // People do a few things in a row, and answer each other.
            pair = match self.story.dice.below(4) {
                0 => self.story.pair(),
                1 => (pair.1, pair.0),
                _ => pair,
            };
            let act = self.story.dice.pick(&acts);
            self.bring(pair.0);
            self.act(act, pair);
        }
        self.read_held_mail();
        self.meet();
    }

    /// Ends with a person online and settled, and no more of them than there may be.
    fn bring(&mut self, node: u32) {
        let is_here = self.here.contains(&node);
        self.here.retain(|other| *other != node);
        while self.here.len() >= self.crowd {
            let node = self.here.remove(0);
            self.story.add(Action::Stop { node });
        }
        self.story.wait(MARGIN);
        if !is_here {
            self.let_time_pass();
        }
        self.here.push(node);
        self.settle(&[node]);
    }

    fn let_time_pass(&mut self) {
        let story = &mut self.story;
        if story.now > LAST_EVENING {
            return;
        }
        match story.dice.below(16) {
            0 if !self.has_waited => {
                self.has_waited = true;
                story.wait(Span::from_secs(2 * HOUR));
            }
            1 | 2 => self.sleep(Span::from_secs(8 * HOUR)),
            _ => {}
        }
    }

    /// All nodes are off, which costs nothing.
    fn sleep(&mut self, lasts: Span) {
        self.story.add(Action::Pause { lasts });
        self.story.wait(lasts);
        self.story.wait(SETTLING);
    }

    /// Starts those that are down, after a brief run if that is the change.
    fn settle(&mut self, coming: &[u32]) {
        let habit = self.online_habit().filter(|habit| habit.after.is_none());
        let story = &mut self.story;
        if let Some(habit) = habit {
            story.add(habit.detour);
        }
        story.wait(BRIEF);
        for node in coming {
            story.add(Action::start(*node));
        }
        story.wait(Span::from_secs(1));
        story.renew_subscriptions();
        story.wait(SETTLING);
        story.wait(MARGIN);
    }

    /// The change, unless its node is away.
    fn online_habit(&self) -> Option<Habit> {
        let is_away = |node| self.story.cast.contains(&node) && !self.here.contains(&node);
        self.habit.filter(|habit| !is_away(habit.node))
    }

    fn act(&mut self, act: Act, (node, peer): (u32, u32)) {
        let story = &mut self.story;
        match act {
            Act::Recall if self.writers.remove(&node) => story.add(ask(node, "recall", Some(peer))),
            Act::Write | Act::Recall => {
                self.writers.insert(node);
                self.addressees.insert(peer);
                let size = story.dice.pick(&[16, 200, 200, 3_000]);
                let times = story.dice.pick(&[1, 1, 3, 10]);
                story.repeat(
                    message(node, peer, size, None),
                    times,
                    Span::from_millis(10),
                );
            }
            Act::Read => story.add(ask(node, "read", Some(peer))),
            Act::Block if self.blocks.remove(&(node, peer)) => {
                story.add(Action::Unblock { node, peer });
            }
            Act::Block => {
                self.blocks.insert((node, peer));
                story.add(Action::Block { node, peer });
            }
            Act::Move => {
                story.add(Action::BackUp { node });
                let with = Restore::Backup;
                story.add(Action::RollBack { node, with });
                story.add(ask(node, "confirm_grants", Some(peer)));
            }
            Act::UseFeature => {
                self.addressees.extend(story.cast);
                let feature = story.dice.pick(&story.features);
                story.use_once(feature, (node, peer));
                // A restart ends calls and publications that are under way. Spec: recovery.
                story.wait(TURN);
            }
        }
        self.restart_after_act();
        self.story.wait(TURN);
        self.story.wait(MARGIN);
    }

    fn restart_after_act(&mut self) {
        if let Some(habit) = self.online_habit()
            && let Some(after) = habit.after
        {
            self.story.wait(after);
            self.story.add(habit.detour);
        }
    }

    /// Each for whom mail may wait comes once more, alone.
    fn read_held_mail(&mut self) {
        self.crowd = 1;
        for node in self.addressees.clone() {
            self.bring(node);
            self.story.wait(self.story.time_for_held_mail());
        }
    }

    /// Once all mail has expired, everybody writes to everybody.
    fn meet(&mut self) {
        self.sleep(LONG_NIGHT);
        let cast = self.story.cast;
        self.here = cast.into();
        self.settle(&cast);
        for (from, to) in self.story.pairs() {
            self.story.send(from, to);
            self.story.wait(MARGIN);
        }
        self.story.wait(SETTLING);
    }
}
