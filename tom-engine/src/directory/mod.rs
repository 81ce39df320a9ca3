//! Listing a service under its name, and finding its providers. Spec: services, "Directory".
//!
//! This room holds three things: this node's own listings, which it offers again and again; its lookups that are under
//! way; and the entries that it keeps for others. No keeper is trusted: whoever reads an entry under a name with an
//! owner checks that owner's grant.

mod keeper;
mod locate;
mod lookup;
mod name;

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::entropy::Drbg;
use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_core::wire::port::PortHeader;

use crate::Port;
use crate::api::{Code, Hex, Reply, RequestError, RequestId, request};
use crate::context::{Context, live_payload};
use crate::wire::directory::{Entry, Frame, Location, MAX_MINUTES, are_tags};
use crate::wire::grant::{Grant, PROVIDE, Terms};
use keeper::Keeper;
use lookup::{Lookup, Purpose};
pub(crate) use name::Name;

/// The most lookups that the application may have under way.
const MAX_LOOKUPS: usize = 256;
/// A new listing is offered again soon, since the node may just have joined. The pause then doubles, up to a third of
/// the time for which an entry is kept.
const FIRST_REFRESH: Span = Span::from_secs(5);
const LAST_REFRESH: Span = Span::from_secs(600);
const METERED_REFRESH: Span = Span::from_secs(1_200);
/// An owner signs itself a new grant for each offer.
const OWN_GRANT_LIFE: Span = Span::from_secs(86_400);
/// An answer begins at a random one of its entries, of which there are far fewer than this.
const TURNS: u64 = 1 << 16;
/// A listing remembers this many of its latest keepers.
const MAX_KEEPERS: usize = 12;

/// One of this node's services that is listed.
#[derive(Debug)]
struct Listing {
    name: Name,
    tags: String,
    grant: Option<Grant>,
    refresh_at: Instant,
    interval: Span,
    /// Those that have answered its offers, the latest last.
    keepers: Vec<PublicKey>,
}

impl Listing {
    fn note_keeper(&mut self, keeper: PublicKey) {
        self.keepers.retain(|other| *other != keeper);
        if self.keepers.len() >= MAX_KEEPERS {
            self.keepers.remove(0);
        }
        self.keepers.push(keeper);
    }

    /// The time until its next offer. Over a carrier the last one needs longer, and each may cost money.
    fn pause(&self, cx: &mut dyn Context) -> Span {
        match cx.gateway().filter(|gateway| gateway.is_carried) {
            Some(it) if it.is_metered && self.keepers.len() > 2 => METERED_REFRESH,
            Some(it) => self.interval.max(cx.short_slack(&it.peer).times(3)),
            None => self.interval,
        }
    }

    /// The OFFER that asks a keeper to keep its entry for this many minutes.
    fn offer(&self, cx: &dyn Context, nonce: u64, minutes: u8) -> Vec<u8> {
        let grant = match &self.grant {
            Some(grant) => Some(grant.clone()),
            None if self.name.owner.is_some() => grant_to_provide(cx, self.name),
            None => None,
        };
        payload(&Frame::Offer {
            nonce,
            service: self.name.service,
            minutes,
            tags: &self.tags,
            grant: grant.as_ref().map_or(&[], Grant::as_bytes),
        })
    }
}

/// The result of a lookup that another room has started.
#[derive(Debug)]
pub(crate) struct Finding {
    /// What [`Directory::look_for`] has returned.
    pub(crate) lookup: u64,
    pub(crate) providers: Vec<PublicKey>,
}

#[derive(Debug)]
pub(crate) struct Directory {
    keeper: Keeper,
    listings: Vec<Listing>,
    lookups: Vec<Lookup>,
    rng: Drbg,
}

impl Directory {
    pub(crate) fn new(rng: Drbg) -> Self {
        Self {
            keeper: Keeper::default(),
            listings: Vec::new(),
            lookups: Vec::new(),
            rng,
        }
    }

    /// What it keeps for others needs no timer.
    pub(crate) const fn is_idle(&self) -> bool {
        self.listings.is_empty() && self.lookups.is_empty()
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let refreshes = self.listings.iter().map(|listing| listing.refresh_at);
        let steps = self.lookups.iter().map(Lookup::deadline);
        steps.chain(refreshes).min()
    }

    /// Lists this node under a name from now on.
    pub(crate) fn list(
        &mut self,
        cx: &dyn Context,
        name: Name,
        tags: &[String],
        grant: Option<&Hex>,
    ) -> Result<(), RequestError> {
        let tags = join_tags(tags)?;
        let grant = grant.map(Hex::to_grant).transpose()?;
        let entry = Entry {
            provider: cx.address(),
            tags: &tags,
            grant: grant.as_ref().map_or(&[], Grant::as_bytes),
        };
        let signs_its_own = grant.is_none() && name.owner == Some(cx.address());
        if !signs_its_own && Name::of_entry(name.service, &entry, cx.time()) != Some(name) {
            return Err(RequestError::coded(
                Code::NotPermitted,
                format!(
                    "only a name with an owner takes a grant, and listing it needs the owner's valid grant with the right {PROVIDE}"
                ),
            ));
        }
        self.listings.push(Listing {
            name,
            tags,
            grant,
            refresh_at: cx.now(),
            interval: FIRST_REFRESH,
            keepers: Vec::new(),
        });
        Ok(())
    }

