//! Plain messages, and the ports and blocks that decide who may write.

use std::collections::{BTreeMap, BTreeSet};

use tom_core::api::Outgoing;
use tom_core::time as core_time;
use tom_engine::api::request;
use tom_engine::{Message, Port};

use super::{Done, Player};
use crate::check::{Invariant, PAYLOAD_LEAST};
use crate::draw::Stream;
use crate::scenario::Action;
use crate::time::Time;
use crate::world::class;

/// What one user has decided.
#[derive(Clone, Default)]
struct Door {
    /// The one sender that each is open to, or `None` for all.
    ports: BTreeMap<Port, Option<u32>>,
    blocked: Vec<u32>,
    changed: Time,
}

#[derive(Default)]
pub(super) struct Doors {
    current: BTreeMap<u32, Door>,
    backups: BTreeMap<u32, Door>,
    /// Who has ever blocked whom.
    all_blocks: BTreeSet<(u32, u32)>,
}

impl Doors {
    pub(super) fn blocks(&self, node: u32, peer: u32) -> bool {
        let door = self.current.get(&node);
        door.is_some_and(|door| door.blocked.contains(&peer))
    }

    pub(super) fn is_either_blocked(&self, one: u32, other: u32) -> bool {
        self.blocks(one, other) || self.blocks(other, one)
    }

    pub(super) fn was_either_blocked(&self, one: u32, other: u32) -> bool {
        self.all_blocks.contains(&(one, other)) || self.all_blocks.contains(&(other, one))
    }

    pub(super) fn has_blocks(&self) -> bool {
        self.current.values().any(|door| !door.blocked.is_empty())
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
        let door = self.backups.get(&node).cloned();
        self.current.insert(node, door.unwrap_or_default());
        self.change(now, node);
    }

    pub(super) fn wipe(&mut self, node: u32) {
        self.current.remove(&node);
    }
}

fn port_name(number: u32) -> String {
    format!("port-{number}")
}

impl Player<'_> {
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
                self.sim.send_on(from, port, message)?;
                if self.doors.admits(to, from, port) {
                    self.expect_message(number, from, to, port);
                }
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
                self.doors.all_blocks.insert((node, peer));
                self.note_fault("block", Some(node));
            }
            Action::Unblock { node, peer } => {
                self.decide(node, request::Unblock::new(self.address(peer)))?;
                let door = self.doors.change(now, node);
                door.blocked.retain(|blocked| *blocked != peer);
                self.faults.changed = now;
            }
            _ => self.act_on_group(action)?,
        }
        Ok(())
    }

    /// Spec PRT-6. What a node has admitted before a decision may be handed over after it.
    pub(super) fn check_admission(&mut self, node: u32, message: &Message) {
        let Some((told, entry)) = self.sim.ledger.find(message.id) else {
            return;
        };
        let sender = told.from;
        let is_earlier = entry.admitted <= Some(self.doors.changed(node));
        if !is_earlier && !self.doors.admits(node, sender, message.port) {
            let port = message.port.number();
            let what = format!("port {port} is closed to node {sender}, whose message has come");
            self.check(node, Err((Invariant::NoFalseDelivered, what)));
        }
    }
}
