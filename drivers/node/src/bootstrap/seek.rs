//! The node's search for links.
//!
//! A node without a link dials everybody it knows. Once it has a link, it dials only missing friends: the people it
//! has written to or was invited by. Later visits to other peers are in `bridge.rs`.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};
use tom_core::identity::PublicKey;

use super::backoff::LONGEST;
use super::bridge::Bridge;
use super::cache::Cache;
use super::circle::{Circle, Wanted};
use super::dials::{Dials, MAX_SOURCES};
use super::lan::Lan;
use super::seeds::SeedFile;
use super::{LocalNetwork, Sources, memory};
use crate::peer::Peer;
use crate::pump::{Command, Company, Linked};

/// The maximum number of concurrent visits.
const VISITS: usize = 8;
/// The maximum number of remembered nodes from the local network.
const MAX_NEAR: usize = 64;
/// A node with this many links dials no stranger it finds in the local network.
const ENOUGH: usize = 3;
/// The same for a node that roams. Anybody may be the one to carry a message.
const ENOUGH_ROAMING: usize = 32;
/// Links that last this long are worth remembering.
const LASTING: Duration = Duration::from_millis(500);
/// How often the peers are saved when no link comes or goes.
const REMEMBER: Duration = Duration::from_secs(60);
/// The longest wait of a node that has other links.
const LONGEST_LINKED: Duration = Duration::from_secs(600);
/// The local network is searched after known peers have been silent for this long.
const SILENT: Duration = Duration::from_secs(3);

/// The node that looks for a link.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) address: PublicKey,
    pub(crate) commands: mpsc::WeakSender<Command>,
    pub(crate) company: watch::Receiver<Company>,
    /// Notified when this machine's network changes.
    pub(crate) network: watch::Receiver<()>,
    /// Invites given to the running node.
    pub(crate) invites: mpsc::Receiver<Peer>,
    /// Whether it is in the open network. If not, it dials only its configured peers.
    pub(crate) open: bool,
}

struct Seeker {
    own: PublicKey,
    /// Where the node's socket is bound.
    local: SocketAddr,
    open: bool,
    phone: bool,
    roaming: bool,
    commands: mpsc::WeakSender<Command>,
    network: watch::Receiver<()>,
    invites: mpsc::Receiver<Peer>,
    circle: Circle,
    dials: Dials,
    seeds: Vec<Peer>,
    file: Option<SeedFile>,
    cache: Option<Cache>,
    lan: Option<Lan>,
    /// Whether to search the local network for a missing peer, and since when one has been missing.
    lan_later: bool,
    missing: Option<Instant>,
    /// Nodes found in the local network. Multicast reports each only once, so they are kept for later.
    near: Vec<Peer>,
}

/// The node has ended.
pub(super) struct Ended;

/// Finds links until the node stops. `local` is where its socket is bound.
pub(crate) async fn seek(sources: Sources, node: Node, local: SocketAddr) {
    let file = |name: &str| sources.data.as_ref().map(|dir| dir.join(name));
    let mut cache = file("peers").map(Cache::open);
    let mut friends = sources.friends;
    if let Some(cache) = &mut cache {
        // Save the invite even if nobody answers, so that it need not be typed again.
        let invited = sources.seeds.iter();
        let invited = invited.filter(|seed| friends.contains(&seed.address));
        cache.met(invited.cloned().collect(), |who| friends.contains(who));
        friends.extend(cache.friends().iter().map(|friend| friend.address));
    }
    let lan = (sources.lan == LocalNetwork::Always)
        .then(|| Lan::start(node.address, local, sources.hidden))
        .flatten();
    let mut seeker = Seeker {
        own: node.address,
        local,
        open: node.open,
        phone: sources.phone,
        roaming: sources.roaming,
        commands: node.commands,
        network: node.network,
        invites: node.invites,
        circle: Circle::new(node.address, friends, node.company),
        dials: Dials::new(Instant::now()),
        seeds: sources.seeds,
        file: file("seeds").map(SeedFile::new),
        cache,
        lan,
        lan_later: sources.lan == LocalNetwork::WhenAlone,
        missing: None,
        near: Vec::new(),
    };
    let _ended = seeker.run().await;
    if let Some(lan) = seeker.lan {
        lan.leave().await;
    }
}

