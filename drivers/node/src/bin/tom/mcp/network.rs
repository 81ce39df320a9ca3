//! The tools `peers`, `status` and `trace`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::server::Server;
use super::tool::{Effect, Tool, wait};
use crate::control::{Conversation, Request, list, text};
use crate::services::{ask, target};
use crate::{send, trace, who};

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
        let common = &server.common;
        let known: Vec<Value> = ask(common, json!({ "do": "peers" })).await?;
        let status: Value = ask(common, json!({ "do": "status" })).await?;
        let names = who::names(&common.dir()?)?;
        let linked: Vec<&str> = list(&status["links"])
            .iter()
            .map(|link| text(link, "peer"))
            .collect();
        let others = linked
            .iter()
            .copied()
            .chain(known.iter().map(|peer| text(peer, "address")));
        let named = names
            .iter()
            .map(|(name, address)| (Some(name.to_owned()), address.to_string()));
        let mut peers = Vec::<Peer>::new();
        for (name, address) in named.chain(others.map(|address| (None, address.to_owned()))) {
            if peers.iter().all(|peer| peer.address != address) {
                let record = known.iter().find(|peer| peer["address"] == address);
                let claim = record.map(|peer| text(peer, "name").to_owned());
                peers.push(Peer {
                    name,
                    untrusted_name: claim.filter(|claim| !claim.is_empty()),
                    linked: linked.contains(&&*address),
                    address,
                });
            }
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
    /// Its direct links. Without one, it reaches nobody over the internet.
    links: usize,
    /// The estimated number of nodes that can be dialled in the open network.
    network_size: u64,
    /// The messages that are not proven delivered yet.
    outbox: Vec<Unproven>,
}

#[derive(Deserialize, Serialize, JsonSchema)]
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
        let status: Value = ask(&server.common, json!({ "do": "status" })).await?;
        Ok(Node {
            address: text(&status, "address").to_owned(),
            name: status["name"].as_str().map(str::to_owned),
            links: list(&status["links"]).len(),
            network_size: status["network"]["size"].as_u64().unwrap_or(0),
            outbox: ask(&server.common, json!({ "do": "outbox" })).await?,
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

#[derive(Deserialize, Serialize, JsonSchema)]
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
        let wait = wait(self.wait_s.unwrap_or(10).max(1));
        let probe = Request::Follow {
            to: target::reach(&server.common, &self.to).await?,
            hex: String::new(),
            life_s: Some(wait.as_secs()),
            trace: true,
            port: None,
        };
        let mut node = Conversation::running(&server.common).await?;
        let mut last = send::accepted(node.ask(&probe)).await??;
        let _over = tokio::time::timeout(wait, trace::furthest(&mut node, &mut last)).await;
        let mut node = Conversation::running(&server.common).await?;
        let path = trace::path(&mut node, &last, wait / 4).await?;
        let delivered = last["delivered"] == true;
        Ok(Route {
            delivered,
            round_trip_ms: last["us"]
                .as_u64()
                .filter(|_| delivered)
                .map(|us| us / 1_000),
            attempts: list(&path["attempts"])
                .iter()
                .map(Attempt::deserialize)
                .collect::<Result<_, _>>()?,
            relays: list(&path["declared"])
                .iter()
                .map(|hop| text(hop, "relay").to_owned())
                .collect(),
        })
    }
}
