//! The links over carriers, beside the others. Nothing that is about dials sees them. Spec: carriers, "Spare links".

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use tom_core::api::{LinkId, SpareLink};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::FRAME_HEAD_LEN;

use super::{Link, NOWHERE, Network, TransportKind};
use crate::Peer;
use crate::base::Base;
use crate::sorted::SortedMap;

/// What the core bundles. A carrier cuts it anew.
const MTU: u32 = 1_200;
/// The type of the frame with which an end says where it is. It never reaches the core. Spec CAR-29.
const PLACE: u8 = 0;
const LONGEST_PLACE: usize = 1_024;
/// How often a node looks whether its places have changed.
const LOOK_EVERY: Span = Span::from_secs(30);

impl Link {
    pub(crate) const fn carried(peer: PublicKey, dialed: bool) -> Self {
        Self::new(peer, NOWHERE, dialed, TransportKind::Carrier, MTU)
    }
}

#[derive(Debug)]
struct Told {
    text: String,
    is_metered: bool,
}

/// What the peer of each link knows of this node's places.
#[derive(Debug, Default)]
pub(super) struct Places {
    told: SortedMap<LinkId, Told>,
    pub(super) look_at: Option<Instant>,
}

impl<K: Keys> Network<K> {
    pub(crate) fn add_carried_link(
        &mut self,
        base: &mut Base<K>,
        description: SpareLink,
        link: Link,
    ) {
        let told = Told {
            text: String::new(),
            is_metered: description.is_metered,
        };
        self.places.told.insert(description.link, told);
        self.places.look_at = Some(base.now);
        self.links.live.insert(description.link, link);
        self.links_changed(base);
    }

    pub(crate) fn is_metered(&self, id: LinkId) -> bool {
        crate::HAS_CARRIERS && self.places.told.get(&id).is_some_and(|it| it.is_metered)
    }

    /// Returns its peer.
    pub(crate) fn remove_carried_link(
        &mut self,
        base: &mut Base<K>,
        id: LinkId,
    ) -> Option<PublicKey> {
        self.places.told.remove(&id);
        let link = self.links.live.remove(&id)?;
        self.links_changed(base);
        Some(link.peer)
    }

    /// Tells each guest where this node is, for its invites. A metered link is told only once. Spec CAR-29.
    pub(super) fn tell_places(&mut self, base: &mut Base<K>) {
        if self.places.look_at.take_if(|at| *at <= base.now).is_none()
            || self.places.told.is_empty()
        {
            return;
        }
        self.places.look_at = Some(base.now.plus(LOOK_EVERY));
        let own = self
            .own_peer(base)
            .filter(|own| !own.places().eq([crate::web::NO_HOST]));
        let Some(text) = own
            .map(|own| own.to_string())
            .filter(|it| it.len() <= LONGEST_PLACE)
        else {
            return;
        };
        let len = (text.len() as u16).to_le_bytes();
        let frame: Vec<u8> = [&[PLACE][..], &len, text.as_bytes()].concat();
        for (link, told) in self.places.told.iter_mut() {
            let is_due = told.text != text && (told.text.is_empty() || !told.is_metered);
            if is_due {
                told.text.clone_from(&text);
                // The core's next datagram finds out whether the link is blocked.
                self.carriers.send(base.now, *link, &frame);
            }
        }
    }

    /// Returns false if this is not the frame with the peer's places.
    pub(crate) fn take_place(&mut self, id: LinkId, frame: &[u8]) -> bool {
        if frame.first() != Some(&PLACE) {
            return false;
        }
        let body = frame
            .get(FRAME_HEAD_LEN..)
            .filter(|it| it.len() <= LONGEST_PLACE);
        let place = body.and_then(|body| Peer::parse(str::from_utf8(body).ok()?).ok());
        if let Some(link) = self.links.live.get_mut(&id) {
            link.place = place.filter(|place| place.address == link.peer);
        }
        true
    }
}
