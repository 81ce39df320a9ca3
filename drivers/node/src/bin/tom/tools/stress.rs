//! `tom stress`: sends pings and then a burst, and reports delivery, delays and reconnections.
#![expect(clippy::float_arithmetic, reason = "figures for a report")]

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Context;
use clap::{Args, value_parser};
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};
use serde::Serialize;
use serde_json::json;
use tokio::time::Instant;
use tom::api::{Event, request};
use tom_host::duration;

use super::trace;
use crate::shared::control::{Answer, Connection, Request, patience};
use crate::shared::host::Host;
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::system::ending;
use crate::shared::{Common, DONE, Join, NOT_PROVEN};

/// Each message that waits for its proof takes one connection to the node.
const IN_FLIGHT: usize = 32;
/// A recipient that does not prove a first message in this time is taken to lack the port that discards.
const TRIAL_SECS: u64 = 3;
const HEADS: &str = "         sent  delivered  per second     median        p99        max  direct";
/// A phase counts as at least this long, so that its rate is a number.
const SHORTEST_PHASE: Duration = Duration::from_micros(1);

#[derive(Debug, Args)]
#[command(
    after_help = "The recipient needs no program for this: like `tom trace`, it sends ordinary messages, which \
                  expire after the wait. Up to 32 are under way at a time. A delay lasts from the node's accepting a \
                  message to its proof. The burst is left out if no ping was proven.\n\n\
                  The recipient discards them. Only a router keeps them in its inbox until something listens there.\n\n\
                  Exit code 3: a message was not sent, or not proven delivered."
)]
pub(crate) struct StressArgs {
    /// The recipient: an address, a name from `tom names` or `tom peers`, or an invite
    address: String,
    /// How many messages to send at a steady pace
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = value_parser!(u32).range(..=1_000_000))]
    pings: u32,
    /// The time between two pings; a bare number counts milliseconds
    #[arg(long, value_name = "DURATION", default_value = "100ms", value_parser = duration::or_millis)]
    interval: Duration,
    /// How many to send after that, as fast as they are proven
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = value_parser!(u32).range(..=1_000_000))]
    burst: u32,
    /// The bytes in each message
    #[arg(long, value_name = "BYTES", default_value_t = 0)]
    size: u16,
    /// How long to wait for each proof
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = wait_s)]
    wait: u64,
    #[command(flatten)]
    join: Join,
}

struct Proof {
    us: u64,
    /// Whether its last attempt went directly, if the node still knows that.
    direct: Option<bool>,
}

/// The figures of one phase. Delays and the direct share are those of the proven messages.
#[derive(Debug, PartialEq, Serialize)]
struct Phase {
    sent: usize,
    delivered: usize,
    per_second: f64,
    median_ms: Option<f64>,
    p99_ms: Option<f64>,
    max_ms: Option<f64>,
    direct_share: Option<f64>,
}

impl Phase {
    fn new(results: &[Option<Proof>], took: Duration) -> Self {
        let proofs = || results.iter().flatten();
        let mut delays: Vec<u64> = proofs().map(|proof| proof.us).collect();
        delays.sort_unstable();
        let percentile = |percent: usize| {
            // The nearest rank. Without a delay there is none.
            let rank = (delays.len() * percent).div_ceil(100).checked_sub(1)?;
            Some(delays[rank] as f64 / 1_000.0)
        };
        let went = |direct| {
            proofs()
                .filter(|proof| proof.direct == Some(direct))
                .count()
        };
        let known = went(true) + went(false);
        Self {
            sent: results.len(),
            delivered: delays.len(),
            per_second: delays.len() as f64 / took.max(SHORTEST_PHASE).as_secs_f64(),
            median_ms: percentile(50),
            p99_ms: percentile(99),
            max_ms: percentile(100),
            direct_share: (known > 0).then(|| went(true) as f64 / known as f64),
        }
    }

    fn print(&self, name: &str) {
        let sent = self.sent;
        let delivered = self.delivered;
        let rate = self.per_second;
        let [median, p99, max] = [self.median_ms, self.p99_ms, self.max_ms]
            .map(|delay| delay.map_or("-".into(), |ms| format!("{ms:.1} ms")));
        let percent = |share| format!("{:.0} %", 100.0 * share);
        let direct = self.direct_share.map_or("-".into(), percent);
        say::line(format_args!(
            "{name:5} {sent:7} {delivered:10} {rate:11.0} {median:>10} {p99:>10} {max:>10} {direct:>7}"
        ));
    }
}

/// What happened to this node's links during the run.
#[derive(Default)]
struct Links {
    lost: u64,
    reconnections: u64,
    down: BTreeSet<tom::Address>,
}

impl Links {
    /// Ends only with the node.
    async fn watch(&mut self, mut node: Connection) -> anyhow::Result<(Phase, Phase)> {
        loop {
            let event = node.next_event().await?.context(say::node_stopped())?;
            if let Event::NeighbourDown { peer, .. } = event
                && self.down.insert(peer.0)
            {
                self.lost += 1;
            } else if let Event::NeighbourUp { peer, .. } = event
                && self.down.remove(&peer.0)
            {
                self.reconnections += 1;
            }
        }
    }
}