impl Seeker {
    async fn run(&mut self) -> Result<(), Ended> {
        let (mut dials, mut visits) = (JoinSet::new(), JoinSet::new());
        let mut bridge: Option<Bridge> = None;
        let mut chores = Instant::now();
        loop {
            if self.refresh() {
                // A new neighbour may one day be the only peer left.
                chores = chores.min(Instant::now() + LASTING);
            }
            if chores <= Instant::now() {
                self.remember().await?;
                self.gather();
                let wait = if self.circle.is_alone() {
                    LONGEST
                } else {
                    REMEMBER
                };
                chores = Instant::now() + wait;
            }
            // Only a node of the open network has any use for strangers.
            if self.circle.is_alone() || !self.open {
                bridge = None;
            } else if bridge.is_none() {
                bridge = Some(self.bridge());
            }
            while let Some(peer) = self.dials.take(Instant::now(), &self.circle) {
                dials.spawn(dial(self.commands.clone(), peer));
            }
            let ask_lan = self.ask_lan();
            let visit = bridge.as_ref().map(Bridge::due);
            let visit = visit.filter(|_| visits.len() < VISITS);
            let next = self.dials.due(&self.circle);
            let wake = [next, ask_lan, Some(chores)].into_iter().flatten().min();
            tokio::select! {
                changed = self.circle.changed() => changed.map_err(|_| Ended)?,
                changed = self.network.changed() => {
                    changed.map_err(|_| Ended)?;
                    self.dials.anew(Instant::now(), |_| true);
                }
                Some(Ok((peer, link))) = dials.join_next() => {
                    self.leave(peer.address, link).await;
                    let longest = if self.circle.is_alone() { LONGEST } else { LONGEST_LINKED };
                    self.dials.ended(&peer, Instant::now(), longest);
                }
                () = at(visit) => {
                    let next = bridge.as_mut().and_then(|it| it.next(Instant::now(), || self.known()));
                    if let Some(peer) = next {
                        visits.spawn(dial(self.commands.clone(), peer));
                    }
                }
                Some(Ok((peer, link))) = visits.join_next() => {
                    if let Some(bridge) = &mut bridge {
                        bridge.ended(&peer, link.is_some(), Instant::now());
                    }
                    self.leave(peer.address, link).await;
                }
                Some(peer) = self.invites.recv() => {
                    self.befriend(peer);
                    chores = Instant::now();
                }
                peer = find(&mut self.lan) => self.meet(peer),
                () = at(wake) => {}
            }
        }
    }

    /// Lets a new link to a stranger end once the node has other neighbours.
    async fn leave(&self, peer: PublicKey, link: Option<Linked>) {
        if link == Some(Linked::Now)
            && !self.circle.is_friend(&peer)
            && let Some(commands) = self.commands.upgrade()
        {
            let _ended = commands.send(Command::Leave { peer }).await;
        }
    }

    /// Records which neighbours came and went. Returns whether any did.
    fn refresh(&mut self) -> bool {
        let now = Instant::now();
        let change = self.circle.refresh(now);
        if !change.lost.is_empty() {
            self.gather();
            let all = self.circle.is_alone();
            self.dials.anew(now, |who| all || change.lost.contains(who));
        }
        change.any
    }

    /// Starts searching the local network if that is due, or returns when it will be.
    fn ask_lan(&mut self) -> Option<Instant> {
        let missing = self.dials.any(&self.circle);
        if !self.lan_later || !missing && !self.circle.is_alone() {
            self.missing = None;
            return None;
        }
        let now = Instant::now();
        let since = *self.missing.get_or_insert(now);
        // With no known peer, there is no answer to wait for.
        let due = if missing { since + SILENT } else { now };
        if due > now {
            return Some(due);
        }
        self.lan_later = false;
        self.lan = Lan::start(self.own, self.local, false);
        None
    }

    fn bridge(&mut self) -> Bridge {
        let file = self.file.as_mut().map(SeedFile::read).unwrap_or_default();
        let own = self.own;
        let seeds = self.seeds.iter().chain(file);
        let others = seeds.filter(|seed| seed.address != own);
        Bridge::new(others.cloned(), Instant::now())
    }

