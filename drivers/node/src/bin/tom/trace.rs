//! `tom trace`

use std::time::Duration;

use clap::Args;
use serde_json::{Value, json};
use tom::api::request;
use tom::names::{Names, claimed};

use super::control::{Conversation, Request, list, text};
use super::host::Host;
use super::who::Who;
use super::{Common, DONE, Join, NOT_PROVEN, say, who};

/// How often the node is asked whether the recipient has reported the relays.
const POLL: Duration = Duration::from_millis(20);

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
    /// How many seconds to wait for the proof of delivery
    #[arg(long, value_name = "SECS", default_value_t = 10)]
    wait: u64,
    #[command(flatten)]
    join: Join,
}

pub(crate) async fn run(common: &Common, args: TraceArgs) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let who = who::recipient(common, &args.join, &args.address, who::Bare::Refused).await?;
    let host = Host::open(common, &args.join, &who).await?;
    let mut node = host.talk().await?;
    let probe = Request::Follow {
        port: None,
        to: who.address.to_string(),
        hex: String::new(),
        // Nobody needs it later.
        life_s: Some(args.wait.clamp(1, 3_600)),
        trace: true,
    };
    node.put(&probe).await?;
    let mut last = node.answer().await?.unwrap_or_default();
    let wait = Duration::from_secs(args.wait);
    let _over = tokio::time::timeout(wait, furthest(&mut node, &mut last)).await;
    let mut node = host.talk().await?;
    let path = path(&mut node, &last, wait / 4).await?;
    let peers = node.call(request::Peers::new()).await?;
    if !is_delivered(&last) {
        host.warn(common.json).await;
    }
    host.end().await;
    if common.json {
        say::line(json!({ "delivery": last, "path": path }));
    } else {
        let names = who::names(&dir)?;
        tell(&who, &names, &last, &path);
        for line in relays(&path, &names, &peers) {
            say::line(line);
        }
    }
    Ok(if is_delivered(&last) {
        DONE
    } else {
        NOT_PROVEN
    })
}

pub(crate) async fn furthest(node: &mut Conversation, last: &mut Value) -> anyhow::Result<()> {
    while !is_delivered(last)
        && let Some(answer) = node.answer().await?
    {
        *last = answer;
    }
    Ok(())
}

/// The path report. The relays come in a message of their own, which a recipient of release 0.1 never sends.
pub(crate) async fn path(
    node: &mut Conversation,
    last: &Value,
    wait: Duration,
) -> anyhow::Result<Value> {
    let status = node.call(request::Status::new()).await?;
    let open = status
        .pointer("/network/neighbours")
        .and_then(Value::as_u64)
        > Some(0);
    let (id, begun) = (text(last, "id").to_owned(), tokio::time::Instant::now());
    let request = tom::api::Request::from(request::Path::new(say::parse(&id)?));
    loop {
        let path = node.ask(&request).await?;
        let relayed = list(&path["attempts"])
            .last()
            .is_some_and(|attempt| !is_direct(attempt));
        let expected = open && relayed && is_delivered(last) && list(&path["declared"]).is_empty();
        if !expected || begun.elapsed() >= wait {
            return Ok(path);
        }
        tokio::time::sleep(POLL).await;
    }
}

/// One line for each relay: the start of its handle, and its name if this node knows one.
fn relays(path: &Value, names: &Names, peers: &Value) -> Vec<String> {
    let name = |relay: &str| {
        let mut named = names.iter();
        if let Some((name, _)) = named.find(|(_, who)| who.handle().to_string().starts_with(relay))
        {
            return Some(name.to_owned());
        }
        let mut known = list(peers)
            .iter()
            .filter(|peer| !text(peer, "name").is_empty());
        let peer = known.find(|peer| text(peer, "handle").starts_with(relay))?;
        Some(claimed(
            text(peer, "name"),
            &text(peer, "address").parse().ok()?,
        ))
    };
    let line = |(at, hop): (u32, &Value)| {
        let (relay, held) = (text(hop, "relay"), after(hop, "held_ms").unwrap_or(0));
        let name = name(relay)
            .map(|name| format!(" ({name})"))
            .unwrap_or_default();
        format!("relay {at}    {relay}{name}: says it held it for {held} ms")
    };
    (1..).zip(list(&path["declared"])).map(line).collect()
}

fn is_delivered(delivery: &Value) -> bool {
    delivery.get("delivered").and_then(Value::as_bool) == Some(true)
}

fn tell(who: &Who, names: &Names, last: &Value, path: &Value) {
    let attempts = list(&path["attempts"]);
    let there = |attempt: &Value| is_direct(attempt) && after(attempt, "taken_ms").is_some();
    let shown = &who.shown;
    if is_delivered(last) {
        let ms = last.get("us").and_then(Value::as_u64).unwrap_or(0) / 1_000;
        say::line(format_args!("{shown}: delivered in {ms} ms, proven"));
    } else if attempts.iter().any(there) {
        say::line(format_args!(
            "{shown}: their node says it has it; no proof, since nobody there has taken it yet"
        ));
    } else {
        let state = text(last, "state");
        let meaning = tom::MessageState::from_name(state).map_or("", say::meaning);
        say::line(format_args!("{shown}: {state} ({meaning}), no proof"));
    }
    let way = |handle: &str| {
        if handle == who.address.handle().to_string() {
            return "directly".to_owned();
        }
        let mut known = names
            .iter()
            .filter(|(_, who)| who.handle().to_string() == handle);
        format!("over {}", known.next().map_or(handle, |(name, _)| name))
    };
    for (at, attempt) in (1..).zip(attempts) {
        let way = way(text(attempt, "neighbour"));
        say::line(format_args!("attempt {at}  {way}: {}", fate(attempt)));
    }
    let sends = path.get("sends").and_then(Value::as_u64).unwrap_or(0);
    if sends == 0 {
        say::line("no neighbour to send it over; join with --seed, --join or --peer");
    } else if sends > attempts.len() as u64 {
        say::line(format_args!("{sends} attempts in all"));
    }
    let backups = list(&path["backups"]).iter().filter_map(Value::as_str);
    let backups: Vec<String> = backups.map(way).collect();
    if !backups.is_empty() {
        say::line(format_args!("next ways  {}", backups.join(", ")));
    }
}

/// An attempt's outcome, as neighbours report it.
pub(crate) fn fate(attempt: &Value) -> String {
    let Some(taken) = after(attempt, "taken_ms") else {
        return "not taken".into();
    };
    match after(attempt, "passed_ms") {
        Some(passed) => {
            format!("taken after {taken} ms, handed to the recipient's link after {passed} ms")
        }
        None => format!("taken after {taken} ms"),
    }
}

fn is_direct(attempt: &Value) -> bool {
    attempt.get("direct").and_then(Value::as_bool) == Some(true)
}

fn after(attempt: &Value, name: &str) -> Option<u64> {
    attempt.get(name).and_then(Value::as_u64)
}
