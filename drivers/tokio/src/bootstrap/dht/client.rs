//! Sends queries from the node's listening socket, and matches their replies. Spec RDV-15.

use std::collections::BTreeMap;
use std::net::SocketAddrV4;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{mpsc::WeakSender, oneshot};
use tokio::time::{Instant, sleep_until, timeout};

use super::known::Known;
use super::krpc::{Answer, Head, NodeId, Query, Reply, Transaction};
use crate::pump::{Command, Pump};

const PATIENCE: Duration = Duration::from_secs(2);
/// One node gets at most 33 packets in 10 s.
const SPACING: Duration = Duration::from_millis(400);
const BURST: u32 = 7;

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Few lookups run at once, each with few queries, and that bounds both maps.
pub(super) struct Client {
    pump: WeakSender<Command>,
    pub(super) known: Known,
    awaited: Mutex<BTreeMap<(SocketAddrV4, Transaction), oneshot::Sender<Answer>>>,
    /// When each node may get a whole burst again.
    rested_at: Mutex<BTreeMap<SocketAddrV4, Instant>>,
    /// Counts the changes of this node's addresses.
    network: AtomicU32,
}

impl Client {
    pub(super) fn new(pump: WeakSender<Command>, known: Known) -> Self {
        Self {
            pump,
            known,
            awaited: Mutex::default(),
            rested_at: Mutex::default(),
            network: AtomicU32::new(0),
        }
    }

    pub(super) fn network(&self) -> u32 {
        self.network.load(Ordering::Relaxed)
    }

    pub(super) fn note_new_network(&self) {
        self.network.fetch_add(1, Ordering::Relaxed);
    }

    /// `None`: the node has ended.
    pub(super) async fn in_pump<T: Send + 'static>(
        &self,
        function: impl FnOnce(&mut Pump) -> T + Send + 'static,
    ) -> Option<T> {
        Command::run(&self.pump.upgrade()?, function).await.ok()
    }

    /// Reserves the next moment at which this node may be asked.
    pub(super) fn take_turn(&self, node: SocketAddrV4) -> Instant {
        let now = Instant::now();
        let mut all = lock(&self.rested_at);
        all.retain(|_, rested_at| *rested_at > now);
        let rested_at = all.entry(node).or_insert(now);
        let wait = (*rested_at - now).saturating_sub(SPACING * BURST);
        *rested_at += SPACING;
        now + wait
    }

    /// Asks under an id of its own. An error counts as no reply.
    pub(super) async fn ask(&self, node: SocketAddrV4, query: Query) -> Option<Reply> {
        let own_id = tom_host::random().ok()?;
        match self
            .ask_at(self.take_turn(node), node, own_id, query)
            .await?
        {
            Answer::Reply(reply) => Some(reply),
            Answer::Error(_) => None,
        }
    }

    pub(super) async fn ask_at(
        &self,
        turn: Instant,
        node: SocketAddrV4,
        own_id: NodeId,
        query: Query,
    ) -> Option<Answer> {
        sleep_until(turn).await;
        let transaction = tom_host::random().ok()?;
        let reply = self.expect(node, transaction);
        let packet = query.packet(&own_id, transaction);
        self.in_pump(move |pump| pump.media.send_from_listener(node.into(), &packet))
            .await?;
        timeout(PATIENCE, reply).await.ok()?.ok()
    }

    fn expect(&self, node: SocketAddrV4, transaction: Transaction) -> oneshot::Receiver<Answer> {
        let (sender, receiver) = oneshot::channel();
        let mut awaited = lock(&self.awaited);
        awaited.retain(|_, asker| !asker.is_closed());
        awaited.insert((node, transaction), sender);
        receiver
    }

    /// Returns where the packet's sender sees this node, if it is an answer that was awaited.
    pub(super) fn take_packet(&self, addr: SocketAddrV4, packet: &[u8]) -> Option<SocketAddrV4> {
        let (head, answer) = (Head::parse(packet)?, Answer::parse(packet)?);
        let asker = lock(&self.awaited).remove(&(addr, head.transaction))?;
        let _may_have_given_up = asker.send(answer);
        head.seen_at
    }
}