    /// The peers worth an occasional visit. They may be in another network.
    fn known(&mut self) -> Vec<Peer> {
        if self.phone {
            return Vec::new();
        }
        let file = self.file.as_mut().map(SeedFile::read).unwrap_or_default();
        let cached = self.cache.as_ref().map(Cache::peers).unwrap_or_default();
        [&self.seeds, file, cached].concat()
    }

    /// Looks for the maker of an invite from now on.
    fn befriend(&mut self, peer: Peer) {
        let address = peer.address;
        self.circle.befriend(address);
        self.dials.anew(Instant::now(), |who| *who == address);
        if let Some(cache) = &mut self.cache {
            cache.met(vec![peer.clone()], |who| *who == address);
        }
        self.seeds.retain(|seed| seed.address != address);
        self.seeds.insert(0, peer);
        self.seeds.truncate(MAX_SOURCES);
    }

    /// Records a node found in the local network.
    fn meet(&mut self, peer: Peer) {
        if peer.address == self.own || self.near.contains(&peer) && !self.roaming {
            return;
        }
        self.near.retain(|other| other.address != peer.address);
        // Evict the oldest.
        if self.near.len() == MAX_NEAR {
            self.near.remove(0);
        }
        self.near.push(peer.clone());
        self.gather();
        // Two nodes that found each other must also meet the rest. One dial is enough.
        let enough = if self.roaming { ENOUGH_ROAMING } else { ENOUGH };
        if self.circle.wants(&peer.address) == Wanted::No && self.circle.links() < enough {
            tokio::spawn(dial(self.commands.clone(), peer));
        }
    }

    /// Collects the peers to dial, taking from each kind in turn.
    fn gather(&mut self) {
        let file = self.file.as_mut().map(SeedFile::read).unwrap_or_default();
        let cached = self.cache.as_ref().map(Cache::peers).unwrap_or_default();
        let kinds = [&self.near, &self.seeds, file, cached];
        let most = kinds.iter().map(|kind| kind.len()).max().unwrap_or(0);
        let all =
            (0..most).flat_map(|at| kinds.iter().filter_map(move |kind| kind.get(at).cloned()));
        self.dials.update(all, Instant::now());
    }

    /// Saves the neighbours' addresses.
    async fn remember(&mut self) -> Result<(), Ended> {
        let Some(cache) = &mut self.cache else {
            return Ok(());
        };
        if !self.circle.is_alone() {
            let met = memory::met(&self.commands, &self.circle).await?;
            cache.met(met, |who| self.circle.is_friend(who));
        }
        if let Err(error) = cache.save() {
            tracing::warn!(%error, "the peers cannot be remembered; is the data directory writable?");
        }
        Ok(())
    }
}

/// Sleeps until the deadline, or for ever if there is none.
async fn at(moment: Option<Instant>) {
    match moment {
        Some(moment) => sleep_until(moment).await,
        None => std::future::pending().await,
    }
}

/// The next node found in the local network; waits for ever if discovery is off.
async fn find(lan: &mut Option<Lan>) -> Peer {
    if let Some(there) = lan {
        match there.next().await {
            Some(peer) => return peer,
            None => *lan = None,
        }
    }
    std::future::pending().await
}

/// Resolves the host names, dials once and waits for the result.
async fn dial(commands: mpsc::WeakSender<Command>, peer: Peer) -> (Peer, Option<Linked>) {
    let addrs = peer.resolve().await;
    if addrs.is_empty() {
        return (peer, None);
    }
    // Held only briefly, so that a dial does not keep the node alive after its last client is dropped.
    let Some(commands) = commands.upgrade() else {
        return (peer, None);
    };
    tracing::debug!(%peer, "looking for a link");
    let (ended, wait) = oneshot::channel();
    let command = Command::Dial {
        peer: peer.address,
        addrs,
        ended,
    };
    let asked = commands.send(command).await;
    drop(commands);
    let linked = match asked {
        Ok(()) => wait.await.ok(),
        Err(_) => None,
    };
    (peer, linked)
}

#[cfg(test)]
mod tests;
