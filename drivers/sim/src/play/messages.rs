//! Plain messages, and the ports and blocks that decide who may write.

use std::collections::{BTreeMap, BTreeSet};

use tom_core::api::Outgoing;
use tom_core::time as core_time;
use tom_engine::api::{Id, request};
use tom_engine::{Message, Port};

use super::recovery::Subject;
use super::scene::{Scene, scene};
use super::{Done, Player};
use crate::check::{Invariant, PAYLOAD_LEAST};
use crate::draw::Stream;
use crate::scenario::Action;
use crate::time::{Span, Time};
use crate::world::class;

const STEADY_PACE: Span = Span::from_secs(50);
const FIRST_SLACK: Span = Span::from_secs(3_600);
/// The longest *refused mail rest*.
const LONGEST_REST: Span = Span::from_secs(600);

/// What one user has decided.
#[derive(Clone, Default)]
struct Door {
    /// The one sender that each is open to, or `None` for all.
    ports: BTreeMap<Port, Option<u32>>,
    blocked: Vec<u32>,
    is_unslowed: bool,
    changed: Time,
}

#[derive(Default)]
pub(super) struct Doors {
    current: BTreeMap<u32, Door>,
    backups: BTreeMap<u32, Door>,
    /// When a block between two nodes has last ended, by the one that had it.
    unblocked: BTreeMap<(u32, u32), Time>,
    /// The ports of the messages that have one.
    ports: BTreeMap<u32, Port>,
    /// The messages whose senders have written faster than a stranger may.
    floods: BTreeSet<u32>,
    /// By sender and recipient, when the messages so far would be through at a steady pace.
    paces: BTreeMap<(u32, u32), Time>,
    /// The messages whose senders have chosen their life.
    pub(super) short_lived: BTreeSet<u32>,
    /// The messages that their senders have recalled.
    pub(super) recalled: BTreeSet<u32>,
}

impl Doors {
    pub(super) fn blocks(&self, node: u32, peer: u32) -> bool {
        let door = self.current.get(&node);
        door.is_some_and(|door| door.blocked.contains(&peer))
    }

    pub(super) fn is_either_blocked(&self, one: u32, other: u32) -> bool {
        self.blocks(one, other) || self.blocks(other, one)
    }

    pub(super) fn was_either_blocked_since(&self, one: u32, other: u32, since: Time) -> bool {
        let ended = |pair| self.unblocked.get(&pair).copied();
        let last = ended((one, other)).max(ended((other, one)));
        last >= Some(since) || self.is_either_blocked(one, other)
    }

    /// Call it before a node loses its decisions.
    fn end_blocks(&mut self, now: Time, node: u32) {
        for peer in self.current.get(&node).iter().flat_map(|it| &it.blocked) {
            self.unblocked.insert((node, *peer), now);
        }
    }

    pub(super) fn is_in_a_block(&self, node: u32) -> bool {
        let mut doors = self.current.iter();
        doors.any(|(owner, door)| {
            door.blocked.contains(&node) || *owner == node && !door.blocked.is_empty()
        })
    }

    pub(super) fn is_unslowed(&self, node: u32) -> bool {
        self.current.get(&node).is_some_and(|door| door.is_unslowed)
    }

    /// Spec PAC-10.
    fn note_pace(&mut self, now: Time, number: u32, from: u32, to: u32) {
        let pace = self.paces.entry((from, to)).or_default();
        *pace = (*pace).max(now).plus(STEADY_PACE);
        if pace.since(now) > FIRST_SLACK {
            self.floods.insert(number);
        }
    }

    pub(super) fn admits(&self, node: u32, sender: u32, port: Port) -> bool {
        let door = self.current.get(&node);
        let only = door.and_then(|door| door.ports.get(&port));
        let is_open = only.is_some_and(|only| only.is_none_or(|only| only == sender));
        (is_open || port == Port::default()) && !self.blocks(node, sender)
    }

    pub(super) fn changed(&self, node: u32) -> Time {
        let door = self.current.get(&node);
        door.map_or(Time::ZERO, |door| door.changed)
    }

