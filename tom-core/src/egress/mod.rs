//! What waits to leave the node: queues for each link, and one for the driver and the application.
//!
//! A job names what to send. It is encoded only when `poll` gives a buffer, so a datagram carries all
//! that is due on its link by then. All jobs live in one slab of fixed size. A job that a table entry owns
//! always finds room, because the slab is sized for one each. Control jobs beyond their share are refused.

mod encoded;
mod job;
mod link;
pub(crate) mod relays;

pub(crate) use encoded::{Encoded, Prepared, emit};
pub(crate) use job::*;
pub(crate) use link::HAS_SPARE_LINKS;
pub(crate) use link::{FRAME_EXTRA, FRAME_FLOOR, Link, LinkRef, Speed, Told};

use crate::api::{Event, LinkId, Ticket};
use crate::bounded::{List, Pool, Slab, Table};
#[cfg(feature = "hybrid")]
use crate::config::CARRIED_BY_ALL;
use crate::flow::{IfHeap, Rooms};
use crate::identity::PublicKey;
use crate::time::Instant;
use crate::wire::{Class, Ping, Reference};

/// Which of a link's queues: lower numbers leave first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Queue {
    Control = 0,
    Normal = 1,
    Bulk = 2,
}

/// The queue for a class. A link's control frames go before all classes.
pub(crate) fn queue(class: Class) -> Queue {
    match class {
        Class::Control | Class::Interactive | Class::Normal => Queue::Normal,
        Class::Bulk => Queue::Bulk,
    }
}

/// The small state beside the tables.
#[derive(Clone, Debug)]
pub(crate) struct EgressState {
    ready: List,
    local: List,
    next_ticket: u32,
    pub(crate) rooms: IfHeap<Rooms>,
}

impl EgressState {
    /// Empty queues.
    pub(crate) const fn new() -> Self {
        Self {
            ready: List::new(),
            local: List::new(),
            next_ticket: 0,
            rooms: Rooms::EMPTY,
        }
    }
}

/// Links, queues and payload blocks: what every concern may use.
pub(crate) struct Egress<'a> {
    pub(crate) links: Table<'a, Link>,
    pub(crate) jobs: Slab<'a, Job>,
    pub(crate) pool: Pool<'a>,
    pub(crate) state: &'a mut EgressState,
}

/// The jobs that one input may need, besides those owned by table entries.
pub(crate) const JOBS_PER_INPUT: u32 = 8;
/// Jobs that blocked links may never use, so that an input always fits after a drain.
const RESERVED_JOBS: u32 = 2 * JOBS_PER_INPUT;

