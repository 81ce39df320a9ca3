//! The second part of `run`: the cases of `device`, against a real node. Spec: conformance, "The whole verdict".

use std::io::{BufRead, BufReader, Read};
use std::net::{Ipv4Addr, UdpSocket};
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use serde_json::json;

use crate::craft::{Peer, inspect};
use crate::device::{self, Inviter, Options, Target, Verdict};
use crate::judge::{Diff, Status};
use crate::output::remark;
use crate::process::Group;
use crate::profile::Profile;
use crate::run::{Outcome, Support, Tally};

const ADDRESS_LEN: usize = 63;

#[derive(Debug, clap::Args)]
pub(super) struct NodeOptions {
    /// Also test the link of the node that this command starts. The node listens at {listen}, may join by {invite},
    /// and prints its address
    #[arg(long, value_name = "COMMAND")]
    node: Option<String>,
    /// Also test the link of this running node: tom1...@HOST:PORT, or its invite
    #[arg(long, value_name = "ADDRESS", conflicts_with = "node", value_parser = tom_engine::Peer::parse)]
    device: Option<tom_engine::Peer>,
}

pub(super) enum RealNode {
    Command(String),
    Running(tom_engine::Peer),
}

impl NodeOptions {
    pub(super) fn chosen(&self) -> Option<RealNode> {
        let command = self.node.clone().map(RealNode::Command);
        command.or_else(|| self.device.clone().map(RealNode::Running))
    }
}

/// Adds the cases of `device` to a run.
pub(super) fn test(tally: &mut Tally<'_>, node: &RealNode) {
    let mut names = Vec::from_iter(device::cited().into_iter().map(|(name, _)| name));
    if tally.plan.profile != Profile::Client {
        names.retain(|name| !device::CLIENT_CASES.iter().any(|it| name.ends_with(it)));
    }
    names.retain(|name| tally.admits(tally.plan.names(name) || tally.plan.names_area(&area(name))));
    if names.is_empty() {
        return;
    }
    remark!("testing the link, in real time");
    match find(node, tally.plan.patience) {
        Ok((target, _started)) => device::run(&target, &names, |name, rules, verdict| {
            add(tally, name, rules, verdict);
        }),
        Err(error) => {
            let verdict = Verdict::NoLink(format!("{error:#}"));
            add(tally, "device:responder/handshake", "NLK-3", verdict);
        }
    }
}

fn area(name: &str) -> String {
    let family = name.split('/').next().unwrap_or(name);
    family.replace(':', ", ")
}

fn add(tally: &mut Tally<'_>, name: &str, rules: &str, verdict: Verdict) {
    let diff = match verdict {
        Verdict::Passed => None,
        // Like a case of another profile, it is about something that the node does not offer.
        Verdict::Skipped(why) => {
            remark!("not tested: {name}: {why}");
            return;
        }
        Verdict::Failed(why) => Some(Diff::new("the link", "what its rules say", why)),
        Verdict::NoLink(why) => Some(Diff::new("the node", "a link", why)),
    };
    let outcome = Outcome {
        case: name.to_owned(),
        area: area(name),
        comment: "over a real link".to_owned(),
        spec_ref: "conformance.md#a-running-device".to_owned(),
        rules: rules.split_whitespace().map(str::to_owned).collect(),
        status: diff.as_ref().map_or(Status::Pass, |_| Status::Fail),
        diff,
    };
    tally.add(outcome, Support::Required);
}

fn find(node: &RealNode, patience: Duration) -> Result<(Target, Option<Group>)> {
    let options = Options {
        identity: device::stranger()?,
        is_only_peer: false,
        patience,
        tcp_port: None,
    };
    match node {
        RealNode::Running(peer) => Ok((Target::dial(&options, peer)?, None)),
        RealNode::Command(command) => {
            let inviter = Inviter {
                identity: device::stranger()?,
                socket: UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?,
                relay: UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?,
            };
            let (started, peer) = start(command, &inviter, patience)?;
            let mut target = Target::dial(&options, &peer)?;
            target.inviter = command.contains("{invite}").then_some(inviter);
            Ok((target, Some(started)))
        }
    }
}

fn address_of(peer: &Peer) -> Result<String> {
    let identity = inspect("identity", &json!({ "seed": peer.seed }))?;
    let address = identity["address"].as_str().context("no address")?;
    Ok(address.to_owned())
}

fn start(
    command: &str,
    inviter: &Inviter,
    patience: Duration,
) -> Result<(Group, tom_engine::Peer)> {
    let [maker, relay] = [
        address_of(&inviter.identity)?,
        address_of(&device::stranger()?)?,
    ];
    let invite = format!(
        "tom://{maker}@{}?via={relay}@{}",
        inviter.socket.local_addr()?,
        inviter.relay.local_addr()?
    );
    // The socket closes at once, which leaves its port free for the node.
    let place = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?;
    let command = command.replace("{listen}", &place.to_string());
    let words = shell_words::split(&command.replace("{invite}", &invite))?;
    let (program, arguments) = words.split_first().context("the command is empty")?;
    // Its input stays open, since a chat may end with it.
    let mut node = Command::new(program);
    node.args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped());
    let mut started =
        Group::spawn(&mut node).with_context(|| format!("{program} does not start"))?;
    let output = started.child.stdout.take().context("no output")?;
    let own = first_address(output, [maker, relay]).recv_timeout(patience);
    let own = own.ok().context("it has printed no address")?;
    let peer = tom_engine::Peer::parse(&format!("{own}@{place}"));
    Ok((started, peer.map_err(|why| anyhow!("{own}: {why}"))?))
}

/// Yields the first address in a node's output that is not from its invite. Reads on, so that the node never blocks.
fn first_address(output: impl Read + Send + 'static, invited: [String; 2]) -> Receiver<String> {
    let (sender, receiver) = channel();
    std::thread::spawn(move || {
        for line in BufReader::new(output).split(b'\n').map_while(Result::ok) {
            let line = String::from_utf8_lossy(&line);
            let mut words = line.split(|it: char| !it.is_ascii_alphanumeric());
            let is_own = |it: &&str| {
                let is_address = it.starts_with("tom1") && it.len() == ADDRESS_LEN;
                is_address && invited.iter().all(|other| other != it)
            };
            if let Some(address) = words.find(is_own) {
                let _only_the_first_is_read = sender.send(address.to_owned());
            }
        }
    });
    receiver
}
