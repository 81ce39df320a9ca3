//! The frames on the port's links.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::craft::neighbour::{BYE, YES};
use crate::craft::*;

/// A frame that the port has sent.
pub(super) struct Sent {
    pub(super) to: u32,
    ftype: u8,
    pub(super) body: Vec<u8>,
    /// The target, if the frame is a request of the port's own in a ROUTE.
    pub(super) target: Option<u64>,
}

#[derive(Default)]
pub(super) struct Wiretap {
    pub(super) sent: Vec<Sent>,
    /// The port's datagrams are lost if they have a frame of these types, also in a ROUTE.
    pub(super) loses: Vec<u8>,
    /// The last word with each of these was a yes.
    pub(super) neighbours: BTreeSet<u32>,
    /// The slots of the port's list, as each neighbour has been told them.
    pub(super) lists: BTreeMap<u32, BTreeMap<Option<u64>, Value>>,
    /// Whether its last LINKS has said so.
    pub(super) is_member: bool,
    pub(super) dials: u32,
    /// Those with which a BYE has passed, either way.
    pub(super) parted: BTreeSet<u32>,
    /// What the port gets in place of the true VITALS.
    pub(super) vitals: Option<[u8; 5]>,
}

/// The target and the frame of a ROUTE that has all its hops.
fn own_request(body: &[u8]) -> Option<(u64, u8, &[u8])> {
    let (target, rest) = body.get(4..)?.strip_prefix(&[16])?.split_first_chunk()?;
    let (ftype, body) = split_frames(rest).next()?;
    Some((u64::from_be_bytes(*target), ftype, body))
}

impl Wiretap {
    /// Returns false if the datagram is lost.
    pub(super) fn note_sent(&mut self, to: u32, datagram: &[u8]) -> bool {
        let first = self.sent.len();
        for (ftype, body) in split_frames(datagram) {
            self.follow_neighbours(to, ftype, body);
            if ftype == LINKS {
                self.follow_list(to, body);
            }
            let (target, ftype, body) = match own_request(body).filter(|_| ftype == ROUTE) {
                Some((target, ftype, body)) => (Some(target), ftype, body),
                None => (None, ftype, body),
            };
            self.sent.push(Sent {
                to,
                ftype,
                body: body.to_vec(),
                target,
            });
        }
        !self.sent[first..]
            .iter()
            .any(|it| self.loses.contains(&it.ftype))
    }

    pub(super) fn note_received(&mut self, from: u32, datagram: &[u8]) {
        for (ftype, body) in split_frames(datagram) {
            self.follow_neighbours(from, ftype, body);
        }
    }

    pub(super) fn replace_vitals(&self, input: &mut Value) {
        if let Some(vitals) = &self.vitals
            && let Ok(datagram) = unhex(&input["bytes"])
        {
            let replace = |(ftype, body)| frame(ftype, if ftype == VITALS { vitals } else { body });
            input["bytes"] = hex(&Vec::from_iter(split_frames(&datagram).flat_map(replace))).into();
        }
    }

    fn follow_neighbours(&mut self, peer: u32, ftype: u8, body: &[u8]) {
        match (ftype, body) {
            (NEIGHBOUR, [YES]) => _ = self.neighbours.insert(peer),
            (NEIGHBOUR, [BYE]) => {
                self.neighbours.remove(&peer);
                self.parted.insert(peer);
            }
            _ => {}
        }
    }

    fn follow_list(&mut self, to: u32, body: &[u8]) {
        let reply = reply_to("openDatagram", &of(&frame(LINKS, body)));
        let links = &reply["is"]["frames"][0];
        self.is_member = links["member"] == true;
        let list = self.lists.entry(to).or_default();
        if links["since"] == 0 && links["version"] != 0 {
            list.clear();
        }
        for slot in links["slots"].as_array().into_iter().flatten() {
            list.insert(slot["slot"].as_u64(), slot.clone());
        }
        list.retain(|_, slot| slot["delay"] != 0);
    }

    pub(super) fn all(&self, ftype: u8) -> impl DoubleEndedIterator<Item = &Sent> {
        self.sent.iter().filter(move |it| it.ftype == ftype)
    }

    /// The port's own requests for a point.
    pub(super) fn routed(&self, ftype: u8, point: u64) -> impl DoubleEndedIterator<Item = &Sent> {
        self.all(ftype).filter(move |it| it.target == Some(point))
    }

    /// The nodes that have been sent such a frame for themselves.
    pub(super) fn recipients(&self, ftype: u8) -> BTreeSet<u32> {
        self.all(ftype)
            .filter(|it| it.target.is_none())
            .map(|it| it.to)
            .collect()
    }

    /// The nodes that have been sent this NEIGHBOUR.
    pub(super) fn told(&self, what: u8) -> BTreeSet<u32> {
        self.all(NEIGHBOUR)
            .filter(|it| it.body == [what])
            .map(|it| it.to)
            .collect()
    }
}
