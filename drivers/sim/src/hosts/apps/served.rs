//! Checks that nobody else can keep two contacts from calling each other, or from sending a file.
//!
//! A call or a small file has to finish in time if nothing else of either kind is under way between the two, its
//! recipient is willing, and a good network connects them. What they do with third parties is no excuse.

use std::collections::BTreeSet;

use tom_core::api::LinkId;
use tom_core::identity::PublicKey;

use super::Task;
use crate::check::Invariant;
use crate::draw::Chance;
use crate::hosts::Hosts;
use crate::scenario::model::{Bandwidth, Profile, Size, Topology};
use crate::time::Span;

const WITHIN: Span = Span::from_secs(30);
pub(super) const SMALL_FILE: u32 = 10_000;
/// A service that takes longer to reply is not willing.
pub(super) const QUICK_REPLY: Span = Span::from_secs(5);
/// A file takes several round trips, and a relay doubles each.
const MAX_DELAY: Span = Span::from_millis(300);
const MIN_BITS_PER_SECOND: u64 = 1_000_000;

/// A call or a file, by its number.
#[derive(Clone, Copy, Debug)]
pub(super) enum Subject {
    Call(usize),
    File(usize),
}

/// A node when a promise was made.
struct End {
    node: u32,
    starts: u32,
    links: Vec<(LinkId, PublicKey)>,
}

/// Something that has to be finished after [`WITHIN`].
pub(in crate::hosts) struct Promise {
    subject: Subject,
    from: End,
    to: End,
}

