//! One OFFER or LIST, from the search for its keepers to their answers. Spec SRV-12.
//!
//! A name has two points on the ring. The core finds the members near each, and the nearest of those are its keepers.
//! Where the ring is too small or missing, this node's neighbours stand in. A guest or a closed node has its gateway
//! search the ring.

use alloc::string::String;
use alloc::vec::Vec;

use tom_core::api::Command;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_core::wire::Handle;

use super::{Name, locate};
use crate::api::{RequestId, reply};
use crate::context::Context;
use crate::wire::directory::{Entry, Location, MAX_LOCATED};
use crate::wire::grant::Grant;
use crate::wire::name;

/// What has not answered within a step is asked again, or others are asked.
const STEP: Span = Span::from_millis(300);
/// After the first entry, other keepers get this long to add theirs.
const GRACE: Span = Span::from_millis(100);
const PATIENCE: Span = Span::from_secs(4);
/// If the ring has named nobody after this many steps, the neighbours are asked.
const STEPS_FOR_RING: u32 = 2;
/// This many keepers should answer at each point, unless the way to them is metered.
const KEEPERS: usize = 2;
const MAX_MEMBERS: usize = 8;
/// With fewer members the network is too small for a ring to say much.
const FEW: usize = 4;
/// The most entries that count from one keeper. Each may cost four signatures.
const MAX_ENTRIES: usize = 32;

/// Why the keepers are asked.
#[derive(Debug)]
pub(super) enum Purpose {
    /// To keep this node's entry.
    Offer,
    /// For the providers with these tags. Without a request, another room waits for them.
    List {
        tags: String,
        request: Option<RequestId>,
    },
    /// They are not asked, but named to a neighbour.
    Locate { asker: PublicKey, nonce: u64 },
}

/// The neighbour that searches the ring for this node.
#[derive(Clone, Copy, Debug)]
struct Guide {
    peer: PublicKey,
    is_carried: bool,
    has_answered: bool,
}

#[derive(Debug)]
struct Point {
    /// Nearest first.
    members: Vec<PublicKey>,
    /// So many of the nearest are its keepers. The others may have answered too, but for another reason.
    reach: usize,
    /// When to ask more of them.
    ask_at: Instant,
}

impl Point {
    fn keepers(&self) -> &[PublicKey] {
        &self.members[..self.reach]
    }
}

#[derive(Debug)]
struct Asked {
    keeper: PublicKey,
    has_answered: bool,
}

#[derive(Debug)]
pub(super) struct Lookup {
    pub(super) nonce: u64,
    pub(super) name: Name,
    pub(super) purpose: Purpose,
    /// What each keeper is sent.
    payload: Vec<u8>,
    points: [Point; 2],
    asked: Vec<Asked>,
    pub(super) found: Vec<reply::Provider>,
    started: Instant,
    steps: u32,
    step: Span,
    until: Instant,
    guide: Option<Guide>,
    /// So many keepers should answer at each point.
    wanted: usize,
}

impl Lookup {
    pub(super) fn new(
        now: Instant,
        nonce: u64,
        name: Name,
        purpose: Purpose,
        payload: Vec<u8>,
    ) -> Self {
        let point = || Point {
            members: Vec::new(),
            reach: 0,
            ask_at: now,
        };
        Self {
            nonce,
            name,
            purpose,
            payload,
            points: [point(), point()],
            asked: Vec::new(),
            found: Vec::new(),
            started: now,
            steps: 0,
            step: STEP,
            until: now.plus(PATIENCE),
            guide: None,
            wanted: KEEPERS,
        }
    }

    pub(super) fn deadline(&self) -> Instant {
        let next_step = self.started.plus(self.step.times(self.steps.into()));
        next_step.min(self.until)
    }

    /// Marks the core's search for one of its points. The lowest bit says which.
    const fn tag(&self, point: usize) -> u32 {
        (self.nonce as u32) << 1 | point as u32
    }

    /// Takes a member that the core has found. Returns false if the search is that of another lookup.
    pub(super) fn note_member(&mut self, tag: u32, member: PublicKey) -> bool {
        let point = (tag & 1) as usize;
        if self.tag(point) != tag {
            return false;
        }
        let members = &mut self.points[point].members;
        if members.len() < MAX_MEMBERS && !members.contains(&member) {
            members.push(member);
        }
        true
    }

    /// Takes the answer of the neighbour that has searched the ring.
    pub(super) fn on_keepers(&mut self, from: PublicKey, points: [Vec<PublicKey>; 2]) {
        let guide = self.guide.as_mut();
        if let Some(guide) = guide.filter(|it| it.peer == from && !it.has_answered) {
            guide.has_answered = true;
            if points[0] == points[1] {
                self.wanted = MAX_LOCATED;
            }
            for (point, members) in self.points.iter_mut().zip(points) {
                point.members = members;
            }
        }
    }