    fn change(&mut self, now: Time, node: u32) -> &mut Door {
        let door = self.current.entry(node).or_default();
        door.changed = now;
        door
    }

    pub(super) fn back_up(&mut self, node: u32) {
        let door = self.current.get(&node).cloned();
        self.backups.insert(node, door.unwrap_or_default());
    }

    pub(super) fn restore(&mut self, now: Time, node: u32) {
        self.end_blocks(now, node);
        let door = self.backups.get(&node).cloned();
        self.current.insert(node, door.unwrap_or_default());
        self.change(now, node);
    }

    pub(super) fn wipe(&mut self, now: Time, node: u32) {
        self.end_blocks(now, node);
        self.current.remove(&node);
    }
}

fn port_name(number: u32) -> String {
    format!("port-{number}")
}

impl Player {
    #[expect(clippy::wildcard_enum_match_arm, reason = "it passes the others on")]
    pub(super) fn act_on_messages(&mut self, action: Action) -> Done {
        let now = self.now();
        match action {
            Action::Send {
                from,
                to,
                size,
                lifetime,
                priority,
                port,
            } => {
                let number = self.sim.ledger.next_number();
                let mut payload = vec![0; PAYLOAD_LEAST.max(size as usize)];
                Stream::new(self.run.setup.seed, &format!("message {number}")).fill(&mut payload);
                let lifetime = lifetime.map(|span| core_time::Span::from_millis(span.as_millis()));
                let message = Outgoing::new(self.address(to).0, &payload)
                    .lifetime(lifetime)
                    .class(class(priority));
                let port = port.map(|number| Port::named(&port_name(number)));
                let port = port.transpose()?.unwrap_or_default();
                self.pins.protect(scene!(self), number, from, to);
                let id = self.sim.send_on(from, port, message)?;
                self.notes.entry(from).or_default().sent = id.reference().0;
                self.doors.short_lived.extend(lifetime.map(|_| number));
                self.note_sent(number, (from, to), port);
            }
            Action::OpenPort { node, port, only } => {
                let name = port_name(port);
                let allow = Vec::from_iter(only.map(|sender| self.address(sender)));
                let open = request::OpenPort::new(name.clone()).allow(allow);
                self.decide(node, open.public(only.is_none()))?;
                let door = self.doors.change(now, node);
                door.ports.insert(Port::named(&name)?, only);
            }
            Action::Block { node, peer } => {
                self.decide(node, request::Block::new(self.address(peer)))?;
                self.doors.change(now, node).blocked.push(peer);
                self.note_fault("block", Some(node));
            }
            Action::Unblock { node, peer } => {
                self.decide(node, request::Unblock::new(self.address(peer)))?;
                if self.doors.blocks(node, peer) {
                    self.doors.unblocked.insert((node, peer), now);
                }
                let door = self.doors.change(now, node);
                door.blocked.retain(|blocked| *blocked != peer);
                self.faults.note_change(self.sim.now(), node);
            }
            _ => self.act_on_group(action)?,
        }
        Ok(())
    }

    fn note_sent(&mut self, number: u32, (from, to): (u32, u32), port: Port) {
        self.pins.note_known(from, to, "submit", true);
        self.doors.note_pace(self.sim.now(), number, from, to);
        self.doors.ports.insert(number, port);
        self.judges.contacts.note_chosen(self.sim.now(), from, to);
        self.judges
            .rendezvous
            .note_befriended(scene!(self), from, to);
        if self.doors.admits(to, from, port) {
            if let Some(promise) = self.expect(Subject::Message(number), from, to) {
                self.judges.deliveries.watch(number, port, promise);
                self.judges.custody.watch(number);
                self.judges.reading.watch(number);
            }
        } else if self.doors.blocks(to, from) {
            scene!(self).count_effect("block");
        } else {
            scene!(self).count_effect("close_port");
        }
    }

    /// One that requires a pair key may wait for ever.
    pub(super) fn expect_submitted(&mut self, from: u32, id: Id, requires_hybrid: bool) {
        let number = scene!(self)
            .number_of_sent(from, id)
            .filter(|_| !requires_hybrid);
        if let Some(told) = number.and_then(|number| self.sim.ledger.truth.get(number)) {
            self.note_sent(told.number, (from, told.to), Port::default());
        }
    }

