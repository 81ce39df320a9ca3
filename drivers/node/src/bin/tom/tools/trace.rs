//! `tom trace`: sends an empty message, and shows its attempts and the relays that named themselves.

use std::time::Duration;

use clap::Args;
use serde_json::json;
use tom::api::reply::{Attempt, KnownPeer, Path};
use tom::api::request;
use tom::local_api::answers::Delivery;
use tom::names::{Names, claimed};
use tom_host::duration;

use crate::shared::control::{Answer, Connection, Request, patience};
use crate::shared::host::Host;
use crate::shared::output::say;
use crate::shared::people::who::{self, Who};
use crate::shared::{Common, DONE, Join, NOT_PROVEN};

/// How often the node is asked whether the recipient has reported the relays.
const POLL: Duration = Duration::from_millis(20);
/// A trace lives as long as the command waits for it, but no longer than this.
const MAX_LIFE_S: u64 = 3_600;

/// An empty message is a message: the core has no other envelope that an application can send and that is
/// acknowledged.
#[derive(Debug, Args)]
#[command(
    after_help = "A trace is an empty message. A node with a store proves delivery at once; any other does when \
                  an application confirms the message. A recipient in the open network reports the relays back, \
                  up to 8. At any recipient, `tom --json listen` lists them under \
                  \"declared\". Their claims are not verified. After the wait, the recipient no longer sees the trace."
)]
pub(crate) struct TraceArgs {
    /// The recipient: an address, a name from `tom names` or `tom peers`, or an invite
    address: String,
    /// How long to wait for the proof of delivery
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::or_seconds)]
    wait: Duration,
    #[command(flatten)]
    join: Join,
}

pub(crate) async fn run(common: &Common, args: TraceArgs) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let who = who::recipient(common, &args.join, &args.address, who::Bare::Refused).await?;
    let host = Host::open(common, &args.join, &who).await?;
    let mut node = host.talk().await?;
    let wait = args.wait;
    let life_s = wait.as_secs() + u64::from(wait.subsec_nanos() > 0);
    let probe = Request::Follow {
        port: None,
        to: who.address.to_string(),
        hex: String::new(),
        // Nobody needs it later.
        life_s: Some(life_s.clamp(1, MAX_LIFE_S)),
        trace: true,
    };
    node.put(&probe).await?;
    let mut last = match node.answer().await? {
        Some(first) => first,
        None => Answer::empty()?,
    };
    let _over = tokio::time::timeout(wait, furthest(&mut node, &mut last)).await;
    // The first connection may still be following the message.
    let mut node = host.talk().await?;
    let path = path(&mut node, &last, wait).await?;
    let peers = node.call(request::Peers::new()).await?;
    if !last.delivered {
        host.warn().await;
    }
    host.end().await;
    if common.json {
        say::line(json!({ "delivery": last.json, "path": path.json }));
    } else {
        let names = who::names(&dir)?;
        tell(&who, &names, &last, path.typed.as_ref());
        if let Some(path) = &path.typed {
            tell_relays(path, &names, &peers);
        }
    }
    Ok(if last.delivered { DONE } else { NOT_PROVEN })
}

/// Follows a message until it is proven or the node stops. The result is in `last`, so it outlasts a timeout.
pub(crate) async fn furthest(
    node: &mut Connection,
    last: &mut Answer<Delivery>,
) -> anyhow::Result<()> {
    while !last.delivered
        && let Some(answer) = patience::explain(patience::PROOF, node.answer()).await?
    {
        *last = answer;
    }
    Ok(())
}

/// The path of a message whose proof was given `wait` to come.
///
/// The relays come in a message of their own, which not every recipient sends. So they get only a quarter of that
/// time.
pub(crate) async fn path(
    node: &mut Connection,
    last: &Delivery,
    wait: Duration,
) -> anyhow::Result<Answer<Option<Path>>> {
    let is_in_open_network = node.status().await?.network.neighbours > 0;
    let begun = tokio::time::Instant::now();
    let id = say::parse(&last.id)?;
    loop {
        let path = node.call_with_json(request::Path::new(id)).await?;
        let lacks_relays = path.typed.as_ref().is_some_and(lacks_relays);
        let are_relays_due = is_in_open_network && last.delivered && lacks_relays;
        if !are_relays_due || begun.elapsed() >= wait / 4 {
            return Ok(path);
        }
        tokio::time::sleep(POLL).await;
    }
}

