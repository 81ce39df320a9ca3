//! The first lines of `tom status`: am I connected, can others reach me, does anything wait, and what should I do?

use std::net::IpAddr;

use tom::api::reply::Unsettled;
use tom::api::{Code, request};
use tom::local_api::Failure;
use tom::local_api::status::{Bus, Status};
use tom::{AddressKind, Invite};

use crate::messages::transfer::outgoing;
use crate::shared::control::Connection;
use crate::shared::output::warnings;
use crate::shared::{Common, waiting};

/// From where the node's invite works.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reach {
    Anywhere,
    ThroughRelay,
    ThroughDht,
    /// It would meet through the DHT, but that does not answer.
    DhtIsSilent,
    OverIpv6,
    OwnNetwork,
    OwnMachine,
    /// It has no invite.
    Nowhere,
    /// The node has given no invite that can be read, and no reason.
    Unknown,
}

impl Reach {
    /// It looks at the invite itself, and so agrees with `tom invite`.
    async fn ask(node: &mut Connection, status: &Status) -> Self {
        // With the DHT, each invite has a ticket that the node then watches for a week.
        if let Some(rendezvous) = &status.rendezvous {
            return if rendezvous.dht_answers {
                Self::ThroughDht
            } else {
                Self::DhtIsSilent
            };
        }
        match node.call(request::Invite::new()).await {
            Ok(made) => made
                .invite
                .parse()
                .map_or(Self::Unknown, |it| Self::of(&it)),
            Err(error) if Failure::of(&error).code == Code::NoPlace => Self::Nowhere,
            Err(_) => Self::Unknown,
        }
    }

    fn of(Invite { peer, .. }: &Invite) -> Self {
        let ips = peer.ips_with_relays();
        if peer.direct().works_from_outside() {
            Self::Anywhere
        } else if peer.works_from_outside() {
            Self::ThroughRelay
        } else if ips.iter().any(|ip| AddressKind::of(*ip).is_public()) {
            Self::OverIpv6
        } else if ips.iter().all(IpAddr::is_loopback) {
            Self::OwnMachine
        } else {
            Self::OwnNetwork
        }
    }

    pub(super) const fn is_local(self) -> bool {
        matches!(self, Self::OwnNetwork | Self::OwnMachine)
    }

    const fn text(self) -> &'static str {
        match self {
            Self::Anywhere => "yes, also from other networks, unless a firewall is in the way",
            Self::ThroughRelay => "yes, through a relay that your invite names",
            Self::ThroughDht => "yes; from other networks at least for those who use --meet too",
            Self::DhtIsSilent => {
                "not through the DHT, which does not answer; `tom invite` shows any other way"
            }
            Self::OverIpv6 => {
                "in this network; from outside only over IPv6, and with an open firewall"
            }
            Self::OwnNetwork => "only in this network: nobody outside can use your invite",
            Self::OwnMachine => "only on this machine: nobody outside can use your invite",
            Self::Nowhere => {
                "only by those who share a network of nodes with you: this node has no invite"
            }
            Self::Unknown => "unknown, since the running node does not say",
        }
    }
}

/// What the summary needs besides the status.
pub(super) struct Summary {
    pub(super) reach: Reach,
    /// A line for each file or invitation that is offered to the user.
    pub(super) offers: Vec<String>,
    /// Not asked for while further messages wait in the store, since listing thousands takes seconds.
    outbox: Vec<Unsettled>,
    outgoing_files: usize,
    /// Those that follow them, and that their sender has not handed to the node yet.
    announced_files: u64,
}

fn counted(count: usize, thing: &str) -> String {
    let plural = if count == 1 { "" } else { "s" };
    format!("{count} {thing}{plural}")
}

fn in_store(status: &Status) -> u32 {
    status
        .queues
        .as_ref()
        .map_or(0, |queues| queues.outgoing.messages)
}

impl Summary {
    pub(super) async fn ask(
        common: &Common,
        node: &mut Connection,
        status: &Status,
    ) -> anyhow::Result<Self> {
        let mut announcer = waiting::Announcer::new(tokio::time::Instant::now());
        let outbox = match in_store(status) {
            0 => node.call(request::Outbox::new()).await?,
            _ => Vec::new(),
        };
        Ok(Self {
            reach: Reach::ask(node, status).await,
            offers: waiting::news(common, node, &mut announcer).await?,
            outbox,
            outgoing_files: outgoing::to_others(node).await?.len(),
            announced_files: outgoing::announced(node).await,
        })
    }