    /// Ends a listing, if there is one.
    pub(crate) fn withdraw(&mut self, cx: &dyn Context, name: Name) {
        let Some(at) = self
            .listings
            .iter()
            .position(|listing| listing.name == name)
        else {
            return;
        };
        let listing = self.listings.remove(at);
        // Without room the keepers are not told, and the entry expires.
        if self.lookups.len() < MAX_LOOKUPS {
            self.offer(cx, &listing, 0);
        }
    }

    /// Ends all listings, without a search for their keepers, for which a node that stops has no time. Returns whether
    /// there were any. Spec SRV-23.
    pub(crate) fn leave(&mut self, cx: &mut dyn Context) -> bool {
        self.lookups
            .retain(|lookup| !matches!(lookup.purpose, Purpose::Offer));
        let listings = core::mem::take(&mut self.listings);
        for listing in &listings {
            let withdrawal = listing.offer(cx, self.rng.next_u64(), 0);
            for keeper in &listing.keepers {
                cx.send_loose(*keeper, &withdrawal);
            }
        }
        !listings.is_empty()
    }

    /// Asks the keepers to keep an entry for this many minutes.
    fn offer(&mut self, cx: &dyn Context, listing: &Listing, minutes: u8) {
        let name = listing.name;
        let nonce = self.rng.next_u64();
        let payload = listing.offer(cx, nonce, minutes);
        // An earlier offer must not undo this one.
        let is_earlier = |old: &Lookup| old.name == name && matches!(old.purpose, Purpose::Offer);
        self.lookups.retain(|old| !is_earlier(old));
        let lookup = Lookup::new(cx.now(), nonce, name, Purpose::Offer, payload);
        self.lookups.push(lookup);
    }

    /// Looks for providers, which are the reply to the request.
    pub(crate) fn find(
        &mut self,
        cx: &dyn Context,
        id: RequestId,
        request: &request::Find,
    ) -> Result<(), RequestError> {
        let name = Name::parse(&request.service)?;
        self.begin_lookup(cx, name, &request.tags, Some(id))?;
        Ok(())
    }

    /// Looks for providers on behalf of another room. Returns the number by which it knows the [`Finding`].
    /// Those who want the same providers at the same time share one lookup.
    pub(crate) fn look_for(
        &mut self,
        cx: &dyn Context,
        name: Name,
        tags: &[String],
    ) -> Result<u64, RequestError> {
        let joined = join_tags(tags)?;
        let is_same = |lookup: &&Lookup| match &lookup.purpose {
            Purpose::List { tags, request } => {
                lookup.name == name && *tags == joined && request.is_none()
            }
            Purpose::Offer | Purpose::Locate { .. } => false,
        };
        match self.lookups.iter().find(is_same) {
            Some(lookup) => Ok(lookup.nonce),
            None => self.begin_lookup(cx, name, tags, None),
        }
    }

    fn begin_lookup(
        &mut self,
        cx: &dyn Context,
        name: Name,
        tags: &[String],
        request: Option<RequestId>,
    ) -> Result<u64, RequestError> {
        let tags = join_tags(tags)?;
        let nonce = self.rng.next_u64();
        if self.lookups.len() >= MAX_LOOKUPS {
            return Err(Refusal::Backpressure.into());
        }
        let payload = payload(&Frame::List {
            nonce,
            service: name.service,
            tags: &tags,
            owner: name.owner,
        });
        let purpose = Purpose::List { tags, request };
        let lookup = Lookup::new(cx.now(), nonce, name, purpose, payload);
        self.lookups.push(lookup);
        Ok(nonce)
    }

    pub(crate) fn cancel(&mut self, id: RequestId) {
        self.lookups.retain(|lookup| match lookup.purpose {
            Purpose::List { request, .. } => request != Some(id),
            Purpose::Offer | Purpose::Locate { .. } => true,
        });
    }

    /// Spec SRV-13.
    pub(crate) fn on_frame(&mut self, cx: &mut dyn Context, from: PublicKey, frame: Frame<'_>) {
        let now = cx.now();
        match frame {
            Frame::Offer {
                nonce,
                service,
                minutes,
                tags,
                grant,
            } => {
                let entry = Entry {
                    provider: from,
                    tags,
                    grant,
                };
                if let Some(name) = Name::of_entry(service, &entry, cx.time()) {
                    let until = now.plus(Span::from_secs(60 * u64::from(minutes)));
                    self.keeper.keep(now, name, entry, until);
                }
                let entries = Vec::new();
                cx.send_loose(from, &payload(&Frame::Entries { nonce, entries }));
            }
            Frame::List {
                nonce,
                service,
                tags,
                owner,
            } => {
                let turn = self.rng.below(TURNS) as usize;
                let entries = self.keeper.list(now, Name { service, owner }, tags, turn);
                cx.send_loose(from, &payload(&Frame::Entries { nonce, entries }));
            }
            Frame::Entries { nonce, entries } => {
                self.on_entries(cx, from, nonce, &entries);
            }
        }
    }

