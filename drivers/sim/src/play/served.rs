//! Checks that nobody else can keep two contacts from calling each other, or from sending a file.
//!
//! A call or a small file has to finish in time if nothing else of either kind is under way between the two, its
//! recipient is willing, and a good network connects them. What they do with third parties is no excuse.

use std::collections::BTreeSet;

use tom_core::api::LinkId;
use tom_core::identity::PublicKey;
use tom_engine::TransportKind;
use tom_engine::kinds::Kind;

use super::calls::Calls;
use super::files::Files;
use super::machines::{profile_of, users};
use super::scene::{Scene, scene};
use super::{SETTLING, Task};
use crate::check::{Invariant, SKEW};
use crate::draw::Chance;
use crate::play::Player;
use crate::scenario::model::{Bandwidth, Size, Topology};
use crate::time::{Span, Time};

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
pub(super) struct Promise {
    subject: Subject,
    begun: Time,
    from: End,
    to: End,
}

impl Player {
    /// Promises what is about to begin, if it has to finish.
    pub(super) fn promise(&mut self, subject: Subject, from: u32, to: u32) {
        let scene = scene!(self);
        let is_promised = has_good_network(scene)
            && has_written(scene, from, to)
            && has_written(scene, to, from)
            && !self.calls.has_open_between(from, to)
            && !self.files.has_open_between(from, to)
            && !scene.doors.is_either_blocked(from, to);
        if is_promised {
            let promise = Promise {
                subject,
                begun: scene.now(),
                from: end(scene, from),
                to: end(scene, to),
            };
            self.later(WITHIN, from, Task::CheckServed(promise));
        }
    }
}

impl Promise {
    pub(super) fn check(&self, scene: &mut Scene<'_>, calls: &Calls, files: &Files) {
        let (from, to) = (self.from.node, self.to.node);
        let unfinished = match self.subject {
            Subject::Call(number) if !calls.was_replied(number) => {
                format!("call {number} to its contact {to} has no reply")
            }
            Subject::File(number) if files.was_refused(number) => return,
            Subject::File(number) if !files.is_done(number) => {
                format!("small file {number} to its contact {to} is not done")
            }
            Subject::Call(_) | Subject::File(_) => return,
        };
        let decided = scene.doors.changed(from).max(scene.doors.changed(to));
        let is_undisturbed = decided <= self.begun && has_good_network(scene);
        if is_undisturbed && were_connected(scene, self) && !scene.doors.is_either_blocked(from, to)
        {
            let what = format!("{unfinished} after {} s", WITHIN.as_secs());
            scene.check_between(from, &[to], Err((Invariant::Converges, what)));
        }
    }
}

fn has_good_network(scene: &Scene<'_>) -> bool {
    let scenario = scene.scenario();
    let topology = &scenario.topology;
    let usual = Topology::default();
    let mended = scene.faults.others.over_since();
    scenario.fault.is_empty()
        && (mended == Time::ZERO || mended.plus(SETTLING) <= scene.now())
        && scene.sim.ledger.clock_error < Span(SKEW.0 / 2)
        && topology.loss == usual.loss
        && topology.corrupt == Chance::NEVER
        && topology.mtu >= usual.mtu
}

/// That makes the recipient a contact, also on a node that has just lost its disk.
fn has_written(scene: &Scene<'_>, sender: u32, recipient: u32) -> bool {
    let host = scene.sim.host(sender);
    scene
        .sim
        .ledger
        .has_proven(sender, recipient, host.started_at)
}

fn end(scene: &Scene<'_>, node: u32) -> End {
    let host = scene.sim.host(node);
    let links = host.running().into_iter().flat_map(|engine| engine.links());
    // A carrier may be too slow for any promise.
    let links = links.filter(|(_, link)| link.transport != TransportKind::Carrier);
    End {
        node,
        starts: host.starts,
        links: links.map(|(id, link)| (id, link.peer)).collect(),
    }
}

/// The nodes to which an end has had a good link ever since.
fn lasting_neighbours(scene: &Scene<'_>, then: &End) -> BTreeSet<u32> {
    let now = end(scene, then.node);
    if now.starts != then.starts || !is_well_equipped(scene, then.node) {
        return BTreeSet::new();
    }
    let lasting = now.links.iter().filter(|link| then.links.contains(link));
    let is_good = |peer: &u32| {
        is_well_equipped(scene, *peer)
            && !scene.sim.network.cut.contains(&(then.node, *peer))
            && scene.sim.network.path.one_way(then.node, *peer) <= MAX_DELAY
    };
    let peers = lasting.filter_map(|(_, key)| scene.sim.node_at(*key));
    peers.filter(is_good).collect()
}

/// Whether the two have had a link, or a relay between them, all the time.
fn were_connected(scene: &Scene<'_>, promise: &Promise) -> bool {
    let from = lasting_neighbours(scene, &promise.from);
    let to = lasting_neighbours(scene, &promise.to);
    let is_direct = from.contains(&promise.to.node) && to.contains(&promise.from.node);
    let mut common = from.intersection(&to);
    is_direct || common.any(|node| profile_of(scene.run, *node).relays)
}

/// Smaller tables are not divided, and a slow or changing path promises no time. Spec FLW-1.
fn is_well_equipped(scene: &Scene<'_>, node: u32) -> bool {
    let host = scene.sim.host(node);
    let profile = profile_of(scene.run, node);
    let as_relay = scene
        .run
        .plan
        .engine
        .and_then(|it| it.relay_bandwidth)
        .filter(|_| !users(&scene.run.plan).contains(&node));
    let usual = scene.scenario().topology.bandwidth;
    let Bandwidth { up, down, .. } = as_relay.or(profile.bandwidth).unwrap_or(usual);
    let is_fast = |speed: u64| speed == 0 || speed >= MIN_BITS_PER_SECOND;
    host.is_up()
        && !scene.is_of(node, Kind::Small)
        && profile.duty.is_none()
        && matches!(profile.size, Size::Server | Size::Desktop | Size::Phone)
        && is_fast(up)
        && is_fast(down)
        && !scene.sim.network.lanes.has_any(node)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::Loaded;
    use crate::run::QueueKind;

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
        let mut player = Player::new(&run, QueueKind::Wheel, None);
        player.run_before(Time(Span::from_secs(4).0));
        while let at = player.next_task_at()
            && at < Time(Span::from_secs(60).0)
        {
            match player.sim.next_event(at).unwrap() {
                Some((1, _)) if is_stuck => {}
                Some((node, event)) => player.on_event(node, event),
                None => player.do_next_task(),
            }
        }
        player
            .verdicts
            .violation
            .map(|violation| violation.invariant)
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