    pub(super) fn lines(&self, status: &Status, bus: Option<&Bus>) -> Vec<String> {
        let mut peers: Vec<&str> = status.links.iter().map(|link| &*link.peer).collect();
        peers.sort_unstable();
        peers.dedup();
        let medium = match (&status.driver.radio, bus) {
            (Some(_), _) => Some("radio"),
            (None, Some(_)) => Some("bus"),
            (None, None) => None,
        };
        let connected = match (peers.len(), medium) {
            (0, None) => "no".into(),
            (0, Some(medium)) => format!("only to whoever hears the {medium}"),
            (count, _) => format!("yes, to {}", counted(count, "node")),
        };
        let is_alone = peers.is_empty() && medium.is_none();
        let mut lines = vec![
            format!("connected  {connected}"),
            format!("reachable  {}", self.reach.text()),
            format!("waiting    {}", self.waiting(status)),
        ];
        let steps = self.advice(status, is_alone);
        lines.extend(steps.iter().map(|step| format!("to do      {step}")));
        lines
    }

    fn waiting(&self, status: &Status) -> String {
        let mut parts = Vec::new();
        if status.driver.waiting > 0 {
            parts.push(counted(status.driver.waiting as usize, "unread message"));
        }
        if !self.offers.is_empty() {
            parts.push("an offer or an invitation".into());
        }
        if self.outgoing_files > 0 {
            parts.push(counted(self.outgoing_files, "outgoing file"));
        }
        if self.announced_files > 0 {
            let count = self.announced_files;
            parts.push(format!(
                "{count} more if the program that sends them still runs"
            ));
        }
        if in_store(status) > 0 {
            parts.push(format!(
                "at least {}",
                counted(in_store(status) as usize, "outgoing message")
            ));
        } else if let Some(oldest) = self.outbox.first() {
            let count = counted(self.outbox.len(), "outgoing message");
            let why = &oldest.reason;
            parts.push(match self.outbox.len() {
                1 => format!("{count} ({why})"),
                _ => format!("{count} (the oldest: {why})"),
            });
        }
        if status.unseen_expired > 0 {
            parts.push(counted(status.unseen_expired as usize, "expired message"));
        }
        if parts.is_empty() {
            return "nothing".into();
        }
        parts.join(", ")
    }

    /// The most urgent first.
    fn advice(&self, status: &Status, is_alone: bool) -> Vec<String> {
        let mut steps = Vec::new();
        for warning in warnings::lines(status) {
            let subject = warning.split(' ').next().unwrap_or_default();
            steps.push(format!("read the line `{subject}` below"));
        }
        steps.dedup();
        let is_sending = !self.outbox.is_empty() || in_store(status) > 0 || self.outgoing_files > 0;
        let others = [
            (
                is_alone && status.has_joined,
                "wait for those whom you have joined, who do not answer; if they are online, ask for a new invite",
            ),
            (
                is_alone && !status.has_joined,
                "join somebody with `tom name NAME INVITE`, or give them what `tom invite` prints",
            ),
            (
                status.driver.waiting > 0,
                "read your messages with `tom listen`",
            ),
            (
                !self.offers.is_empty(),
                "answer what is offered in the last lines below",
            ),
            (
                is_sending,
                "leave this node running; `tom outbox` shows what it still sends, and why",
            ),
            (
                status.unseen_expired > 0,
                "see which of your messages have expired with `tom outbox --ended`",
            ),
            (
                self.reach == Reach::OwnNetwork,
                "to invite somebody in another network, use `tom invite --meet`",
            ),
        ];
        let due = others.iter().filter(|(is_due, _)| *is_due);
        steps.extend(due.map(|(_, step)| (*step).to_owned()));
        if status.unseen_expired > 0 && status.outcomes_dropped > 0 {
            let count = status.outcomes_dropped;
            steps.push(format!(
                "do that sooner: {count} outcomes were dropped unseen"
            ));
        }
        if steps.is_empty() {
            steps.push("nothing".into());
        }
        steps
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_places_and_relays_of_an_invite_say_from_where_it_works() {
        let [own, relay] = [1, 2].map(|seed| tom::Identity::from_seed([seed; 32]).address());
        for (places, reach) in [
            ("127.0.0.1:1".into(), Reach::OwnMachine),
            ("192.168.1.7:1".into(), Reach::OwnNetwork),
            ("192.168.1.7:1,[2a00:1::1]:1".into(), Reach::OverIpv6),
            (
                format!("192.168.1.7:1?via={relay}@a.example:1"),
                Reach::ThroughRelay,
            ),
            (
                format!("127.0.0.1:1?via={relay}@127.0.0.1:2"),
                Reach::OwnMachine,
            ),
            (
                format!("127.0.0.1:1?via={relay}@192.168.1.1:2"),
                Reach::OwnNetwork,
            ),
            ("ann.example:1".into(), Reach::Anywhere),
        ] {
            let invite = format!("tom://{own}@{places}").parse().unwrap();
            assert_eq!(Reach::of(&invite), reach, "{places}");
        }
    }
}
