//! Two scripted relays between the node and its peers. They are also the whole ring, so a client finds its homes.

use anyhow::Result;
use serde_json::{Value, json};

use super::peer::ScriptedPeer;
use super::{Dialogue, open};
use crate::behaviour::SECOND;
use crate::craft::neighbour::{ASK, NEED, YES};
use crate::craft::*;
use crate::profile::Profile;

/// The relays' numbers among the peers. Ann and Ben come before them.
pub(super) const RELAYS: [usize; 2] = [2, 3];
/// The features of the open network and of the ring.
pub(super) const ROUTES: u32 = 0b1001;
/// The flags of a LINKS of a member that needs its link.
const MEMBER_KEEPS: u8 = 0b11;
const COMPUTER: u8 = 3;
const NONCE_LEN: usize = 4;
/// The offset of the request in the body of a ROUTE.
pub(super) const REQUEST_AT: usize = 13;

/// A frame of the node, as it has left.
pub(super) struct Sent {
    pub(super) at: u64,
    /// The peer at the other end of the link.
    pub(super) to: usize,
    pub(super) ftype: u8,
    pub(super) body: Vec<u8>,
}

impl Sent {
    pub(super) fn envelope(&self, kind: u8) -> Option<Vec<u8>> {
        unframed(&self.body, kind).filter(|_| self.ftype == ENVELOPE)
    }

    /// The body of the request in a ROUTE, if it has this type.
    pub(super) fn request(&self, ftype: u8) -> Option<&[u8]> {
        let inside = self
            .body
            .get(REQUEST_AT..)
            .filter(|_| self.ftype == ROUTE)?;
        let (found, body) = split_frames(inside).next()?;
        (found == ftype).then_some(body)
    }
}

#[derive(Default)]
pub(super) struct Relays {
    /// Whether they lose each SEAL and DATA, without a TAKEN.
    pub(super) lose_copies: bool,
    /// Each SEAL and DATA that the node has given them.
    pub(super) copies: Vec<Vec<u8>>,
    /// Whether they leave ASK and NEED to the case.
    pub(super) ignore_needs: bool,
    /// Whether they leave REACH? to the case.
    pub(super) ignore_probes: bool,
    sent: Vec<Sent>,
    /// Whether they leave NEAR to the case, and do not say that they are members.
    hide_the_ring: bool,
}

impl Relays {
    pub(super) fn without_ring() -> Self {
        Self {
            hide_the_ring: true,
            ..Self::default()
        }
    }
}

impl Dialogue {
    /// Starts a volatile node. Ann and Ben have no link to it.
    pub(super) fn start_behind_relays(&mut self) -> Result<()> {
        self.node.start(json!({}))?;
        self.relays = Some(Relays::default());
        self.is_dialling = true;
        let is_client = self.node.profile == Profile::Client;
        for (number, ip) in ["", "", "11.0.0.1", "11.0.1.1"].into_iter().enumerate() {
            let features = if is_client { ROUTES } else { 0 };
            let mut peer = ScriptedPeer::new(number, self.node.rng.peer()?, ip, features);
            peer.forwards = true;
            self.peers.push(peer);
        }
        self.link_relays()?;
        self.wait(10 * SECOND)
    }

    /// The same for a client, which also gets the relays' peer records.
    pub(super) fn start_among_servers(&mut self) -> Result<()> {
        self.start_behind_relays()?;
        for relay in RELAYS {
            let it = &self.peers[relay];
            let record = it
                .identity
                .serving_record(self.node.unix(), &candidates(it)?)?;
            self.datagram(relay, &frame(KEEP, &record))?;
        }
        self.wait(10 * SECOND)
    }

    /// Starts a client or a member in the open network. Returns one of its neighbours.
    pub(super) fn start_in_open_network(&mut self) -> Result<usize> {
        if self.node.profile == Profile::Client {
            self.start_behind_relays()?;
            return Ok(RELAYS[0]);
        }
        open::start(self)?;
        open::add_client(self, "11.0.0.1")
    }

    /// Both relays lose their links, and get new ones at once.
    pub(super) fn relink_relays(&mut self) -> Result<()> {
        for relay in RELAYS {
            self.link_is(relay, "down")?;
        }
        self.link_relays()
    }

    /// The node restarts, and the relays forget what it has sent them.
    pub(super) fn restart_behind_relays(&mut self) -> Result<()> {
        self.answers.clear();
        for relay in RELAYS {
            self.peers[relay].frames.clear();
            self.peers[relay].was_closed = false;
        }
        self.node.restore(&Value::Null)?;
        self.link_relays()
    }

    pub(super) fn link_relays(&mut self) -> Result<()> {
        for relay in RELAYS {
            self.link(relay)?;
        }
        for peer in 0..RELAYS[0] {
            self.peers[peer].link = self.peers[RELAYS[0]].link;
        }
        Ok(())
    }

    /// Ann or Ben gets a link to the node, and does not forward.
    pub(super) fn link_directly(&mut self, peer: usize, ip: &str) -> Result<()> {
        ip.clone_into(&mut self.peers[peer].ip);
        self.peers[peer].forwards = false;
        self.link(peer)
    }

