//! Active neighbours, whose links both ends keep up: their lists, how far each is trusted, and the frames that wait
//! for them. `ring` decides who they are. Spec: overlay, "Neighbours".

mod link;
mod list;
mod queue;
mod trust;

pub(crate) use link::{
    FEATURES, GREET_AGAIN, LinkState, MailBudget, REFUSED, TAKES_PART, block_of, greet_again,
    idlest, is_spent, may_hash, may_request, may_send_mail, may_send_peer_record, seen_at,
};
pub(crate) use list::{head, sector};
pub(crate) use trust::{SUSPECT, Trust};

use crate::context::Context;
use crate::egress::LinkRef;
use crate::open::maker::Maker;
use crate::time::Instant;
use crate::wire::Handle;
use crate::wire::open::{LinksHead, Listed, MAX_LISTED, Slots};
use list::OwnList;
use queue::QueuedFrame;

/// The most frames that wait for their links.
const QUEUED_FRAMES: u32 = 128;

/// The other end of an active link.
#[derive(Clone, Debug)]
pub(crate) struct Neighbour {
    pub(crate) at: LinkRef,
    pub(crate) handle: Handle,
    /// Whether it needs this link.
    pub(crate) keeps: bool,
    /// Whether it asked for the link with NEED.
    pub(crate) urgent: bool,
    /// Its confirmed position, if it is a member.
    pub(crate) position: Option<u64>,
    pub(crate) server: bool,
    pub(crate) trust: Trust,
    /// Its list, up to the last slot that it has used.
    pub(crate) list: heapless::Vec<Listed, MAX_LISTED>,
    /// The version of that list, or 0 if it has to be sent again.
    pub(crate) version: u32,
    /// The version of our list that it was sent, when, and with which `keep`.
    pub(crate) sent: u32,
    pub(crate) sent_at: Instant,
    pub(crate) sent_keep: bool,
    /// Whether it is to get LINKS even if the list has not changed.
    pub(crate) owed: bool,
}

keyed! { Neighbour, |neighbour| -> u32 { neighbour.at.id.0 } }

impl Neighbour {
    pub(crate) fn new(at: LinkRef, handle: Handle, now: Instant) -> Self {
        Self {
            at,
            handle,
            keeps: false,
            urgent: false,
            position: None,
            server: false,
            trust: Trust::default(),
            list: heapless::Vec::new(),
            version: 0,
            sent: 0,
            sent_at: now,
            sent_keep: false,
            owed: false,
        }
    }

    /// Its position, unless it is suspected of dropping messages. Spec RNG-28.
    pub(crate) fn trusted_position(&self) -> Option<u64> {
        self.position.filter(|_| !self.trust.is_suspect())
    }

    /// Whether it is a member that has been there for a day and behaves. Spec: merit, "Who validates".
    pub(crate) fn is_established(&self, cx: &Context<'_>) -> bool {
        self.trusted_position().is_some()
            && cx
                .out
                .link_is(self.at, |link| link.open.accounts.is_past_probation())
    }

    /// The slot of its list that names a node.
    pub(crate) fn names(&self, handle: Handle) -> Option<&Listed> {
        self.list
            .iter()
            .find(|listed| listed.head == head(handle) && listed.delay != 0)
    }

    /// Spec RNG-18.
    pub(crate) fn apply(&mut self, head: &LinksHead<'_>, slots: Slots<'_>) {
        self.keeps = head.keep;
        if head.resend {
            self.sent = 0;
        }
        if head.since == 0 {
            self.list.clear();
        }
        let complete = head.since <= self.version;
        self.version = if complete { head.version } else { 0 };
        for (slot, listed) in slots {
            let _bounded = self
                .list
                .resize_default(self.list.len().max(usize::from(slot) + 1));
            if let Some(old) = self.list.get_mut(usize::from(slot)) {
                *old = listed;
            }
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    pub(crate) list: OwnList,
    /// The number of the latest queued frame.
    serial: u32,
}

store! {
    struct Neighbours { pub(crate) table: Table<Neighbour>, queued: Table<QueuedFrame> }
    pub(crate) state: State;
}

impl Store {
    pub(crate) fn new(make: &mut Maker) -> Self {
        Self {
            table: make.scaled_table(MAX_LISTED as u32),
            queued: make.scaled_table(QUEUED_FRAMES),
            state: State::default(),
        }
    }
}

impl Neighbours<'_> {
    pub(crate) fn get(&self, at: LinkRef) -> Option<&Neighbour> {
        self.table.by_key(&at.id.0)
    }

    pub(crate) fn get_mut(&mut self, at: LinkRef) -> Option<&mut Neighbour> {
        self.table.by_key_mut(&at.id.0)
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &Neighbour> + Clone {
        self.table.values()
    }

    /// Whether a link is active, and its neighbour passes a test.
    pub(crate) fn is(&self, at: LinkRef, test: impl FnOnce(&Neighbour) -> bool) -> bool {
        self.get(at).is_some_and(test)
    }

    pub(crate) fn filter(
        &self,
        which: impl Fn(&Neighbour) -> bool + Clone,
    ) -> impl Iterator<Item = &Neighbour> + Clone {
        self.table.filter(which)
    }

    pub(crate) fn len(&self) -> u32 {
        self.table.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.table.is_empty()
    }

    pub(crate) fn contains(&self, handle: Handle) -> bool {
        self.values().any(|neighbour| neighbour.handle == handle)
    }

    /// The links of all neighbours, for a loop that changes the tables.
    pub(crate) fn links(&self) -> heapless::Vec<LinkRef, MAX_LISTED> {
        self.table.values().map(|neighbour| neighbour.at).collect()
    }

    pub(crate) fn is_named_by(&self, at: LinkRef, node: Handle) -> bool {
        self.is(at, |neighbour| neighbour.names(node).is_some())
    }
}
