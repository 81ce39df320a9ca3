//! The tools `peers`, `status` and `trace`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tom::api::request;

use super::server::Server;
use super::tool::{Effect, Tool, USUAL_WAIT_S, wait};
use crate::services::target;
use crate::shared::control::{Connection, Request, patience};
use crate::shared::people::who;
use crate::tools::trace;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Peers {}

#[derive(Serialize, JsonSchema)]
pub(super) struct People {
    /// Those whom the user has named come first.
    peers: Vec<Peer>,
}

#[derive(Serialize, JsonSchema)]
struct Peer {
    /// Their address.
    address: String,
    /// The user's own name for them, which other tools accept.
    name: Option<String>,
    /// Present if the user has verified their address.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    verified: bool,
    /// What they call themselves. Anybody can claim any name.
    untrusted_name: Option<String>,
    /// There is a direct link to them now. Others may be reachable too.
    linked: bool,
}

impl Tool for Peers {
    const NAME: &str = "peers";
    const DESCRIPTION: &str =
        "Lists the people whom the user has named, and the others that the node knows of.";
    const EFFECT: Effect = Effect::Reads;
    type Output = People;

    async fn run(self, server: &Server) -> anyhow::Result<People> {
        let mut node = Connection::running(&server.common).await?;
        let known = node.call(request::Peers::new()).await?;
        let status = node.status().await?;
        let names = who::names(&server.common.dir()?)?;
        let mut peers = Vec::<Peer>::new();
        let mut add = |address: String, name: Option<&str>| {
            if peers.iter().any(|peer| peer.address == address) {
                return;
            }
            let key = address.parse().ok();
            let record = known.iter().find(|peer| Some(peer.address) == key);
            let claim = record.map(|peer| peer.name.clone());
            peers.push(Peer {
                name: name.map(str::to_owned),
                verified: address.parse().is_ok_and(|key| names.is_verified(&key)),
                untrusted_name: claim.filter(|claim| !claim.is_empty()),
                linked: status.has_link(&address),
                address,
            });
        };
        for (name, address) in names.iter() {
            add(address.to_string(), Some(name));
        }
        for link in &status.links {
            add(link.peer.clone(), None);
        }
        for peer in &known {
            add(peer.address.to_string(), None);
        }
        Ok(People { peers })
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Status {}

#[derive(Serialize, JsonSchema)]
pub(super) struct Node {
    /// This node's address, to which others write.
    address: String,
    /// The name that it shows to others.
    name: Option<String>,
    /// Its direct links. Without one, it reaches others only by bus or radio.
    links: usize,
    /// The estimated number of nodes that can be dialled in the open network.
    network_size: u64,
    /// The messages that are not proven delivered yet.
    outbox: Vec<Unproven>,
}

#[derive(Serialize, JsonSchema)]
struct Unproven {
    /// The id that `send` gave.
    id: String,
    /// The recipient.
    to: String,
    /// How far it has come.
    state: String,
}

impl Tool for Status {
    const NAME: &str = "status";
    const DESCRIPTION: &str = "Gives this node's address, its links, and the messages under way. One that has left \
        the outbox was delivered, recalled or has expired.";
    const EFFECT: Effect = Effect::Reads;
    type Output = Node;

    async fn run(self, server: &Server) -> anyhow::Result<Node> {
        let mut node = Connection::running(&server.common).await?;
        let status = node.status().await?;
        let outbox = node.call(request::Outbox::new()).await?;
        let outbox = outbox.iter().map(|message| Unproven {
            id: message.id.to_string(),
            to: message.to.to_string(),
            state: message.state.to_string(),
        });
        Ok(Node {
            address: status.address,
            name: status.name,
            links: status.links.len(),
            network_size: status.network.size,
            outbox: outbox.collect(),
        })
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Trace {
    /// The recipient: an address, a name from `peers`, or an invite.
    to: String,
    /// Seconds to wait for the proof of delivery, up to 50. Default: 10.
    wait_s: Option<u32>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Route {
    /// True only if the recipient has proven that it has the message.
    delivered: bool,
    /// Milliseconds until that proof.
    round_trip_ms: Option<u64>,
    /// The first attempt and the latest ones.
    attempts: Vec<Attempt>,
    /// The handles of the relays that named themselves, in order. Nothing verifies them.
    relays: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
struct Attempt {
    /// The handle of the neighbour that it went to.
    neighbour: String,
    /// That neighbour is the recipient.
    direct: bool,
    /// After how many milliseconds the neighbour said that it had it.
    taken_ms: Option<u64>,
}

impl Tool for Trace {
    const NAME: &str = "trace";
    const DESCRIPTION: &str =
        "Sends an empty message, to see whether somebody can be reached, and by which route.";
    const EFFECT: Effect = Effect::Adds;
    type Output = Route;

    async fn run(self, server: &Server) -> anyhow::Result<Route> {
        let wait = wait(self.wait_s.unwrap_or(USUAL_WAIT_S).max(1));
        let probe = Request::Follow {
            to: target::reach(&server.common, &self.to).await?.to_string(),
            hex: String::new(),
            life_s: Some(wait.as_secs()),
            trace: true,
            port: None,
        };
        let mut node = Connection::running(&server.common).await?;
        let mut last = patience::accepted(node.ask(&probe)).await??;
        let _over = tokio::time::timeout(wait, trace::furthest(&mut node, &mut last)).await;
        let mut node = Connection::running(&server.common).await?;
        let mut route = Route {
            delivered: last.delivered,
            round_trip_ms: last.delivered.then(|| last.ms()),
            attempts: Vec::new(),
            relays: Vec::new(),
        };
        if let Some(path) = trace::path(&mut node, &last, wait).await?.typed {
            for attempt in path.attempts {
                route.attempts.push(Attempt {
                    neighbour: attempt.neighbour,
                    direct: attempt.direct,
                    taken_ms: attempt.taken_ms,
                });
            }
            for hop in path.declared {
                route.relays.push(hop.relay.to_string());
            }
        }
        Ok(route)
    }
}
