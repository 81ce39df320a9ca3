//! Collects the peers and candidates that go into the cache.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use tokio::sync::{mpsc, oneshot};
use tom_core::identity::PublicKey;
use tom_host::may_be_dialled;

use super::circle::Circle;
use super::seek::Ended;
use crate::peer::Peer;
use crate::pump::Command;
use crate::status::{Report, ring_is_large};

/// Neighbours first, then friends and nodes that claim to serve.
///
/// Each peer's dialled address comes first, then its advertised ones, then its observed one. A node dials from its
/// listening socket, so the observed address works unless there is a NAT.
pub(super) async fn met(
    commands: &mpsc::WeakSender<Command>,
    circle: &Circle,
) -> Result<Vec<Peer>, Ended> {
    let Report { links, vitals, .. } = ask(commands, |reply| Command::Status { reply }).await?;
    // A friend that does not serve is probably behind a NAT. A large ring reaches it, and dials would be wasted.
    let worth_a_try = |who| !ring_is_large(&vitals) && circle.is_friend(who);
    let known = ask(commands, |reply| Command::Peers { reply }).await?;
    let here = links.iter().all(|link| link.remote.ip().is_loopback());
    let linked: BTreeSet<PublicKey> = links.iter().map(|link| link.peer).collect();
    let others = known
        .iter()
        .filter(|peer| !linked.contains(&peer.key) && (peer.serves || worth_a_try(&peer.key)));
    let all = linked.iter().chain(others.map(|peer| &peer.key));
    let found = all.map(|who| {
        let at = |dialed: bool| {
            let links = links.iter();
            let links = links.filter(move |link| link.peer == *who && link.dialed == dialed);
            links.map(|link| link.remote).filter(|at| at.port() != 0)
        };
        let says = known.iter().filter(|peer| peer.key == *who);
        let says = says.flat_map(|peer| peer.addresses.as_slice());
        let says = says.map(|at| SocketAddr::from(*at));
        let says = says.filter(|at| may_be_dialled(*at, here));
        let addrs: Vec<SocketAddr> = at(true).chain(says).chain(at(false)).collect();
        Peer::at(*who, &addrs)
    });
    Ok(found.filter(|peer| !peer.place.is_empty()).collect())
}

/// Asks the node.
async fn ask<T>(
    commands: &mpsc::WeakSender<Command>,
    make: impl FnOnce(oneshot::Sender<T>) -> Command,
) -> Result<T, Ended> {
    let (reply, answer) = oneshot::channel();
    let commands = commands.upgrade().ok_or(Ended)?;
    let asked = commands.send(make(reply)).await;
    drop(commands);
    asked.map_err(|_| Ended)?;
    answer.await.map_err(|_| Ended)
}