impl Hosts<'_> {
    /// Promises what is about to begin, if it has to finish.
    pub(super) fn promise(&mut self, subject: Subject, from: u32, to: u32) {
        let is_promised = self.has_good_network()
            && self.has_written(from, to)
            && self.has_written(to, from)
            && !self.apps.calls.has_open_between(from, to)
            && !self.apps.files.has_open_between(from, to)
            && !self.is_either_blocked(from, to);
        if is_promised {
            let promise = Promise {
                subject,
                from: self.end(from),
                to: self.end(to),
            };
            self.later(WITHIN, from, Task::Check(promise));
        }
    }

    pub(super) fn check_promise(&mut self, promise: &Promise) {
        let (from, to) = (promise.from.node, promise.to.node);
        let unfinished = match promise.subject {
            Subject::Call(number) if !self.apps.calls.was_replied(number) => {
                format!("call {number} to its contact {to} has no reply")
            }
            Subject::File(number) if !self.apps.files.is_done(number) => {
                format!("small file {number} to its contact {to} is not done")
            }
            Subject::Call(_) | Subject::File(_) => return,
        };
        if self.were_connected(promise) && !self.is_either_blocked(from, to) {
            let what = format!("{unfinished} after {} s", WITHIN.as_secs());
            self.check(from, Err((Invariant::Converges, what)));
        }
    }

    fn has_good_network(&self) -> bool {
        let scenario = &self.setup.scenario;
        let topology = &scenario.topology;
        let usual = Topology::default();
        scenario.fault.is_empty()
            && topology.loss == usual.loss
            && topology.corrupt == Chance::NEVER
            && topology.mtu >= usual.mtu
    }

    /// That makes the recipient a contact, also on a node that has just lost its disk.
    fn has_written(&self, sender: u32, recipient: u32) -> bool {
        let host = &self.hosts[sender as usize];
        self.ledger
            .has_proven(host.address(), recipient, host.started_at)
    }

    fn is_either_blocked(&self, one: u32, other: u32) -> bool {
        let blocked = &self.apps.blocked;
        blocked.contains(&(one, other)) || blocked.contains(&(other, one))
    }

    fn end(&self, node: u32) -> End {
        let host = &self.hosts[node as usize];
        let links = host.running().into_iter().flat_map(|engine| engine.links());
        End {
            node,
            starts: host.starts,
            links: links.map(|(id, link)| (id, link.peer)).collect(),
        }
    }

    /// The nodes to which an end has had a good link ever since.
    fn lasting_neighbours(&self, then: &End) -> BTreeSet<u32> {
        let now = self.end(then.node);
        if now.starts != then.starts || !self.is_well_equipped(then.node) {
            return BTreeSet::new();
        }
        let lasting = now.links.iter().filter(|link| then.links.contains(link));
        let node_of = |key| self.hosts.iter().position(|host| host.address() == key);
        let is_good = |peer: &u32| {
            self.is_well_equipped(*peer)
                && !self.cut.contains(&(then.node, *peer))
                && self.path.one_way(then.node, *peer) <= MAX_DELAY
        };
        let peers = lasting.filter_map(|(_, key)| Some(node_of(*key)? as u32));
        peers.filter(is_good).collect()
    }

    /// Whether the two have had a link, or a relay between them, all the time.
    fn were_connected(&self, promise: &Promise) -> bool {
        let from = self.lasting_neighbours(&promise.from);
        let to = self.lasting_neighbours(&promise.to);
        let is_direct = from.contains(&promise.to.node) && to.contains(&promise.from.node);
        let mut common = from.intersection(&to);
        is_direct || common.any(|node| self.profile_of(*node).relays)
    }

    fn profile_of(&self, node: u32) -> Profile {
        let index = self.setup.schedule.profiles[node as usize];
        self.setup.scenario.profiles()[usize::from(index)].clone()
    }

    /// Smaller tables are not divided, and a slow or changing path promises no time. Spec FLW-1.
    fn is_well_equipped(&self, node: u32) -> bool {
        let host = &self.hosts[node as usize];
        let profile = self.profile_of(node);
        let as_relay = self.options.relay_bandwidth.filter(|_| !host.uses_ports);
        let usual = self.setup.scenario.topology.bandwidth;
        let Bandwidth { up, down, .. } = as_relay.or(profile.bandwidth).unwrap_or(usual);
        let is_fast = |speed: u64| speed == 0 || speed >= MIN_BITS_PER_SECOND;
        host.is_up()
            && matches!(profile.size, Size::Server | Size::Desktop | Size::Phone)
            && is_fast(up)
            && is_fast(down)
            && !self.lanes.has_any(node)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::Loaded;
    use crate::run::QueueKind;
    use crate::scenario::EngineOptions;
    use crate::time::Time;

    const SCENARIO: &str = r#"
event = [
  { at = "0s", kind = "join", node = 1, inviter = 0 },
  { at = "1s", kind = "serve", node = 1, service = 1, public = true },
  { at = "2s", kind = "send", from = 0, to = 1 },
  { at = "2s", kind = "send", from = 1, to = 0 },
  { at = "5s", from = 0, to = 1, SUBJECT },
]
scenario = { name = "a", duration = "1min" }
topology = { nodes = 2 }
profile = [{ size = "desktop" }]
[engine]
[open]
"#;
    const CALL: &str = r#"kind = "call", service = 1"#;
    const FILE: &str = r#"kind = "send-file", size = 100"#;

    /// With `is_stuck`, the recipient's engine tells its application nothing after the first seconds.
    fn violation(text: &str, is_stuck: bool) -> Option<Invariant> {
        let loaded = Loaded::of_text(text, "a.toml", None, None).unwrap();
        let run = loaded.prepare(1).unwrap();
        let mut hosts = Hosts::of_run(&run, EngineOptions::default(), QueueKind::Wheel);
        hosts.begin();
        hosts.run_before(Time(Span::from_secs(4).0));
        while hosts.step_before(Time(Span::from_secs(60).0)).is_some() {
            if is_stuck {
                hosts.apps.tasks.retain(|_, (node, ..)| *node != 1);
            }
        }
        hosts.violation.map(|violation| violation.invariant)
    }

    #[test]
    fn a_call_or_a_small_file_between_contacts_that_is_stuck_is_a_violation() {
        for subject in [CALL, FILE] {
            let text = SCENARIO.replace("SUBJECT", subject);
            assert_eq!(violation(&text, false), None);
            assert_eq!(violation(&text, true), Some(Invariant::Converges));
        }
    }

    #[test]
    fn nothing_is_promised_to_a_stranger_under_loss_or_across_a_restart() {
        let restart = r#"{ at = "9s", kind = "restart", node = 1 }, { at = "5s""#;
        for (old, new) in [
            ("from = 1, to = 0", "from = 0, to = 1"),
            ("nodes = 2", "nodes = 2, loss = '1%'"),
            (r#"{ at = "5s""#, restart),
        ] {
            let text = SCENARIO.replace("SUBJECT", CALL).replace(old, new);
            assert_eq!(violation(&text, true), None, "{new}");
        }
    }
}