    fn on_entries(&mut self, cx: &dyn Context, from: PublicKey, nonce: u64, entries: &[Entry<'_>]) {
        let Some(lookup) = self.lookups.iter_mut().find(|lookup| lookup.nonce == nonce) else {
            return;
        };
        lookup.on_entries(cx, from, entries);
        let is_offered = |listing: &&mut Listing| listing.name == lookup.name;
        if matches!(lookup.purpose, Purpose::Offer)
            && let Some(listing) = self.listings.iter_mut().find(is_offered)
        {
            listing.note_keeper(from);
        }
    }

    /// Takes a member of the ring that the core has found for the search with this tag.
    pub(crate) fn note_member(&mut self, tag: u32, member: [u8; 32]) {
        let Ok(member) = PublicKey::from_bytes(member) else {
            return;
        };
        for lookup in &mut self.lookups {
            if lookup.note_member(tag, member) {
                return;
            }
        }
    }

    /// Refreshes the listings and lets the lookups go on. Returns the results that other rooms wait for.
    pub(crate) fn run(&mut self, cx: &mut dyn Context) -> Vec<Finding> {
        self.refresh_listings(cx);
        let mut findings = Vec::new();
        // From the end, since one that has ended is removed.
        for at in (0..self.lookups.len()).rev() {
            if self.lookups[at].run(cx) {
                continue;
            }
            let ended = self.lookups.remove(at);
            match ended.purpose {
                Purpose::Offer => {}
                Purpose::Locate { asker, nonce } => {
                    let points = ended.keepers_for(cx, &asker);
                    locate::send(cx, asker, &Location::Keepers { nonce, points });
                }
                Purpose::List {
                    request: Some(request),
                    ..
                } => cx.reply(request, Ok(Reply::Providers(ended.found))),
                Purpose::List { request: None, .. } => findings.push(Finding {
                    lookup: ended.nonce,
                    providers: ended.found.iter().map(|found| found.address.0).collect(),
                }),
            }
        }
        findings
    }

    /// Spec SRV-25.
    pub(crate) fn on_return(&mut self, now: Instant) {
        for listing in &mut self.listings {
            listing.refresh_at = now;
        }
    }

    fn refresh_listings(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        let mut listings = core::mem::take(&mut self.listings);
        for listing in &mut listings {
            if listing.refresh_at <= now {
                listing.refresh_at = now.plus(listing.pause(cx));
                listing.interval = listing.interval.times(2).min(LAST_REFRESH);
                self.offer(cx, listing, MAX_MINUTES);
            }
        }
        self.listings = listings;
    }
}

fn payload(frame: &Frame<'_>) -> Vec<u8> {
    let mut payload = live_payload(Port::DIRECTORY, PortHeader::QUIET, 0);
    frame.write(&mut payload);
    payload
}

fn join_tags(tags: &[String]) -> Result<String, RequestError> {
    let text = tags.join(",");
    if !are_tags(&text) {
        return Err(RequestError::input(
            "tags are made of a-z, 0-9, `.`, `_` and `-`, and have at most 64 bytes with a comma between them",
        ));
    }
    Ok(text)
}

/// What lets this node list itself under a name that it owns. There is none if the clock is beyond any expiry.
fn grant_to_provide(cx: &dyn Context, name: Name) -> Option<Grant> {
    let expiry = cx.time().plus(OWN_GRANT_LIFE).as_secs();
    let terms = Terms {
        holder: cx.address(),
        service: name.service,
        rights: PROVIDE,
        expiry: u32::try_from(expiry).ok()?,
        depth: 0,
    };
    Grant::sign(&cx.keys(), None, terms)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::context::bench::Bench;
    use crate::testing::{key, rng};

    /// Runs a directory that is its own only keeper, until it has nothing more to say to itself.
    fn settle(directory: &mut Directory, bench: &mut Bench) -> Vec<Finding> {
        let mut findings = directory.run(bench);
        while let Some(arrived) = bench.news().arrived.pop_front() {
            let frame = Frame::parse(&arrived.payload[PortHeader::LEN..]).unwrap();
            directory.on_frame(bench, arrived.from, frame);
            findings.extend(directory.run(bench));
        }
        findings
    }

    #[test]
    fn an_owner_is_found_under_its_name_until_it_withdraws() {
        let bench = &mut Bench::new(1);
        let mut directory = Directory::new(rng());
        let name = Name::parse(&format!("printer@{}", key(1))).unwrap();
        let providers = |directory: &mut Directory, bench: &mut Bench| {
            settle(directory, bench);
            directory.look_for(bench, name, &[]).unwrap();
            settle(directory, bench).remove(0).providers
        };

        directory.list(bench, name, &[], None).unwrap();
        assert_eq!(providers(&mut directory, bench), [key(1)]);
        directory.withdraw(bench, name);
        assert_eq!(providers(&mut directory, bench), []);
        assert!(directory.is_idle());
    }
}
