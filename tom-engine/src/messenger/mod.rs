//! All of a node below the rooms: it moves messages between the application, the core, the links and the store.
//!
//! The tables and the logic are in its parts. What makes it a type of its own is *draining*: the core refuses an input
//! while its outputs are in the way, and carrying those out may concern any part. So no part drains the core. Whatever
//! must not be lost is fed from these files:
//!
//! | file | connects |
//! |---|---|
//! | `drain.rs` | the core's outputs to the parts that carry them out |
//! | `send.rs`, `receive.rs`, `spool.rs` | messages that leave, that arrive, and that wait in the store |
//! | `store.rs` | records that are restored or written |
//! | `links.rs`, `carriers.rs` | links that come and go |
//! | `requests.rs` | the requests that give the core a command |
//! | `retired.rs` | the refusal of all that would go to a retired key |
//! | `context.rs` | the rooms |
//!
//! The smaller parts are in this folder:
//!
//! | file | type | has |
//! |---|---|---|
//! | `backlog.rs` | `Backlog` | the messages whose callers wait for room |
//! | `outbox.rs`, `waits.rs` | `Outbox` | the ids and ages of outgoing messages, and what each waits for |
//! | `unkept.rs` | `UnkeptTimer` | the timer for messages that find no holder |
//! | `records.rs`, `confirmed.rs` | `Records` | how far restoring has come, and the confirmations |
//! | `prompt.rs` | `PromptReader` | which port's messages are handled before the disk has them |
//! | `ends.rs` | `Ends` | when the core's records may be removed |
//! | `restored.rs` | `RestoredInbox` | the received messages that were read back, until all have come |
//! | `anchors.rs`, `deposit.rs`, `retry.rs` | `Anchors`, `Deposits`, `RetryDials` | requests that wait |
//! | `inbound.rs` | `Inbound` | a borrow of the parts that a received message passes |
//! | `peering.rs` | `Peering` | a borrow of those that a join or a new contact changes |
//! | `path.rs` | `PeerPath` | a borrow of the core and the links, for the window to one peer |

mod anchors;
mod backlog;
mod carriers;
mod confirmed;
mod context;
mod deposit;
mod drain;
mod ends;
mod inbound;
mod links;
mod outbox;
mod path;
mod peering;
mod prompt;
mod receive;
mod records;
mod requests;
mod restored;
mod retired;
mod retry;
mod send;
mod spool;
mod store;
mod unkept;
mod waits;

use alloc::vec::Vec;

use tom_core::Node;
use tom_core::api::{Command, Input, Verdict};
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::{Refusal, TableName};
use tom_core::identity::{Keys, PublicKey};
use tom_core::storage::Heap;
use tom_core::time::Instant;
use tom_core::wire::MessageId;
use zeroize::Zeroizing;

use crate::Config;
use crate::base::Base;
use crate::contacts::ContactList;
use crate::context::{Live, News};
use crate::groups::Groups;
use crate::links::Network;
use crate::order::Arrivals;
use crate::pacing::Pacing;
use crate::ports::{Ports, Shares};
use crate::rendezvous::Rendezvous;
use crate::spool::MaybeSpool;
use anchors::Anchors;
use backlog::Backlog;
pub(crate) use backlog::{Caller, Submission, submitted};
use deposit::Deposits;
use inbound::Inbound;
use outbox::Outbox;
use peering::Peering;
use records::Records;
pub(crate) use records::{CONFIRMED, CONFIRMED_LIFETIME, Proof};
use restored::RestoredInbox;
use retry::RetryDials;
use unkept::UnkeptTimer;

