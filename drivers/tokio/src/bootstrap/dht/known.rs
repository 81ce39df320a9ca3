//! The ways into the DHT: nodes that have helped, those of the last run, and its routers.

use std::collections::VecDeque;
use std::net::{SocketAddr, SocketAddrV4};
use std::path::PathBuf;
use std::sync::Mutex;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::{Instant, timeout};
use tom_host::{AddressKind, may_be_dialled};

use super::client::lock;
use super::krpc::Node;
use super::search::has_valid_id;
use super::upgrade::EARLIER_ROUTERS;

/// The first three answered in May 2026 (qBittorrent's pull request 24296).
const DEFAULT_ROUTERS: [&str; 4] = [
    "dht.libtorrent.org:25401",
    "dht.transmissionbt.com:6881",
    "router.bt.ouinet.work:6881",
    "relay.pkarr.org:6881",
];
const ADDRESSES_PER_ROUTER: usize = 8;
const MAX_NODES: usize = 512;
const MAX_REMEMBERED: usize = 32;
/// So many of those are asked beside the routers, in turn.
const ENTRIES: usize = 8;
const SAVE_EVERY: Duration = Duration::from_secs(3_600);
const RESOLVER_PATIENCE: Duration = Duration::from_secs(5);

pub(super) struct Known {
    routers: Vec<String>,
    /// Its first line has the routers, so that the nodes of one DHT are no way into another.
    file: Option<PathBuf>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The latest to answer comes first. Silence removes nobody, since it may be this node that is offline.
    nodes: VecDeque<Node>,
    remembered: VecDeque<SocketAddrV4>,
    saved: Option<Instant>,
    is_private: bool,
    is_silent: bool,
}

fn is_public(addr: &SocketAddrV4) -> bool {
    AddressKind::of((*addr.ip()).into()).is_public()
}

async fn resolve(router: &str) -> Vec<SocketAddrV4> {
    let found = timeout(RESOLVER_PATIENCE, tokio::net::lookup_host(router)).await;
    let addrs = found.into_iter().flatten().flatten();
    let addrs = addrs.filter_map(|addr| match addr {
        SocketAddr::V4(addr) => Some(addr),
        SocketAddr::V6(_) => None,
    });
    addrs.take(ADDRESSES_PER_ROUTER).collect()
}

impl Known {
    pub(super) fn open(mut routers: Vec<String>, file: Option<PathBuf>) -> Self {
        if routers.is_empty() {
            routers = DEFAULT_ROUTERS.map(Into::into).into();
        }
        let text = file
            .as_ref()
            .and_then(|file| std::fs::read_to_string(file).ok());
        let mut lines = text.as_deref().unwrap_or_default().lines();
        let mut state = State::default();
        let is_same_dht = |line| {
            line == routers.join(" ") || line == EARLIER_ROUTERS && routers == DEFAULT_ROUTERS
        };
        if lines.next().is_some_and(is_same_dht) {
            let addrs = lines.filter_map(|line| line.parse().ok());
            state.remembered = addrs.take(MAX_REMEMBERED).collect();
        }
        Self {
            routers,
            file,
            state: Mutex::new(state),
        }
    }

    pub(super) fn nodes(&self) -> Vec<Node> {
        lock(&self.state).nodes.clone().into()
    }

    /// Whom to ask if none of the [`nodes`](Self::nodes) answers.
    pub(super) async fn entries(&self) -> Vec<SocketAddrV4> {
        let found = join_all(self.routers.iter().map(|router| resolve(router))).await;
        let mut entries: Vec<_> = found.into_iter().flatten().collect();
        let mut state = lock(&self.state);
        let count = state.remembered.len().min(ENTRIES);
        entries.extend(state.remembered.range(..count));
        state.remembered.rotate_left(count);
        state.is_private = !entries.is_empty() && !entries.iter().any(is_public);
        entries
    }

    /// Whether an address that comes from the DHT is safe to send to. A private one is only in a private DHT.
    pub(super) fn is_usable(&self, addr: SocketAddr) -> bool {
        let is_in_reach = lock(&self.state).is_private || AddressKind::of(addr.ip()).is_public();
        is_in_reach && may_be_dialled(addr, true)
    }

    /// A node has helped. Those without a valid id may be crawlers, and are kept only for want of others.
    pub(super) fn note(&self, node: Node) {
        let mut state = lock(&self.state);
        state.is_silent = false;
        if !has_valid_id(&node) && state.nodes.len() >= ENTRIES {
            return;
        }
        state.nodes.retain(|other| other.addr != node.addr);
        state.nodes.push_front(node);
        state.nodes.truncate(MAX_NODES);
    }

    pub(super) fn note_silence(&self) {
        if !std::mem::replace(&mut lock(&self.state).is_silent, true) {
            let routers = self.routers.join(", ");
            tracing::warn!("the DHT does not answer at {routers}; the node goes on trying");
        }
    }

    /// Remembers the latest nodes, if there are more than before or that is due.
    pub(super) fn remember(&self) {
        let mut state = lock(&self.state);
        let latest = state
            .nodes
            .iter()
            .take(MAX_REMEMBERED)
            .map(|node| node.addr);
        let is_due = state
            .saved
            .is_none_or(|saved| saved.elapsed() >= SAVE_EVERY);
        if !is_due && latest.len() <= state.remembered.len() {
            return;
        }
        state.remembered = latest.collect();
        state.saved = Some(Instant::now());
        let mut text = self.routers.join(" ") + "\n";
        text.extend(state.remembered.iter().map(|addr| format!("{addr}\n")));
        if let Some(file) = &self.file
            && let Err(error) = tom_host::replace(file, &text)
        {
            tracing::debug!(%error, "the next start needs the DHT's routers");
        }
    }
}