impl Egress<'_> {
    /// Whether the outputs of one more input are sure to fit. Spec MEM-6.
    pub(crate) fn has_room(&self) -> bool {
        self.jobs.free() >= JOBS_PER_INPUT
    }

    /// Whether outputs are probably waiting. A ready link may turn out to have none.
    pub(crate) const fn waits(&self) -> bool {
        !(self.state.local.is_empty() && self.state.ready.is_empty())
    }

    /// The link behind a reference, unless it is gone.
    pub(crate) fn link(&self, at: LinkRef) -> Option<&Link> {
        self.links.get(at.idx).filter(|link| link.id == at.id)
    }

    /// The link behind a reference, to change it.
    pub(crate) fn link_mut(&mut self, at: LinkRef) -> Option<&mut Link> {
        self.links.get_mut(at.idx).filter(|link| link.id == at.id)
    }

    /// Whether a link is up and passes a test.
    #[inline]
    pub(crate) fn link_is(&self, at: LinkRef, test: impl FnOnce(&Link) -> bool) -> bool {
        self.link(at).is_some_and(test)
    }

    /// The links that `which` selects, oldest first.
    pub(crate) fn links_where(
        &self,
        which: impl Fn(&Link) -> bool,
    ) -> impl Iterator<Item = (LinkRef, &Link)> {
        let links = self.links.iter().filter(move |(_, link)| which(link));
        links.map(|(idx, link)| (LinkRef { idx, id: link.id }, link))
    }

    /// The link the driver calls `id`.
    pub(crate) fn find(&self, id: LinkId) -> Option<LinkRef> {
        self.links.find(&id.0).map(|idx| LinkRef { idx, id })
    }

    /// Queues a job for a link. Returns `false` if the link is gone or over its share. Spec MEM-3.
    #[inline(always)]
    pub(crate) fn push(&mut self, at: LinkRef, queue: Queue, job: impl Into<LinkJob>) -> bool {
        self.push_job(at, queue, job.into())
    }

    /// Queues a control frame, which leaves before all envelopes.
    #[inline(always)]
    pub(crate) fn push_control(&mut self, at: LinkRef, job: impl Into<LinkJob>) -> bool {
        self.push(at, Queue::Control, job)
    }

    pub(crate) fn push_ping(&mut self, at: LinkRef, nonce: u32) {
        let reply = false;
        self.push_control(at, LinkJob::Ping(Ping { nonce, reply }));
    }

    fn push_job(&mut self, at: LinkRef, queue: Queue, job: LinkJob) -> bool {
        let (free, capacity) = (self.jobs.free(), self.jobs.capacity());
        let links = self.links.capacity().max(1);
        let Some(link) = self.links.get_mut(at.idx).filter(|link| link.id == at.id) else {
            return false;
        };
        // A blocked link's jobs do not drain. So all blocked links together must leave room for the
        // next input and for other links. Jobs owned by entries are bounded by their tables.
        let scarce = free < capacity / 4 * 3;
        let share = match (link.blocked, queue) {
            (true, Queue::Control) if scarce => (capacity / (4 * links)).max(2),
            (true, Queue::Control | Queue::Normal | Queue::Bulk) | (false, _) => {
                (capacity / 2).max(16)
            }
        };
        let reserve = if link.blocked { RESERVED_JOBS } else { 2 };
        if link.queued >= share || free < reserve {
            return false;
        }
        self.append(at, queue, job)
    }

    #[cfg_attr(feature = "heap", inline(always))]
    fn append(&mut self, at: LinkRef, queue: Queue, job: LinkJob) -> bool {
        let Some(link) = self.links.get_mut(at.idx).filter(|link| link.id == at.id) else {
            return false;
        };
        let Some(list) = link.queues.get_mut(queue as usize) else {
            return false;
        };
        if self.jobs.push_back(list, Job::Link(job)).is_err() {
            return false;
        }
        link.queued += 1;
        if !link.ready && !link.blocked {
            link.ready = self
                .jobs
                .push_back(&mut self.state.ready, Job::Ready(at))
                .is_ok();
        }
        true
    }

    /// Marks a link as blocked. Drops its receipts if they would crowd out other links, because a
    /// lost receipt only costs time.
    pub(crate) fn block(&mut self, at: LinkRef) {
        let Some(link) = self.link_mut(at) else {
            return;
        };
        link.blocked = true;
        for _ in 0..link.queued {
            if self.jobs.free() >= RESERVED_JOBS {
                return;
            }
            match self.front(at) {
                Some((Queue::Control, job @ (LinkJob::Hello | LinkJob::Observed))) => {
                    self.pop(at, Queue::Control);
                    self.append(at, Queue::Control, job);
                }
                Some((Queue::Control, _)) => {
                    self.pop(at, Queue::Control);
                }
                Some((Queue::Normal | Queue::Bulk, _)) | None => return,
            }
        }
    }

    /// Queues a job for the driver or the application. Returns `false` if there is no room.
    pub(crate) fn push_local(&mut self, job: LocalJob) -> bool {
        self.jobs
            .push_back(&mut self.state.local, Job::Local(job))
            .is_ok()
    }

    /// Removes one of our messages from a link's queues.
    pub(crate) fn withdraw(&mut self, at: LinkRef, reference: Reference) {
        self.withdraw_if(
            at,
            |job| matches!(job, Job::Link(LinkJob::Delivery(own)) if own.reference == reference),
        );
    }

    /// Removes a copy from a link's queues.
    pub(crate) fn withdraw_copy(&mut self, at: LinkRef, serial: u32) {
        self.withdraw_if(at, |job| job.is_copy(serial));
    }

    /// Moves a copy to the front of its queue. False: it is not in that queue.
    pub(crate) fn promote(&mut self, at: LinkRef, queue: Queue, serial: u32) -> bool {
        let Some(list) = self
            .links
            .get_mut(at.idx)
            .and_then(|link| link.queues.get_mut(queue as usize))
        else {
            return false;
        };
        let mut carried = self
            .jobs
            .iter(list)
            .find(|job| job.is_copy(serial))
            .copied();
        let found = carried.is_some();
        self.jobs.retain(list, |job| {
            carried = carried
                .map(|moved| core::mem::replace(job, moved))
                .filter(|moved| !moved.is_copy(serial));
            true
        });
        found
    }

    fn withdraw_if(&mut self, at: LinkRef, which: impl Fn(&Job) -> bool) {
        let Some(link) = self.links.get_mut(at.idx).filter(|link| link.id == at.id) else {
            return;
        };
        let before = self.jobs.free();
        for list in &mut link.queues {
            self.jobs.retain(list, |job| !which(job));
        }
        let gone = self.jobs.free().saturating_sub(before);
        link.queued = link.queued.saturating_sub(gone);
    }

    /// Queues an event for the application, if there is room.
    pub(crate) fn notify(&mut self, event: Event) {
        self.push_local(LocalJob::Notify(event));
    }

    /// The next job for the application side.
    pub(crate) fn pop_local(&mut self) -> Option<LocalJob> {
        let Job::Local(job) = self.jobs.pop_front(&mut self.state.local)? else {
            return None;
        };
        Some(job)
    }

    /// The next link with work that may send, taken off the list.
    #[cfg_attr(feature = "heap", inline(always))]
    pub(crate) fn pop_ready(&mut self) -> Option<LinkRef> {
        while let Some(job) = self.jobs.pop_front(&mut self.state.ready) {
            let Job::Ready(at) = job else { continue };
            let Some(link) = self.link_mut(at) else {
                continue;
            };
            link.ready = false;
            if !link.blocked && link.queued > 0 {
                return Some(at);
            }
        }
        None
    }

    /// Puts a link back on the list when work is left.
    #[cfg_attr(feature = "heap", inline(always))]
    pub(crate) fn requeue(&mut self, at: LinkRef) {
        let Some(link) = self.links.get_mut(at.idx).filter(|link| link.id == at.id) else {
            return;
        };
        if !link.ready && !link.blocked && link.queued > 0 {
            link.ready = self
                .jobs
                .push_back(&mut self.state.ready, Job::Ready(at))
                .is_ok();
        }
    }

    /// A link's next job, and its queue.
    #[cfg_attr(feature = "heap", inline(always))]
    pub(crate) fn front(&self, at: LinkRef) -> Option<(Queue, LinkJob)> {
        let link = self.link(at)?;
        for queue in [Queue::Control, Queue::Normal, Queue::Bulk] {
            let job = link
                .queues
                .get(queue as usize)
                .and_then(|list| self.jobs.peek_front(list));
            if let Some(Job::Link(job)) = job {
                return Some((queue, *job));
            }
        }
        None
    }

    /// Takes the first job off one of a link's queues.
    pub(crate) fn pop(&mut self, at: LinkRef, queue: Queue) -> Option<LinkJob> {
        let link = self.links.get_mut(at.idx).filter(|link| link.id == at.id)?;
        let list = link.queues.get_mut(queue as usize)?;
        let Job::Link(job) = self.jobs.pop_front(list)? else {
            return None;
        };
        link.queued = link.queued.saturating_sub(1);
        Some(job)
    }

    /// A fresh ticket for a transmission over link `at`.
    pub(crate) fn ticket(&mut self, at: LinkRef) -> Ticket {
        self.state.next_ticket = self.state.next_ticket.wrapping_add(1);
        Ticket {
            link: at.id,
            number: self.state.next_ticket,
        }
    }

    /// Adds a sample of the link's round-trip time.
    pub(crate) fn saw_rtt(&mut self, at: LinkRef, sent: Instant, now: Instant) {
        if let Some(link) = self.link_mut(at) {
            link.saw_rtt(now.since(sent));
        }
    }

    /// The oldest link to a peer that is not spare, or else the best spare one. Spec CAR-21.
    #[inline]
    pub(crate) fn best_link_to(&self, peer: &PublicKey) -> Option<LinkRef> {
        let links = self.links.iter();
        let to_peer = links.filter(|(_, link)| link.peer == *peer);
        let cost = |link: &Link| {
            link.is_spare()
                .then(|| (link.is_metered(), link.patience(0)))
        };
        let (idx, link) = to_peer.min_by_key(|(_, link)| cost(link))?;
        Some(LinkRef { idx, id: link.id })
    }

    /// Whether no link is fit for an exchange of keys.
    #[cfg(feature = "hybrid")]
    pub(crate) fn lacks_fast_link(&self) -> bool {
        let mut links = self.links.values();
        links.all(|link| link.is_scarce() || link.max_frame < CARRIED_BY_ALL)
    }
}