pub(crate) struct Messenger<K: Keys> {
    pub(crate) base: Base<K>,
    pub(crate) network: Network<K>,
    pub(crate) rendezvous: Rendezvous,
    pub(crate) contacts: ContactList,
    pub(crate) has_ports: bool,
    pub(crate) shares: Shares,
    pub(crate) pacing: Pacing,
    pub(crate) spool: MaybeSpool,
    /// The bytes of received messages in the store beyond which strangers are refused. Spec FLW-39.
    pub(crate) stranger_limit: u64,
    pub(crate) backlog: Backlog,
    pub(crate) live: Live,
    pub(crate) news: News,
    /// The neighbour that has reported a second node with this identity.
    pub(crate) twin: Option<PublicKey>,
    pub(crate) records: Records,
    pub(crate) outbox: Outbox,
    /// The order of the messages that arrive.
    pub(crate) arrivals: Arrivals,
    restored: RestoredInbox,
    unkept: UnkeptTimer,
    deposits: Deposits,
    anchors: Anchors,
    retry_dials: RetryDials,
    /// Holds any output of the core.
    pub(crate) scratch: Zeroizing<Vec<u8>>,
}

impl<K: Keys> Messenger<K> {
    pub(crate) fn new(
        node: Node<Heap, K>,
        keys: K,
        config: &Config,
        seed: &Seed,
        now: Instant,
    ) -> Self {
        let base = Base::new(node, config.stores_decisions, now);
        let is_durable = base.node.settings().durable;
        let inbox = base.capacity(TableName::Inbox);
        let outbox = base.capacity(TableName::Outbox);
        let blocks = base.capacity(TableName::Blocks);
        let mut rendezvous = Rendezvous::new(Drbg::new(seed, "rendezvous"));
        for peer in &config.join.seeds {
            if config.join.friends.contains(&peer.address) {
                rendezvous.note_invite(peer, now);
            }
        }
        Self {
            rendezvous,
            contacts: ContactList::new(base.address(), config),
            has_ports: config.ports,
            shares: Shares::new(inbox, outbox, blocks),
            spool: MaybeSpool::new(config.spool.filter(|_| is_durable)),
            pacing: Pacing::new(config.slows_strangers, now),
            stranger_limit: u64::MAX,
            backlog: Backlog::default(),
            live: Live::new(outbox, blocks),
            news: News::default(),
            twin: None,
            records: Records::new(is_durable, config),
            outbox: Outbox::new(Drbg::new(seed, "ids")),
            arrivals: Arrivals::new(!is_durable),
            restored: RestoredInbox::default(),
            unkept: UnkeptTimer::default(),
            deposits: Deposits::default(),
            anchors: Anchors::default(),
            retry_dials: RetryDials::default(),
            scratch: Zeroizing::default(),
            network: Network::new(&base, keys, config, seed),
            base,
        }
    }