    /// What a neighbour is told that has asked for the keepers.
    pub(super) fn keepers_for(&self, cx: &dyn Context, asker: &PublicKey) -> [Vec<PublicKey>; 2] {
        let mut lists = self.points.each_ref().map(|point| point.members.clone());
        if self.guide.is_none() && self.most_members() < FEW {
            let [mut all, second] = lists;
            for other in second.into_iter().chain(cx.neighbours(FEW + 1)) {
                if !all.contains(&other) {
                    all.push(other);
                }
            }
            lists = [all.clone(), all];
        }
        lists.map(|list| {
            let others = list.into_iter().filter(|keeper| keeper != asker);
            others.take(MAX_LOCATED).collect()
        })
    }

    /// Has the gateway search the ring, if this node has one. Spec GWY-13.
    fn ask_gateway(&mut self, cx: &mut dyn Context) -> Option<()> {
        let gateway = cx.gateway()?;
        let slack = cx.short_slack(&gateway.peer);
        self.step = STEP.plus(Span::from_millis(slack.as_millis() / 2));
        // The gateway's own search has to end first.
        let waits = PATIENCE.plus(slack).times(1 + u64::from(gateway.depth));
        self.until = self.until.plus(waits.times(gateway.is_carried.into()));
        self.wanted = if gateway.is_metered { 1 } else { KEEPERS };
        self.guide = Some(Guide {
            peer: gateway.peer,
            is_carried: gateway.is_carried,
            has_answered: !gateway.locates,
        });
        if gateway.locates {
            let frame = Location::Locate {
                nonce: self.nonce,
                service: self.name.service,
                owner: self.name.owner,
            };
            locate::send(cx, gateway.peer, &frame);
        }
        Some(())
    }

