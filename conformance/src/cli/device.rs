//! `tom-conformance device`: tests a running node over its Noise link.

use std::net::{SocketAddr, UdpSocket};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::json;

use crate::craft::{Peer, inspect};
use crate::device::{self, Options, Target, Verdict};
use crate::files;
use crate::output::{remark, say};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The device: tom1...@HOST:PORT, or its invite
    #[arg(required_unless_present = "listen", value_parser = tom_engine::Peer::parse)]
    address: Option<tom_engine::Peer>,
    /// Print the tester's address, and wait there for a device that dials
    #[arg(long, value_name = "IP:PORT", conflicts_with = "address")]
    listen: Option<SocketAddr>,
    /// For a device that accepts one peer: a file with that peer's seed, in 64 hex digits
    #[arg(long, value_name = "FILE")]
    identity: Option<PathBuf>,
    /// The port at which the device accepts TCP and WebSocket
    #[arg(long, value_name = "PORT")]
    tcp: Option<u16>,
    /// Only cases with this in their name, or that cite this rule; commas separate several
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    /// How long an answer may take; a bare number counts milliseconds
    #[arg(long, value_name = "DURATION", default_value = "5s", value_parser = tom_host::duration::or_millis)]
    patience: Duration,
}

#[derive(Default)]
struct Tally {
    passed: usize,
    skipped: usize,
    failed: usize,
}

impl Tally {
    fn report(&mut self, name: &str, rules: &str, verdict: Verdict) {
        let (count, line) = match verdict {
            Verdict::Passed => (&mut self.passed, format!("PASS {name}")),
            Verdict::Skipped(why) => (&mut self.skipped, format!("SKIP {name}: {why}")),
            Verdict::Failed(why) => (&mut self.failed, format!("FAIL {name} [{rules}]: {why}")),
            Verdict::NoLink(why) => (&mut self.failed, format!("FAIL {name} got no link: {why}")),
        };
        *count += 1;
        say!("{line}");
    }
}

fn chosen(only: &[String]) -> Result<Vec<String>> {
    let mut cases = device::cited();
    if !only.is_empty() {
        cases.retain(|(name, rules)| {
            only.iter()
                .any(|it| name.contains(it) || rules.contains(it))
        });
    }
    ensure!(!cases.is_empty(), "--only matches no case");
    Ok(cases.into_iter().map(|(name, _)| name).collect())
}

fn identity(path: Option<&Path>) -> Result<Peer> {
    let Some(path) = path else {
        return device::stranger();
    };
    let seed = files::read(path)?.trim().to_lowercase();
    // The cause would show the secret.
    let peer = Peer::from_seed(seed).ok();
    peer.with_context(|| format!("{}: not 64 hex digits", path.display()))
}

fn listen(place: SocketAddr, me: &Peer) -> Result<UdpSocket> {
    let socket = UdpSocket::bind(place).context(place)?;
    let identity = inspect("identity", &json!({ "seed": me.seed }))?;
    let address = identity["address"].as_str().context("no address")?;
    say!("{address}@{}", socket.local_addr()?);
    Ok(socket)
}

pub(super) fn run(args: &Args) -> Result<u8> {
    let names = chosen(&args.only)?;
    let options = Options {
        identity: identity(args.identity.as_deref())?,
        is_only_peer: args.identity.is_some() || args.listen.is_some(),
        patience: args.patience,
        tcp_port: args.tcp,
    };
    let found = match args.listen {
        Some(place) => Target::await_dial(&options, listen(place, &options.identity)?),
        None => Target::dial(&options, args.address.as_ref().context("no address")?),
    };
    let target = match found {
        Ok(target) => target,
        Err(error) => {
            remark!("tom-conformance: the device does not answer: {error:#}");
            return Ok(3);
        }
    };
    let mut tally = Tally::default();
    device::run(&target, &names, |name, rules, verdict| {
        tally.report(name, rules, verdict)
    });
    let Tally {
        passed,
        skipped,
        failed,
    } = tally;
    let left_out = device::cited().len() - passed - skipped - failed;
    say!("\n{passed} passed, {failed} failed, {skipped} skipped, {left_out} not run\n");
    say!("{}", device::UNSEEN);
    Ok(u8::from(failed > 0))
}