    pub(crate) const fn inbound(&mut self) -> Inbound<'_, K> {
        Inbound {
            base: &mut self.base,
            network: &mut self.network,
            records: &mut self.records,
            restored: &mut self.restored,
            arrivals: &mut self.arrivals,
            spool: &mut self.spool,
            pacing: &mut self.pacing,
            news: &mut self.news,
            stranger_limit: self.stranger_limit,
        }
    }

    pub(crate) const fn peering(&mut self) -> Peering<'_, K> {
        Peering {
            base: &mut self.base,
            network: &mut self.network,
            rendezvous: &mut self.rendezvous,
            contacts: &mut self.contacts,
            pacing: &mut self.pacing,
            retry_dials: &mut self.retry_dials,
            is_restoring: self.records.is_restoring(),
        }
    }

    /// Notes the time of an input.
    pub(crate) fn advance(&mut self, now: Instant) {
        self.base.advance(now);
        self.backlog.may_have_room = true;
    }

    /// Does the next thing that may bring an output, and returns false if there is none. What has arrived comes
    /// before what the core has to say, so that the application frees the inbox early.
    pub(crate) fn step(&mut self) -> bool {
        // A message takes some twenty steps, and in most there is nothing of the first two kinds.
        (self.arrivals.has_ready() && self.take_arrived())
            || (self.network.may_have_noise_event() && self.take_noise_events())
            || self.take_redelivered()
            || self.take_core_output()
            || self.inbound().release_restored()
            || self.move_spooled()
            || self.offer_backlog()
    }

    /// Runs the timers that are due. The core's come last, since the others may have given it work.
    pub(crate) fn tick(&mut self, ports: &Ports, groups: &Groups) {
        let now = self.base.now;
        self.network.tick_noise(now);
        self.take_noise_events();
        if !self.network.carriers.is_unused() {
            self.network.carriers.tick(now, self.base.node.keys());
        }
        for notice in self.arrivals.tick(now) {
            let _reported_again = self.command(notice);
        }
        self.sweep_spool();
        self.records.follow_time(&mut self.base);
        self.base.outputs.writes.tick(now);
        self.base.outputs.fail_overdue_replies(now);
        // These two need a tick first, since the core's ages are those of its last input.
        if self.unkept.is_due(now) {
            self.feed_or_drain(|| Input::Tick);
            self.unkept.report(&mut self.base);
        }
        if self.deposits.is_due(now) {
            self.feed_or_drain(|| Input::Tick);
            if self.deposits.poll(&mut self.base, &self.spool) {
                self.deposit_now();
            }
        }
        self.base.report_full_tables();
        self.backlog.expire(&mut self.base, &self.spool);
        if self.base.upkeep_at.is_some_and(|at| at <= now) {
            self.upkeep(ports, groups);
        }
        if self
            .base
            .node
            .next_deadline()
            .is_some_and(|due| due.at <= now)
        {
            self.base.feed(Input::Tick);
        }
    }

    /// The timers that seldom move. Links that end come before the dials that may replace them.
    fn upkeep(&mut self, ports: &Ports, groups: &Groups) {
        self.expire_early_links();
        self.network.keep_links(&mut self.base);
        self.retry_dials.tick(&mut self.base, &self.network.links);
        self.continue_anchors();
        if crate::HAS_RENDEZVOUS {
            self.rendezvous.tick(
                &mut self.base,
                &mut self.network,
                &self.contacts,
                ports,
                groups,
            );
        }
        self.network.keep_dialling(&mut self.base);
        let deadlines = [
            self.network.deadline(),
            self.rendezvous.deadline(self.base.now),
            self.retry_dials.deadline(),
            self.anchors.deadline(),
        ];
        self.base.upkeep_at = deadlines.into_iter().flatten().min();
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let deadlines = [
            self.base.node.next_deadline().map(|due| due.at),
            self.network.noise_deadline(),
            self.network.carriers_deadline(self.base.now),
            self.base.upkeep_at,
            self.arrivals.deadline(),
            self.spool.deadline(),
            self.pacing.deadline(),
            self.backlog.deadline(),
            self.deposits.deadline(),
            self.base.outputs.writes.deadline(),
            self.base.outputs.reply_deadline(),
            self.unkept.deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }

    /// Feeds an input that must not be lost. If the core's outputs are in the way, they move to the engine's queue.
    /// Spec DRV-22.
    pub(crate) fn feed_or_drain<'a>(&mut self, input: impl Fn() -> Input<'a>) -> Verdict {
        let verdict = self.base.feed(input());
        if verdict != Verdict::Refused(Refusal::Backpressure) {
            return verdict;
        }
        self.drain_core();
        self.base.feed(input())
    }

    /// A command that sends a message returns its id.
    pub(crate) fn command(&mut self, command: Command<'_>) -> Result<Option<MessageId>, Refusal> {
        self.check_recipient(&command)?;
        accepted(self.feed_or_drain(|| Input::Command(command)))
    }
}

const fn accepted(verdict: Verdict) -> Result<Option<MessageId>, Refusal> {
    match verdict {
        Verdict::Accepted(id) => Ok(id),
        Verdict::Dropped(_) => Ok(None),
        Verdict::Refused(refusal) => Err(refusal),
    }
}
