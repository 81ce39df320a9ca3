//! Links: what they cost, and how their ends come up and go.
//!
//! A link is two ends, each with its node's own number. Keep-alives cost their bytes and are not sent
//! one by one.

use tom_core::api::{Input, LinkEvent, LinkId, Verdict};

use super::member::{End, EndState};
use super::{By, Item, What, World, rest};
use crate::check::Situation;
use crate::engine::Queue;
use crate::net::cost::{self, KeepAlive};
use crate::scenario::Scenario;
use crate::scenario::model::Transport;
use crate::suite::SimSuite;
use crate::time::{Span, Time};
use crate::trace::Fact;

/// A transport's costs and idle timeout.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Costs {
    pub(crate) transport: Transport,
    /// The packets of each flight of a handshake, in bytes.
    pub(super) flights: &'static [&'static [u32]],
    /// A packet that says that a link is closed.
    word: u32,
    alive: Option<KeepAlive>,
    /// Whether links rest, as QUIC links of the open network do.
    pub(super) rests: bool,
}

impl Costs {
    pub(crate) fn of(scenario: &Scenario) -> Self {
        let transport = scenario.topology.transport;
        Self {
            transport,
            flights: cost::flights(transport),
            word: cost::packet(transport, 1),
            alive: cost::keep_alive(transport),
            rests: transport == Transport::Quic && scenario.open().is_some(),
        }
    }

    /// What one end of a link that is up has spent on keeping it alive, in bytes.
    fn kept_alive(&self, end: &End, now: Time) -> u64 {
        match self.alive {
            Some(alive) if self.rests => rest::kept_alive(alive, end, now),
            Some(alive) => {
                now.since(end.since).0 / alive.every.0.max(1) * u64::from(alive.ask + alive.answer)
            }
            None => 0,
        }
    }

    /// The idle timeout, and the maximum age of the last packet received.
    pub(super) fn patience(&self) -> (Span, Span) {
        match self.alive {
            Some(_) if self.rests => (Span(cost::REST.0 + rest::GIVE_UP.0), cost::REST),
            Some(alive) => (cost::IDLE_TIMEOUT, alive.every),
            None => (cost::NOISE_DEAD, cost::NOISE_OWES),
        }
    }
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Whether the core has this link.
    pub(super) fn is_up(&self, node: u32, link: u32) -> bool {
        let end = self.members.get(node as usize).and_then(|it| it.end(link));
        end.is_some_and(|end| end.state == EndState::Up)
            || self.mesh_links(node).any(|it| it == link)
    }

    /// These bytes are the link's own.
    pub(super) fn count_link(&mut self, node: u32, bytes: u32) {
        if let Some(member) = self.members.get_mut(node as usize) {
            member.link_bytes += u64::from(bytes);
            self.checks.tally.spent.dials += u64::from(bytes);
        }
    }

    /// What an end has spent on being kept alive until now, in bytes.
    pub(super) fn kept_alive(&self, end: &End) -> u64 {
        match end.state {
            EndState::Up => self.costs.kept_alive(end, self.now),
            EndState::Opening => 0,
        }
    }

    /// An end is gone: what it has cost to keep it alive counts.
    pub(super) fn count_alive(&mut self, node: u32, end: &End) {
        let alive = self.kept_alive(end);
        if let Some(member) = self.members.get_mut(node as usize) {
            member.bytes_sent += alive;
            // The other end has sent as much, within three bytes a keep-alive.
            member.bytes_received += alive;
            member.link_bytes += alive;
            self.checks.tally.spent.keep_alive += alive;
        }
    }

    /// Sends a control message to the other end: one packet.
    pub(super) fn say(&mut self, from: u32, to: u32, what: What) {
        let flight = self.launch(from, to, self.costs.word);
        self.count_link(from, self.costs.word);
        if let Some(packet) = flight.arrivals.iter().flatten().next() {
            self.due(By::Node(from), packet.at, to, what);
        }
    }

    /// Tells the core that its end is up; `false` when it had no room.
    pub(super) fn up(&mut self, node: u32, link: u32) -> bool {
        let now = self.now;
        let (mtu, max_frame) = (self.bundle(), self.longest());
        let Some(end) = self
            .members
            .get_mut(node as usize)
            .and_then(|member| member.end_mut(link))
        else {
            return false;
        };
        end.state = EndState::Up;
        end.since = now;
        let (peer_node, dialed, goal) = (end.peer, end.dialed, end.goal);
        if dialed && end.asked {
            self.checks.tally.saw(Situation::DirectLink, now);
            self.give_up_others(node, peer_node);
        }
        let Some(peer) = self.members.get(peer_node as usize).map(|peer| peer.public) else {
            return false;
        };
        let mut list = [0; 24];
        let len = self.address_list(goal, &mut list);
        let up = LinkEvent::Up {
            link: LinkId(link),
            peer,
            mtu,
            max_frame,
            dialed,
            observed: list.get(..len).unwrap_or_default(),
        };
        self.note(
            node,
            Fact::Link {
                peer: peer_node,
                up: true,
            },
        );
        if !matches!(self.feed(node, Input::Link(up)), Some(Verdict::Accepted(_))) {
            self.close(node, link);
            return false;
        }
        self.reached(node, peer_node);
        true
    }

    /// The node closes a link, or had no room for it.
    pub(super) fn close(&mut self, node: u32, link: u32) {
        if link >= super::radio::FIRST_LINK.0 {
            return self.close_on_air(node, link);
        }
        let Some(end) = self.remove_end(node, link) else {
            return;
        };
        if let Some(theirs) = end.theirs {
            self.say_closed(node, end.peer, theirs);
        }
        self.keep_up(node, end.peer, true);
    }

    /// The driver closes a link of its own accord, and tells the core.
    pub(super) fn hang_up(&mut self, node: u32, link: u32) {
        let end = self.members[node as usize].end(link);
        let known = end.is_some_and(|end| end.state == EndState::Up);
        self.close(node, link);
        if known {
            self.feed(node, Input::Link(LinkEvent::Down { link: LinkId(link) }));
        }
    }

    pub(super) fn say_closed(&mut self, node: u32, peer: u32, theirs: u32) {
        self.say(node, peer, What::Closed { link: theirs });
    }

    /// The peer has closed the link.
    pub(super) fn closed(&mut self, node: u32, link: u32) {
        if self
            .members
            .get(node as usize)
            .is_some_and(|member| member.runs(self.now))
        {
            self.down(node, link);
        }
    }

    /// An end is lost: the core is told, the other end will notice, configured peers are dialled again.
    pub(super) fn down(&mut self, node: u32, link: u32) {
        let Some(end) = self.remove_end(node, link) else {
            return;
        };
        if let Some(theirs) = end.theirs {
            self.falls_silent(end.peer, theirs);
        }
        if end.state == EndState::Up {
            self.feed(node, Input::Link(LinkEvent::Down { link: LinkId(link) }));
        }
        self.keep_up(node, end.peer, false);
    }

    /// Takes an end away, and what it still held.
    pub(super) fn remove_end(&mut self, node: u32, link: u32) -> Option<End> {
        let end = self.members.get_mut(node as usize)?.remove_end(link)?;
        self.count_alive(node, &end);
        if let Some(stuck) = end.stuck {
            self.payloads.free(stuck);
        }
        if end.state == EndState::Up {
            let peer = end.peer;
            self.note(node, Fact::Link { peer, up: false });
        }
        Some(end)
    }
}