/// Whether a message went over relays, and none has been reported.
fn lacks_relays(path: &Path) -> bool {
    let was_relayed = path.attempts.last().is_some_and(|attempt| !attempt.direct);
    was_relayed && path.declared.is_empty()
}

/// Prints a line for each relay: the start of its handle, and its name if this node knows one.
fn tell_relays(path: &Path, names: &Names, peers: &[KnownPeer]) {
    for (number, hop) in (1..).zip(&path.declared) {
        let relay = hop.relay.to_string();
        let name = match relay_name(&relay, names, peers) {
            Some(name) => format!(" ({name})"),
            None => String::new(),
        };
        say::line(format_args!(
            "relay {number}    {relay}{name}: says it held it for {} ms",
            hop.held_ms
        ));
    }
}

/// The petname, or else the claimed name, of somebody whose handle begins with these digits.
fn relay_name(digits: &str, names: &Names, peers: &[KnownPeer]) -> Option<String> {
    for (petname, address) in names.iter() {
        if address.handle().to_string().starts_with(digits) {
            return Some(petname.to_owned());
        }
    }
    let is_meant = |peer: &&KnownPeer| !peer.name.is_empty() && peer.handle.starts_with(digits);
    let peer = peers.iter().find(is_meant)?;
    Some(claimed(&peer.name, &peer.address.0))
}

/// Prints the outcome and the attempts. Without a path, the node has forgotten the message.
fn tell(who: &Who, names: &Names, last: &Delivery, path: Option<&Path>) {
    let attempts = path.map_or(&[][..], |path| &path.attempts);
    let has_arrived = |attempt: &Attempt| attempt.direct && attempt.taken_ms.is_some();
    let shown = &who.shown;
    if last.delivered {
        say::line(format_args!(
            "{shown}: delivered in {} ms, proven",
            last.ms()
        ));
    } else if attempts.iter().any(has_arrived) {
        say::line(format_args!(
            "{shown}: their node says it has it; no proof, since nobody there has taken it yet"
        ));
    } else {
        let state = &last.state;
        let meaning = tom::MessageState::from_name(state).map_or("", say::meaning);
        say::line(format_args!("{shown}: {state} ({meaning}), no proof"));
    }
    let way = |handle: &String| {
        if *handle == who.address.handle().to_string() {
            return "directly".to_owned();
        }
        let named = names
            .iter()
            .find(|(_, address)| address.handle().to_string() == *handle);
        format!("over {}", named.map_or(handle.as_str(), |(name, _)| name))
    };
    for (number, attempt) in (1..).zip(attempts) {
        let way = way(&attempt.neighbour);
        say::line(format_args!("attempt {number}  {way}: {}", fate(attempt)));
    }
    let sends = path.map_or(0, |path| path.sends);
    if sends == 0 {
        say::line("no neighbour to send it over; join with --seed, --join or --peer");
    } else if sends as usize > attempts.len() {
        say::line(format_args!("{sends} attempts in all"));
    }
    if let Some(path) = path
        && !path.backups.is_empty()
    {
        let backups: Vec<String> = path.backups.iter().map(way).collect();
        say::line(format_args!("next ways  {}", backups.join(", ")));
    }
    if let Some(protection) = path.and_then(|path| path.protection) {
        say::aside(format_args!("encryption {protection}"));
    }
}

/// An attempt's outcome, as neighbours report it.
pub(crate) fn fate(attempt: &Attempt) -> String {
    let Some(taken) = attempt.taken_ms else {
        return "not taken".into();
    };
    match attempt.passed_ms {
        Some(passed) => {
            format!("taken after {taken} ms, handed to the recipient's link after {passed} ms")
        }
        None => format!("taken after {taken} ms"),
    }
}