    /// Removes and returns the frames that the node has sent over any link.
    pub(super) fn take_sent(&mut self) -> Vec<Sent> {
        let relays = self.relays.iter_mut();
        relays.flat_map(|it| it.sent.drain(..)).collect()
    }

    /// The frames that it sends in this time from now.
    pub(super) fn sent_within(&mut self, ms: u64) -> Result<Vec<Sent>> {
        self.take_sent();
        self.wait(ms)?;
        Ok(self.take_sent())
    }

    /// The frames that it sends within a second of this datagram.
    pub(super) fn answers_to(&mut self, peer: usize, datagram: &[u8]) -> Result<Vec<Sent>> {
        self.take_sent();
        self.datagram(peer, datagram)?;
        self.wait(SECOND)?;
        Ok(self.take_sent())
    }

    pub(super) const fn is_behind_relays(&self, peer: usize) -> bool {
        self.relays.is_some() && peer < RELAYS[0]
    }

    /// A relay gets a datagram of the node.
    pub(super) fn relay(&mut self, relay: usize, datagram: &[u8]) -> Result<()> {
        let shows_ring = self.relays.as_ref().is_some_and(|it| !it.hide_the_ring);
        let ignores_needs = self.relays.as_ref().is_some_and(|it| it.ignore_needs);
        let answers_probes = self.relays.as_ref().is_some_and(|it| !it.ignore_probes);
        for (ftype, body) in split_frames(datagram) {
            if let Some(relays) = &mut self.relays {
                relays.sent.push(Sent {
                    at: self.node.now,
                    to: relay,
                    ftype,
                    body: body.to_vec(),
                });
            }
            let envelope = (SEAL..=NACK).find_map(|kind| unframed(body, kind));
            let answer = match (ftype, envelope, body) {
                (NEIGHBOUR, _, [ASK | NEED]) if ignores_needs => Vec::new(),
                (ENVELOPE, Some(envelope), _) => self.carry(relay, &envelope)?,
                (REACH_ASK, _, [question @ .., _]) if answers_probes => {
                    frame(REACH_ANSWER, &cat![question, [1]])
                }
                (NEIGHBOUR, _, [ASK | NEED]) if !shows_ring => frame(NEIGHBOUR, &[YES]),
                (NEIGHBOUR, _, [ASK | NEED]) => {
                    cat![
                        frame(NEIGHBOUR, &[YES]),
                        links_of_member(&self.peers[relay])?
                    ]
                }
                (ROUTE, ..) if shows_ring && body.get(REQUEST_AT) == Some(&NEAR) => {
                    self.members(relay, body)?
                }
                _ => {
                    self.peers[relay].receive(&mut self.node, &frame(ftype, body))?;
                    continue;
                }
            };
            if !answer.is_empty() {
                self.peers[relay].answers.push(answer);
            }
        }
        Ok(())
    }

    /// Gives an envelope to whom it concerns. Returns the TAKEN, if there is one.
    fn carry(&mut self, relay: usize, envelope: &[u8]) -> Result<Vec<u8>> {
        let is_copy = matches!(envelope[0] & 15, SEAL | DATA);
        if let Some(relays) = self.relays.as_mut().filter(|_| is_copy) {
            relays.copies.push(envelope.to_vec());
            if relays.lose_copies {
                self.node.note("a relay loses a copy");
                return Ok(Vec::new());
            }
        }
        let link = self.peers[relay].link;
        for peer in &mut self.peers[..RELAYS[0]] {
            if !is_copy {
                peer.receive(&mut self.node, &framed(envelope))?;
            } else if envelope.get(DST) == Some(&peer.identity.handle) {
                peer.link = link;
                peer.receive(&mut self.node, &framed(envelope))?;
            }
        }
        Ok(if is_copy {
            frame(TAKEN, &cat![[1], reference_of(envelope)?])
        } else {
            Vec::new()
        })
    }

    /// The REPLY to a ROUTE with NEAR.
    fn members(&self, relay: usize, route: &[u8]) -> Result<Vec<u8>> {
        let mut members = vec![RELAYS.len() as u8];
        for member in RELAYS.map(|it| &self.peers[it]) {
            members.extend(cat![member.identity.key()?, locator(member)?]);
        }
        let (nonce_and_hop, from) = (&route[..=NONCE_LEN], &self.peers[relay].identity.handle);
        let body = cat![nonce_and_hop, from, frame(MEMBERS, &members)];
        Ok(frame(REPLY, &body))
    }
}

fn candidates(member: &ScriptedPeer) -> Result<Vec<u8>> {
    let ip: std::net::Ipv4Addr = member.ip.parse()?;
    Ok(cat![[1], [4, 6], ip.octets(), UDP_PORT.to_le_bytes()])
}

fn locator(member: &ScriptedPeer) -> Result<Vec<u8>> {
    Ok(cat![[COMPUTER], [0; 6], candidates(member)?])
}

/// The first LINKS of a member. Its list is empty.
pub(super) fn links_of_member(member: &ScriptedPeer) -> Result<Vec<u8>> {
    let (since, version) = (0_u32.to_le_bytes(), 1_u32.to_le_bytes());
    let body = cat![[MEMBER_KEEPS], since, version, locator(member)?, [0]];
    Ok(frame(LINKS, &body))
}
