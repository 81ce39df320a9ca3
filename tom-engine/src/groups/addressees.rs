//! The members at a view of the roster, and what their number and their devices allow. Spec: groups, "Roster".

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use tom_core::api::Policy;
use tom_core::identity::PublicKey;

use crate::api::RequestError;
use crate::context::Context;
use crate::wire::group::MAX_BODY;
use crate::wire::roster::{COMPUTER, Member, ON_RADIO, Roster, SERVER, ShortId};

/// With more members than this, posts go through a hub. Spec GRP-12.
pub(super) const MAX_DIRECT: usize = 8;
/// The longest body, and the most members, if any member is on a radio. Spec: groups, "Limits".
const MAX_BODY_WITH_RADIO: usize = 800;
const MAX_MEMBERS_WITH_RADIO: usize = 16;
/// Otherwise the best device limits the members: it ranks first, so it is the hub that sends a copy to each.
const MAX_MEMBERS_WITH_PHONE: usize = 64;
const MAX_MEMBERS_WITH_COMPUTER: usize = 512;
const MAX_MEMBERS_WITH_SERVER: usize = 1_000;
/// Working out the members at a view reads the whole roster, so the last few results are remembered.
const MAX_VIEWS: usize = 4;

/// The members at one view.
#[derive(Debug, Default)]
pub(super) struct Addressees {
    /// In the order of their keys. A member's place here is its number.
    pub(super) members: Vec<Member>,
    /// Their numbers, in the order of rank.
    pub(super) ranking: Vec<usize>,
    /// Tells this list from every other that its group has worked out, even for the same view.
    pub(super) serial: u64,
}

impl Addressees {
    pub(super) fn number_of(&self, key: &PublicKey) -> Option<usize> {
        self.members
            .binary_search_by_key(key, |member| member.key)
            .ok()
    }

    pub(super) fn get(&self, key: &PublicKey) -> Option<&Member> {
        self.members.get(self.number_of(key)?)
    }

    pub(super) fn keys_by_rank(&self) -> impl Iterator<Item = PublicKey> {
        self.ranking.iter().map(|number| self.members[*number].key)
    }

    fn has_radio(&self) -> bool {
        self.members.iter().any(|member| member.class == ON_RADIO)
    }

    fn best_class(&self) -> Option<u8> {
        self.members.iter().map(|member| member.class).max()
    }

    pub(super) fn max_body(&self) -> usize {
        if self.has_radio() {
            MAX_BODY_WITH_RADIO
        } else {
            MAX_BODY
        }
    }

    /// Whether they are too many for a stored copy each. Spec GRP-12.
    pub(super) fn are_many(&self) -> bool {
        self.members.len() > MAX_DIRECT
    }

    /// Whether this node's posts go through a hub. Spec GRP-12, HYB-23.
    pub(super) fn needs_hub(&self, cx: &dyn Context) -> bool {
        // A hub might pass them on classically.
        if cx.settings().hybrid == Some(Policy::Require) {
            return false;
        }
        if self.are_many() {
            return true;
        }
        // An author on a radio sends one copy in place of several, if a better device can pass it on.
        let is_on_radio = self
            .get(&cx.address())
            .is_some_and(|member| member.class == ON_RADIO);
        let has_several_readers = self.members.len() > 2;
        is_on_radio && has_several_readers && self.best_class() >= Some(COMPUTER)
    }

    /// Checks that this many more members fit. The class of a newcomer counts if it is known.
    pub(super) fn check_room(
        &self,
        newcomers: usize,
        new_class: Option<u8>,
    ) -> Result<(), RequestError> {
        let most = if self.has_radio() || new_class == Some(ON_RADIO) {
            MAX_MEMBERS_WITH_RADIO
        } else {
            match self.best_class().max(new_class) {
                Some(SERVER) => MAX_MEMBERS_WITH_SERVER,
                Some(COMPUTER) => MAX_MEMBERS_WITH_COMPUTER,
                _ => MAX_MEMBERS_WITH_PHONE,
            }
        };
        if self.members.len() + newcomers > most {
            return Err(RequestError::GroupFull { most: most as u32 });
        }
        Ok(())
    }
}

#[derive(Debug)]
struct KnownView {
    heads: Vec<ShortId>,
    addressees: Arc<Addressees>,
}

/// The views that were last worked out, newest first. The posts at one view share its list of members.
#[derive(Debug, Default)]
pub(super) struct Views {
    known: VecDeque<KnownView>,
    last_serial: u64,
}

impl Views {
    /// The members at a view, unless the roster lacks one of its heads.
    pub(super) fn at(&mut self, roster: &Roster, view: &[ShortId]) -> Option<Arc<Addressees>> {
        if let Some(known) = self.known.iter().find(|known| known.heads == view) {
            return Some(known.addressees.clone());
        }
        let members = roster.members(view)?;
        let ranking = roster.ranking(&members);
        self.last_serial += 1;
        let addressees = Arc::new(Addressees {
            members,
            ranking,
            serial: self.last_serial,
        });
        self.known.truncate(MAX_VIEWS - 1);
        self.known.push_front(KnownView {
            heads: view.into(),
            addressees: addressees.clone(),
        });
        Some(addressees)
    }

    /// The one before the newest. Only a planted bug asks for it.
    pub(super) fn previous(&self) -> Option<&Addressees> {
        self.known.get(1).map(|known| &*known.addressees)
    }
}