    pub(super) fn recall(&mut self, node: u32, id: Id) -> Done {
        self.decide(node, request::Recall::new(id))?;
        let number = scene!(self).number_of_sent(node, id);
        if let Some(number) = number.filter(|_| self.is_hunt()) {
            self.doors.recalled.insert(number);
            self.judges.recalls.watch(scene!(self), number);
        }
        Ok(())
    }

    pub(super) fn close_port(&mut self, node: u32, port: u32) -> Done {
        let name = port_name(port);
        self.decide(node, request::ClosePort::new(name.clone()))?;
        let door = self.doors.change(self.sim.now(), node);
        door.ports.remove(&Port::named(&name)?);
        Ok(())
    }

    pub(super) fn slow_strangers(&mut self, node: u32, is_on: bool) -> Done {
        self.decide(node, request::SlowStrangers::new(is_on))?;
        self.doors.current.entry(node).or_default().is_unslowed = !is_on;
        Ok(())
    }
}

/// What the decisions mean for a message.
impl Scene<'_> {
    /// Until when a recipient whose reader is away may refuse a message, or its proof. Spec PAC-3, DLV-15.
    pub(super) fn refuses_until(&self, number: u32) -> Time {
        let Some(told) = self.sim.ledger.truth.get(number) else {
            return Time::ZERO;
        };
        let host = self.sim.host(told.to);
        let mut earlier = self
            .doors
            .floods
            .iter()
            .filter_map(|it| self.sim.ledger.truth.get(*it));
        let has_flooded = earlier.any(|it| (it.from, it.to) == (told.from, told.to));
        let is_slowed = has_flooded && !self.doors.is_unslowed(told.to);
        let setup = &host.machine.setup;
        // Without a spool, unread messages fill its inbox. Spec FLW-2, FLW-25.
        if !is_slowed && setup.settings.durable && setup.config.spool.is_some() {
            return Time::ZERO;
        }
        // A named port sends no return notice, so what it has refused rests at its holders. Spec FLW-5, FLW-36.
        let has_port = self.doors.ports.get(&number) != Some(&Port::default());
        if has_port && told.accepted < host.reads_from {
            return host.reads_from.plus(LONGEST_REST);
        }
        host.reads_from
    }

    /// Whether the named port of a message may have been closed for a while.
    pub(super) fn has_port_changed(&self, number: u32, since: Time) -> bool {
        let told = self.sim.ledger.truth.get(number);
        let has_port = self.doors.ports.get(&number) != Some(&Port::default());
        has_port && told.is_some_and(|told| self.doors.changed(told.to) >= since)
    }

    pub(super) fn requests_behind_message(&self, number: u32) -> Vec<&'static str> {
        let Some(told) = self.sim.ledger.truth.get(number) else {
            return Vec::new();
        };
        let has_port = self.doors.ports.get(&number) != Some(&Port::default());
        let was_blocked = self.doors.unblocked.contains_key(&(told.to, told.from));
        let is_flood = self.doors.floods.contains(&number) && self.doors.is_unslowed(told.to);
        let shown = [
            ("submit", true),
            ("open_port", has_port),
            ("unblock", was_blocked),
            ("slow_strangers", is_flood),
        ];
        shown.into_iter().filter(|it| it.1).map(|it| it.0).collect()
    }
}

/// Spec PRT-6. What a node has admitted before a decision may be handed over after it.
pub(super) fn check_admission(scene: &mut Scene<'_>, node: u32, message: &Message) {
    let Some((told, entry)) = scene.sim.ledger.find(message.id) else {
        return;
    };
    // A user's own application may have opened ports of its own.
    if !scene.is_hunt() && !scene.doors.ports.contains_key(&told.number) {
        return;
    }
    let sender = told.from;
    let is_earlier = entry.admitted <= Some(scene.doors.changed(node));
    if !is_earlier && !scene.doors.admits(node, sender, message.port) {
        let port = message.port.number();
        let what = format!("port {port} is closed to node {sender}, whose message has come");
        scene.check(node, Err((Invariant::NoFalseDelivered, what)));
    }
}
