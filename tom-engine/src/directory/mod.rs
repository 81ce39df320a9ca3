//! Listing a service under its name, and finding its providers. Spec: services, "Directory".

mod keeper;
mod lookup;

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::entropy::Drbg;
use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::port::PortHeader;

use crate::Engine;
use crate::api::{Hex, RequestError, RequestId};
use crate::ports::{Port, live_payload};
use crate::services::parse_grant;
use crate::wire::directory::{Entry, Frame, MAX_MINUTES, are_tags};
use crate::wire::grant::{Grant, PROVIDE};
use crate::wire::name::ServiceId;
use keeper::Keeper;
use lookup::Lookup;

/// The most lookups that the application may have under way.
const MAX_LOOKUPS: usize = 256;
const FIRST_REFRESH: Span = Span::from_secs(5);
const LAST_REFRESH: Span = Span::from_secs(600);

/// A name in the directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Topic {
    pub(crate) service: ServiceId,
    pub(crate) owner: Option<PublicKey>,
}

/// One of this node's services that is listed.
#[derive(Debug)]
struct Listing {
    topic: Topic,
    tags: String,
    grant: Option<Grant>,
    refresh_at: Instant,
    interval: Span,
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

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let refreshes = self.listings.iter().map(|listing| listing.refresh_at);
        self.lookups
            .iter()
            .map(Lookup::deadline)
            .chain(refreshes)
            .min()
    }

    pub(crate) fn cancel(&mut self, request: RequestId) {
        self.lookups
            .retain(|lookup| lookup.request != Some(request));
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

impl<K: Keys> Engine<K> {
    /// The name under which an entry may stand. Spec SRV-14.
    fn topic_of(&self, service: ServiceId, entry: &Entry<'_>) -> Option<Topic> {
        if entry.grant.is_empty() {
            return Some(Topic {
                service,
                owner: None,
            });
        }
        let grant = Grant::parse(entry.grant)?;
        let terms = grant.last().terms;
        let holds = terms.service == service
            && terms.holder == entry.provider
            && terms.rights & PROVIDE != 0
            && self.time().as_secs() < terms.expiry.into();
        holds.then(|| Topic {
            service,
            owner: Some(grant.issuer()),
        })
    }

    pub(crate) fn offer_in_directory(
        &mut self,
        topic: Topic,
        tags: &[String],
        grant: Option<&Hex>,
    ) -> Result<(), RequestError> {
        let (tags, grant) = (join_tags(tags)?, grant.map(parse_grant).transpose()?);
        let entry = Entry {
            provider: self.address(),
            tags: &tags,
            grant: grant.as_ref().map_or(&[], Grant::as_bytes),
        };
        if (grant.is_some() || topic.owner != Some(self.address()))
            && self.topic_of(topic.service, &entry) != Some(topic)
        {
            return Err(RequestError::input(format!(
                "only a name with an owner takes a grant, and listing it needs the owner's valid grant with the right {PROVIDE}"
            )));
        }
        self.directory.listings.push(Listing {
            topic,
            tags,
            grant,
            refresh_at: self.now,
            interval: FIRST_REFRESH,
        });
        Ok(())
    }

    pub(crate) fn withdraw_from_directory(&mut self, topic: Topic) {
        let listings = &mut self.directory.listings;
        if let Some(listing) = listings
            .iter()
            .position(|listing| listing.topic == topic)
            .map(|at| listings.remove(at))
            && self.directory.lookups.len() < MAX_LOOKUPS
        {
            self.send_offer(&listing, 0);
        }
    }

    fn send_offer(&mut self, listing: &Listing, minutes: u8) {
        let (topic, nonce) = (listing.topic, self.directory.rng.next_u64());
        let grant = listing
            .grant
            .clone()
            .or_else(|| topic.owner.and_then(|_| self.grant_to_provide(topic)));
        let frame = Frame::Offer {
            nonce,
            service: topic.service,
            minutes,
            tags: &listing.tags,
            grant: grant.as_ref().map_or(&[], Grant::as_bytes),
        };
        self.directory
            .lookups
            .retain(|lookup| lookup.topic != topic || lookup.tags.is_some());
        self.directory
            .lookups
            .push(Lookup::new(self.now, nonce, topic, payload(&frame), None));
    }

    /// Starts a lookup, and returns its number. Without a request, its result goes to an attempt.
    pub(crate) fn look_for(
        &mut self,
        topic: Topic,
        tags: &[String],
        request: Option<RequestId>,
    ) -> Result<u64, RequestError> {
        let (tags, nonce) = (join_tags(tags)?, self.directory.rng.next_u64());
        if self.directory.lookups.len() >= MAX_LOOKUPS {
            return Err(Refusal::Backpressure.into());
        }
        let payload = payload(&Frame::List {
            nonce,
            service: topic.service,
            tags: &tags,
            owner: topic.owner,
        });
        let mut lookup = Lookup::new(self.now, nonce, topic, payload, Some(tags));
        lookup.request = request;
        self.directory.lookups.push(lookup);
        Ok(nonce)
    }

    fn refresh_listings(&mut self) {
        let (now, mut listings) = (self.now, core::mem::take(&mut self.directory.listings));
        for listing in listings
            .iter_mut()
            .filter(|listing| listing.refresh_at <= now)
        {
            listing.refresh_at = now.plus(listing.interval);
            listing.interval = listing.interval.times(2).min(LAST_REFRESH);
            self.send_offer(listing, MAX_MINUTES);
        }
        self.directory.listings = listings;
    }

    /// Spec SRV-13.
    pub(crate) fn on_directory_frame(&mut self, from: PublicKey, bytes: &[u8]) {
        let now = self.now;
        let answer = match Frame::parse(bytes) {
            Some(Frame::Offer {
                nonce,
                service,
                minutes,
                tags,
                grant,
            }) => {
                let entry = Entry {
                    provider: from,
                    tags,
                    grant,
                };
                if let Some(topic) = self.topic_of(service, &entry) {
                    self.directory.keeper.keep(
                        now,
                        topic,
                        entry,
                        now.plus(Span::from_secs(60 * u64::from(minutes))),
                    );
                }
                payload(&Frame::Entries {
                    nonce,
                    entries: Vec::new(),
                })
            }
            Some(Frame::List {
                nonce,
                service,
                tags,
                owner,
            }) => {
                let turn = self.directory.rng.below(1 << 16) as usize;
                payload(&Frame::Entries {
                    nonce,
                    entries: self
                        .directory
                        .keeper
                        .list(now, Topic { service, owner }, tags, turn),
                })
            }
            Some(Frame::Entries { nonce, entries }) => {
                return self.on_entries(from, nonce, &entries).unwrap_or_default();
            }
            None => return,
        };
        self.send_loose(from, &answer);
    }
}