    /// Takes a keeper's answer. Only the first of one that was asked counts.
    pub(super) fn on_entries(&mut self, cx: &dyn Context, from: PublicKey, entries: &[Entry<'_>]) {
        let is_awaited = |asked: &&mut Asked| asked.keeper == from && !asked.has_answered;
        let Some(asked) = self.asked.iter_mut().find(is_awaited) else {
            return;
        };
        asked.has_answered = true;
        let Purpose::List { tags, .. } = &self.purpose else {
            return;
        };
        for entry in entries.iter().take(MAX_ENTRIES) {
            if !entry.has_tags(tags) || rests_on_retired(cx, entry) {
                continue;
            }
            let is_this = |known: &reply::Provider| known.address.0 == entry.provider;
            // A keeper may lie, so each grant is checked again.
            if !self.found.iter().any(is_this)
                && Name::of_entry(self.name.service, entry, cx.time()) == Some(self.name)
            {
                self.found.push(reply::Provider {
                    address: entry.provider.into(),
                    tags: entry.tags.split_terminator(',').map(Into::into).collect(),
                });
            }
            // What this node keeps itself is there at once, and says nothing of how long the others take.
            if from != cx.address() && !self.found.is_empty() {
                self.until = self.until.min(cx.now().plus(GRACE));
            }
        }
    }

    /// Asks whom it is time to ask. Returns false once the lookup has ended.
    pub(super) fn run(&mut self, cx: &mut dyn Context) -> bool {
        let now = cx.now();
        if self.until <= now {
            return false;
        }
        let is_new_step = self.deadline() <= now;
        if self.steps == 0 {
            self.ask_gateway(cx);
        }
        if is_new_step {
            self.steps += 1;
        }
        let has_ring = cx.settings().open.is_some() && self.guide.is_none();
        let keepers = match self.purpose {
            Purpose::Locate { .. } => Vec::new(),
            Purpose::Offer | Purpose::List { .. } => self.next_keepers(cx, has_ring),
        };
        for keeper in keepers {
            if !self.has_asked(&keeper) {
                self.asked.push(Asked {
                    keeper,
                    has_answered: false,
                });
                cx.send_loose(keeper, &self.payload);
            }
        }
        // A search takes longer than a question, so it is repeated in every second step.
        if has_ring && is_new_step && self.steps % 2 == 1 {
            self.search_ring(cx);
        }
        !self.is_complete(has_ring)
    }

    /// The list may name some that have been asked.
    fn next_keepers(&mut self, cx: &dyn Context, has_ring: bool) -> Vec<PublicKey> {
        let now = cx.now();
        // The ring does not name the node that asks, although it may be a keeper.
        let mut keepers = alloc::vec![cx.address()];
        for at in 0..self.points.len() {
            let point = &self.points[at];
            if point.members.is_empty() || now < point.ask_at || self.is_answered_at(point) {
                continue;
            }
            let point = &mut self.points[at];
            point.reach = (point.reach + self.wanted).min(point.members.len());
            point.ask_at = now.plus(self.step);
            keepers.extend(point.keepers());
        }
        let needs_neighbours = match self.most_members() {
            0 => !has_ring || self.steps > STEPS_FOR_RING,
            members => members < FEW,
        };
        keepers.extend(self.guide.map(|guide| guide.peer));
        // The other neighbours of a guest are its own guests.
        if needs_neighbours && self.guide.is_none_or(|guide| !guide.is_carried) {
            keepers.extend(cx.neighbours(FEW));
        }
        keepers
    }

    fn search_ring(&self, cx: &mut dyn Context) {
        let targets = name::points(self.name.service, self.name.owner.as_ref());
        for (at, target) in targets.into_iter().enumerate() {
            if self.points[at].members.is_empty() {
                let _repeated_if_refused = cx.command(Command::Near(Handle(target), self.tag(at)));
            }
        }
    }

    fn is_complete(&self, has_ring: bool) -> bool {
        if self.guide.is_some_and(|guide| !guide.has_answered) {
            return false;
        }
        if matches!(self.purpose, Purpose::Locate { .. }) {
            return !has_ring || self.points.iter().all(|point| !point.members.is_empty());
        }
        let all_have_answered = self.asked.iter().all(|asked| asked.has_answered);
        if all_have_answered && !has_ring {
            return true;
        }
        let keepers_have_answered = self.points.iter().all(|point| self.is_answered_at(point));
        // In a small network the neighbours were asked too, and may know more. So may nearer keepers that are slow.
        let lacks_entries = matches!(self.purpose, Purpose::List { .. }) && self.found.is_empty();
        let awaits_all = self.most_members() < FEW || lacks_entries;
        keepers_have_answered && (all_have_answered || !awaits_all)
    }

    fn most_members(&self) -> usize {
        let [first, second] = &self.points;
        first.members.len().max(second.members.len())
    }

    fn has_asked(&self, key: &PublicKey) -> bool {
        self.asked.iter().any(|asked| asked.keeper == *key)
    }

    fn is_answered_at(&self, point: &Point) -> bool {
        let counts = |asked: &&Asked| asked.has_answered && point.keepers().contains(&asked.keeper);
        let answers = self.asked.iter().filter(counts).count();
        !point.members.is_empty() && answers >= self.wanted.min(point.members.len())
    }
}

/// Whether a retired key is the provider, or has signed its grant. Spec RET-6.
fn rests_on_retired(cx: &dyn Context, entry: &Entry<'_>) -> bool {
    let contacts = cx.contacts();
    if contacts.retired.is_empty() {
        return false;
    }
    let is_void = |grant: Grant| {
        grant
            .links()
            .iter()
            .any(|it| contacts.is_retired(&it.signer))
    };
    contacts.is_retired(&entry.provider) || Grant::parse(entry.grant).is_some_and(is_void)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::context::bench::Bench;
    use crate::testing::key;

    #[test]
    fn the_answers_at_one_point_do_not_stand_for_the_keepers_of_the_other() {
        let mut cx = Bench::new(1);
        let name = Name::parse("printer").unwrap();
        let payload = super::super::payload(&crate::wire::directory::Frame::Entries {
            nonce: 7,
            entries: Vec::new(),
        });
        let mut lookup = Lookup::new(cx.now, 7, name, Purpose::Offer, payload);
        // In a small ring both points have the same members, and the asker is among them.
        for (point, members) in [[2, 3, 4, 5, 1], [4, 5, 1, 2, 3]].into_iter().enumerate() {
            for member in members {
                lookup.note_member(lookup.tag(point), key(member));
            }
        }
        for keeper in 1..=5 {
            assert!(lookup.run(&mut cx), "it has ended without node {keeper}");
            lookup.on_entries(&cx, key(keeper), &[]);
        }
        assert!(!lookup.run(&mut cx));
    }

    /// SRV-12.
    #[test]
    fn empty_answers_from_farther_keepers_do_not_end_a_search() {
        let mut cx = Bench::new(1);
        let name = Name::parse("printer").unwrap();
        let payload = super::super::payload(&crate::wire::directory::Frame::Entries {
            nonce: 7,
            entries: Vec::new(),
        });
        let purpose = Purpose::List {
            tags: "".into(),
            request: None,
        };
        let mut lookup = Lookup::new(cx.now, 7, name, purpose, payload);
        for member in 2..=5 {
            lookup.note_member(lookup.tag(0), key(member));
            lookup.note_member(lookup.tag(1), key(member));
        }
        assert!(lookup.run(&mut cx));
        cx.now = cx.now.plus(STEP);
        for keeper in [1, 4, 5, 2, 3] {
            assert!(lookup.run(&mut cx), "it has ended without node {keeper}");
            lookup.on_entries(&cx, key(keeper), &[]);
        }
        assert!(!lookup.run(&mut cx));
    }
}
