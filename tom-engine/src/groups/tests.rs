//! Two rooms on benches, without an engine.

mod bursts;
mod keeping;

use tom_core::identity::PublicKey;
use tom_core::time::Span;
use tom_core::wire::port::PortHeader;

use super::posts::Posts;
use super::{Below, Groups};
use crate::Output;
use crate::api::{GroupState, Hex, request};
use crate::context::Context;
use crate::context::bench::{Bench, Sent};
use crate::files::Transfers;
use crate::ports::Ports;
use crate::services::Services;
use crate::testing::{key, rng};

const BUDGET: usize = 1 << 24;

struct Node {
    number: u8,
    key: PublicKey,
    bench: Bench,
    groups: Groups,
    ports: Ports,
    services: Services,
    transfers: Transfers,
}

impl Node {
    fn new(number: u8) -> Self {
        let stores_decisions = true;
        let has_files = true;
        Self {
            number,
            key: key(number),
            bench: Bench::new(number),
            groups: Groups::new(rng(), BUDGET),
            ports: Ports::default(),
            services: Services::new(key(number), Span::from_secs(60), 256, stores_decisions),
            transfers: Transfers::new(key(number), rng(), has_files),
        }
    }

    /// Takes what the other node has sent, and runs a round a second later.
    fn hear(&mut self, other: &mut Self) {
        for sent in other.bench.take_sent() {
            self.take(other.number, &sent);
        }
        self.bench.now = self.bench.now.plus(Span::from_secs(1));
        self.run();
    }

    fn take(&mut self, sender: u8, sent: &Sent) {
        let mut below = Below {
            ports: &self.ports,
            services: &self.services,
            transfers: &mut self.transfers,
        };
        let is_live = sent.header.has(PortHeader::LIVE);
        self.groups.on_frame(
            &mut self.bench,
            &mut below,
            key(sender),
            &sent.bytes,
            is_live,
        );
    }

    /// Runs a round. Its store keeps every record.
    fn run(&mut self) {
        let cx: &mut dyn Context = &mut self.bench;
        cx.expire_loose();
        for output in self.bench.take_outputs() {
            if let Output::Store { key, .. } = output {
                self.groups.on_stored(&mut self.bench, key, true);
            }
        }
        let mut below = Below {
            ports: &self.ports,
            services: &self.services,
            transfers: &mut self.transfers,
        };
        self.groups.note_links_and_room(&mut self.bench);
        self.groups.run(&mut self.bench, &mut below);
    }

    /// Those of its only group.
    fn posts(&self) -> Option<&Posts> {
        let group = self.groups.table.all.values().next()?;
        Some(&group.posts)
    }

    fn state(&mut self) -> GroupState {
        self.groups.list(&mut self.bench)[0].state
    }
}

fn talk(one: &mut Node, other: &mut Node) {
    for _ in 0..5 {
        other.hear(one);
        one.hear(other);
    }
}

/// Makes a group, to which the guest then has an invitation.
fn invite(owner: &mut Node, guest: &mut Node) -> Hex {
    let create = request::CreateGroup::new("club".into());
    let group = owner.groups.create(&mut owner.bench, create).unwrap().group;
    let invite = request::InviteMember::new(group.clone(), key(guest.number).into());
    owner
        .groups
        .invite_member(&mut owner.bench, &invite)
        .unwrap();
    talk(owner, guest);
    group
}

#[test]
fn a_full_roster_takes_no_further_admin() {
    let mut owner = Node::new(1);
    let mut guest = Node::new(2);
    let id = invite(&mut owner, &mut guest);
    let accept = request::AcceptInvitation::new(id.clone());
    guest
        .groups
        .accept_invitation(&mut guest.bench, &accept)
        .unwrap();
    talk(&mut owner, &mut guest);
    let group = owner.groups.table.all.values_mut().next().unwrap();
    let addition = crate::wire::roster::Change::Add {
        key: key(2),
        stay: 1,
        class: 2,
    };
    while group.sign(&mut owner.bench, addition).is_ok() {}
    let promote = request::SetAdmin::new(id, key(2).into(), true);
    let refusal = owner.groups.set_admin(&mut owner.bench, &promote);
    assert_eq!(refusal.unwrap_err().code(), crate::api::Code::RosterFull);
}

#[test]
fn an_invitation_alone_gives_the_room_no_work() {
    let mut owner = Node::new(1);
    let mut guest = Node::new(2);
    invite(&mut owner, &mut guest);
    assert_eq!(guest.state(), GroupState::Invited);
    assert!(guest.groups.is_idle());
    assert_eq!(guest.groups.deadline(), None);
}

#[test]
fn a_guest_that_accepts_gets_a_post_and_proves_it() {
    let mut owner = Node::new(1);
    let mut guest = Node::new(2);
    let group = invite(&mut owner, &mut guest);
    let accept = request::AcceptInvitation::new(group.clone());
    guest
        .groups
        .accept_invitation(&mut guest.bench, &accept)
        .unwrap();
    talk(&mut guest, &mut owner);
    assert_eq!(guest.state(), GroupState::Member);

    let post = request::Post::new(group.clone(), Hex(b"hello".to_vec()));
    let post = owner.groups.post(&mut owner.bench, &post).unwrap();
    assert_eq!(post.unproven, Some(1));
    talk(&mut owner, &mut guest);
    let proofs = request::Proofs::new(group, post.id);
    let proofs = owner.groups.proofs(&mut owner.bench, &proofs).unwrap();
    assert_eq!(proofs.len(), 1);
    assert!(proofs[0].proven);
}