pub(crate) async fn run(common: &Common, args: StressArgs) -> anyhow::Result<u8> {
    let who = who::recipient(common, &args.join, &args.address, who::Bare::Refused).await?;
    let host = Host::open(common, &args.join, &who).await?;
    let mut links = Links::default();
    let mut events = host.talk().await?;
    events.tell(&Request::Events).await?;
    let result = tokio::select! {
        result = phases(&args, &host, who.address.to_string()) => result,
        result = links.watch(events) => result,
    };
    let wanted = args.pings as usize + args.burst as usize;
    let is_whole =
        matches!(&result, Ok((pings, burst)) if pings.delivered + burst.delivered == wanted);
    if !is_whole {
        host.warn().await;
    }
    host.end().await;
    let (pings, burst) = result?;
    let Links {
        lost,
        reconnections,
        ..
    } = links;
    if common.json {
        say::line(json!({
            "to": who.address.to_string(), "pings": pings, "burst": burst,
            "links_lost": lost, "reconnections": reconnections,
        }));
    } else {
        say::line(HEADS);
        pings.print("pings");
        burst.print("burst");
        say::line(format_args!(
            "links lost: {lost}; reconnections: {reconnections}"
        ));
    }
    Ok(if is_whole { DONE } else { NOT_PROVEN })
}

/// It is also the life of each message.
fn wait_s(text: &str) -> Result<u64, &'static str> {
    duration::whole_seconds(duration::or_seconds(text)?, 3_600)
        .map(u64::from)
        .ok_or("this wait is whole seconds, from 1s to 1h")
}

/// After Ctrl-C it sends no more, and waits for those under way.
async fn phases(args: &StressArgs, host: &Host, to: String) -> anyhow::Result<(Phase, Phase)> {
    let on_port = |port| Request::Follow {
        to: to.clone(),
        hex: say::hex(&vec![b'.'; args.size.into()]),
        life_s: Some(args.wait),
        trace: false,
        port,
    };
    let mut message = on_port(Some("tom.discard".into()));
    let trial = prove(
        host,
        &message,
        Duration::from_secs(args.wait.min(TRIAL_SECS)),
    )
    .await;
    if matches!(trial, Ok(None)) {
        // The trial ends just before it would explain itself, and the next message would wait as long again.
        patience::say_once(patience::PROOF);
    }
    if !matches!(trial, Ok(Some(_))) {
        message = on_port(None);
    }
    let ended = ending::requested(false).shared();
    let wait = args.wait;
    let phase = async |count: u32, interval: Duration| {
        let begun = Instant::now();
        let due = stream::iter(0..count).then(async |number| {
            if !interval.is_zero() {
                tokio::time::sleep_until(begun + interval * number).await;
            }
        });
        let results = due
            .take_until(ended.clone())
            .map(|()| prove(host, &message, Duration::from_secs(wait)));
        let results: Vec<_> = results.buffer_unordered(IN_FLIGHT).try_collect().await?;
        anyhow::Ok(Phase::new(&results, begun.elapsed()))
    };
    let pings = phase(args.pings, args.interval).await?;
    let is_there = pings.sent == 0 || pings.delivered > 0;
    let burst = phase(if is_there { args.burst } else { 0 }, Duration::ZERO).await?;
    Ok((pings, burst))
}

/// Sends one message. Returns `None` if it is not proven within `wait`.
async fn prove(host: &Host, message: &Request, wait: Duration) -> anyhow::Result<Option<Proof>> {
    let mut node = host.talk().await?;
    let mut last = Answer::empty()?;
    let following = async {
        node.put(message).await?;
        trace::furthest(&mut node, &mut last).await
    };
    let proven = tokio::time::timeout(wait, following).await;
    let has_ended = proven.is_ok();
    proven.unwrap_or(Ok(()))?;
    if !last.delivered {
        // Only an expiry or the node's end cuts the answers short.
        let has_expired = last.state == tom::MessageState::Expired.name();
        anyhow::ensure!(!has_ended || has_expired, say::node_stopped());
        return Ok(None);
    }
    drop(node);
    let path = host.ask(request::Path::new(say::parse(&last.id)?)).await?;
    let attempt = path.typed.as_ref().and_then(|path| path.attempts.last());
    let direct = attempt.map(|attempt| attempt.direct);
    Ok(Some(Proof {
        us: last.us,
        direct,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_proven_messages_count_and_percentiles_are_nearest_ranks() {
        let proof = |ms: u64| {
            let us = ms * 1_000;
            let direct = (ms <= 100).then_some(ms <= 25);
            Some(Proof { us, direct })
        };
        let results: Vec<_> = (1..=200).rev().map(proof).chain([None]).collect();
        let expected = Phase {
            sent: 201,
            delivered: 200,
            per_second: 50.0,
            median_ms: Some(100.0),
            p99_ms: Some(198.0),
            max_ms: Some(200.0),
            direct_share: Some(0.25),
        };
        assert_eq!(Phase::new(&results, Duration::from_secs(4)), expected);
        assert_eq!(Phase::new(&[None], Duration::ZERO).median_ms, None);
    }
}
