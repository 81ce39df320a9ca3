//! One OFFER or LIST, from the search for its keepers to their answers. Spec SRV-12.

use alloc::string::String;
use alloc::vec::Vec;

use tom_core::api::Command;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::Handle;

use super::{Directory, Topic};
use crate::Engine;
use crate::api::{Reply, RequestId, reply};
use crate::wire::directory::Entry;
use crate::wire::name;

const STEP: Span = Span::from_millis(300);
/// After the first entry, other keepers get so long to add theirs.
const GRACE: Span = Span::from_millis(100);
const PATIENCE: Span = Span::from_secs(4);
/// So many keepers should answer at each point.
const KEEPERS: usize = 2;
const MAX_MEMBERS: usize = 8;
/// With fewer members the network is too small for a ring to say much.
const FEW: usize = 4;
/// The most entries that count from one keeper. Each may cost four signatures.
const MAX_ENTRIES: usize = 32;

#[derive(Debug)]
pub(super) struct Lookup {
    nonce: u64,
    pub(super) topic: Topic,
    payload: Vec<u8>,
    /// `None` for an OFFER.
    pub(super) tags: Option<String>,
    pub(super) request: Option<RequestId>,
    /// Those at each point, nearest first, and when to ask more of them.
    members: [(Vec<PublicKey>, Instant); 2],
    /// Each with whether it has answered.
    asked: Vec<(PublicKey, bool)>,
    found: Vec<reply::Provider>,
    started: Instant,
    steps: u32,
    until: Instant,
}

impl Lookup {
    pub(super) fn new(
        now: Instant,
        nonce: u64,
        topic: Topic,
        payload: Vec<u8>,
        tags: Option<String>,
    ) -> Self {
        Self {
            nonce,
            topic,
            payload,
            tags,
            request: None,
            members: [(); 2].map(|()| (Vec::new(), now)),
            asked: Vec::new(),
            found: Vec::new(),
            started: now,
            steps: 0,
            until: now.plus(PATIENCE),
        }
    }

    pub(super) fn deadline(&self) -> Instant {
        self.until
            .min(self.started.plus(STEP.times(self.steps.into())))
    }

    const fn tag(&self, point: usize) -> u32 {
        (self.nonce as u32) << 1 | point as u32
    }

    fn has_asked(&self, key: &PublicKey) -> bool {
        self.asked.iter().any(|(asked, _)| asked == key)
    }

    fn is_answered_at(&self, members: &[PublicKey]) -> bool {
        let answers = members
            .iter()
            .filter(|member| self.asked.contains(&(**member, true)));
        !members.is_empty() && answers.count() >= KEEPERS.min(members.len())
    }
}

impl Directory {
    pub(crate) fn note_member(&mut self, tag: u32, member: [u8; 32]) -> Option<()> {
        let point = (tag & 1) as usize;
        let (members, _) = &mut self
            .lookups
            .iter_mut()
            .find(|lookup| lookup.tag(point) == tag)?
            .members[point];
        let member = PublicKey::from_bytes(member).ok()?;
        (members.len() < MAX_MEMBERS && !members.contains(&member)).then(|| members.push(member))
    }
}

impl<K: Keys> Engine<K> {
    pub(super) fn on_entries(
        &mut self,
        from: PublicKey,
        nonce: u64,
        entries: &[Entry<'_>],
    ) -> Option<()> {
        let at = self
            .directory
            .lookups
            .iter()
            .position(|lookup| lookup.nonce == nonce)?;
        let lookup = &mut self.directory.lookups[at];
        *lookup
            .asked
            .iter_mut()
            .find(|asked| **asked == (from, false))? = (from, true);
        let (topic, tags, own) = (lookup.topic, lookup.tags.clone()?, self.address());
        for entry in entries
            .iter()
            .take(MAX_ENTRIES)
            .filter(|entry| entry.has_tags(&tags))
        {
            let is_known = self.directory.lookups[at]
                .found
                .iter()
                .any(|known| known.address.0 == entry.provider);
            if !is_known && self.topic_of(topic.service, entry) == Some(topic) {
                let lookup = &mut self.directory.lookups[at];
                lookup.found.push(reply::Provider {
                    address: entry.provider.into(),
                    tags: entry.tags.split_terminator(',').map(Into::into).collect(),
                });
            }
            // It may know an entry already because it keeps that one itself.
            let lookup = &mut self.directory.lookups[at];
            if from != own && !lookup.found.is_empty() {
                lookup.until = lookup.until.min(self.now.plus(GRACE));
            }
        }
        Some(())
    }

    pub(crate) fn continue_lookups(&mut self) {
        self.refresh_listings();
        // They stay in place, because draining the core may bring their members.
        for at in (0..self.directory.lookups.len()).rev() {
            if self.continue_lookup(at) {
                continue;
            }
            let Lookup {
                nonce,
                request,
                found,
                ..
            } = self.directory.lookups.remove(at);
            match request {
                Some(request) => self.reply(request, Ok(Reply::Providers(found))),
                None => {
                    let keys: Vec<_> = found.iter().map(|provider| provider.address.0).collect();
                    self.providers_found(nonce, keys.iter().copied());
                    self.topics.subscribers_found(self.now, nonce, keys);
                }
            }
        }
    }

    /// Returns false once it has ended.
    fn continue_lookup(&mut self, at: usize) -> bool {
        let (now, has_ring) = (self.now, self.node.settings().open.is_some());
        let neighbours: Vec<_> = self.links().map(|(_, link)| link.peer).take(FEW).collect();
        // NEAR does not name the node that asks.
        let (mut next, mut searches) = (alloc::vec![self.address()], Vec::new());
        let lookup = &mut self.directory.lookups[at];
        if lookup.until <= now {
            return false;
        }
        let is_step = lookup.deadline() <= now;
        lookup.steps += u32::from(is_step);
        for (point, target) in name::points(lookup.topic.service, lookup.topic.owner.as_ref())
            .into_iter()
            .enumerate()
        {
            let (members, ask_at) = &lookup.members[point];
            if members.is_empty() && is_step && lookup.steps % 2 == 1 && has_ring {
                searches.push(Command::Near(Handle(target), lookup.tag(point)));
            } else if !members.is_empty() && *ask_at <= now && !lookup.is_answered_at(members) {
                next.extend(
                    members
                        .iter()
                        .filter(|member| !lookup.has_asked(member))
                        .take(KEEPERS),
                );
                lookup.members[point].1 = now.plus(STEP);
            }
        }
        let known = lookup
            .members
            .iter()
            .map(|(members, _)| members.len())
            .max()
            .unwrap_or(0);
        let is_ringless = known == 0 && (!has_ring || lookup.steps > 2);
        if is_ringless || (1..FEW).contains(&known) {
            next.extend(neighbours);
        }
        next.retain(|keeper| {
            !lookup.has_asked(keeper) && {
                lookup.asked.push((*keeper, false));
                true
            }
        });
        let all_have_answered = lookup.asked.iter().all(|(_, has_answered)| *has_answered);
        let is_complete = lookup
            .members
            .iter()
            .all(|(members, _)| lookup.is_answered_at(members))
            && (known >= FEW || all_have_answered);
        let (goes_on, payload) = (
            !is_complete && (has_ring || !all_have_answered),
            lookup.payload.clone(),
        );
        next.into_iter()
            .for_each(|keeper| self.send_loose(keeper, &payload));
        searches
            .into_iter()
            .for_each(|search| _ = self.command(search));
        goes_on
    }
}
