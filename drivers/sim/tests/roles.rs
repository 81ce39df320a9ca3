//! Default engines that enter a whole network, for the first time or again. Spec ACC-15.

use tom_core::api::Role;
use tom_engine::api;
use tom_sim::sim::{Error, Event, Fault, Sim};
use tom_sim::time::Span;

use crate::ring::{network, status, wait};

const MEMBERS: u32 = 12;
/// A role lasts for a network epoch.
const EPOCH_S: u64 = 600;
const MAIL: [&[u8]; 3] = [b"one", b"two", b"three"];

const fn role_in(event: &Event) -> Option<Role> {
    if let Event::Report(api::Event::Role { role, .. }) = event {
        Some(role.0)
    } else {
        None
    }
}

/// What the applications were told, each with its node.
#[derive(Default)]
struct Told {
    roles: Vec<(u32, Role)>,
    messages: Vec<(u32, Vec<u8>)>,
}

impl Told {
    fn within(sim: &mut Sim, seconds: u64) -> Result<Self, Error> {
        let mut told = Self::default();
        sim.run_until(Span::from_secs(seconds), |_, node, event| {
            if let Some(role) = role_in(&event) {
                told.roles.push((node, role));
            } else if let Event::Message(message) = event {
                told.messages.push((node, message.payload));
            }
            Ok(false)
        })?;
        Ok(told)
    }

    fn highest_role_of(&self, node: u32) -> Option<Role> {
        let own = self.roles.iter().filter(|(other, _)| *other == node);
        own.map(|(_, role)| *role).max()
    }

    fn guardians(&self) -> Vec<u32> {
        let guardians = self.roles.iter().filter(|(_, it)| *it == Role::Guardian);
        guardians.map(|(node, _)| *node).collect()
    }
}

/// The node has been down for two hours. Only holders have its mail, since the sender has left too.
fn network_without(absent: u32) -> Result<Sim, Error> {
    let mut sim = network(MEMBERS, 2)?;
    let sender = MEMBERS + 1;
    sim.inject(Fault::Stop(absent))?;
    wait(&mut sim, 60)?;
    for payload in MAIL {
        sim.send(sender, absent, payload)?;
    }
    wait(&mut sim, 60)?;
    sim.inject(Fault::Stop(sender))?;
    wait(&mut sim, 7_200)?;
    Ok(sim)
}

#[test]
fn a_node_that_returns_gets_a_role_and_its_mail() -> Result<(), Error> {
    let (member, behind_nat) = (MEMBERS - 1, MEMBERS);
    for (node, least) in [(member, Role::Observer), (behind_nat, Role::Client)] {
        let mut sim = network_without(node)?;
        sim.inject(Fault::Start(node))?;
        let told = Told::within(&mut sim, 3)?;
        assert!(told.highest_role_of(node) >= Some(least));
        assert_eq!(told.messages, MAIL.map(|it| (node, it.to_vec())));
    }
    Ok(())
}

#[test]
fn a_node_that_returns_gets_neither_until_it_reaches_the_network() -> Result<(), Error> {
    let node = MEMBERS;
    let mut sim = network_without(node)?;
    sim.inject(Fault::Partition(vec![node]))?;
    sim.inject(Fault::Start(node))?;
    let told = Told::within(&mut sim, 60)?;
    assert_eq!(told.highest_role_of(node), None);
    assert_eq!(told.messages, []);

    sim.inject(Fault::Heal)?;
    let told = Told::within(&mut sim, 60)?;
    assert_eq!(told.highest_role_of(node), Some(Role::Client));
    assert_eq!(told.messages.len(), MAIL.len());
    Ok(())
}

/// A ring in which nobody is a guardian any more, and a node that has not joined it yet.
fn ring_and_newcomer() -> Result<(Sim, u32), Error> {
    let mut sim = network(MEMBERS, 0)?;
    wait(&mut sim, EPOCH_S)?;
    let newcomer = sim.add_node()?;
    Ok((sim, newcomer))
}

#[test]
fn a_guardian_alone_brings_a_newcomer_up_to_date() -> Result<(), Error> {
    let (mut sim, newcomer) = ring_and_newcomer()?;
    let guardian = 0;
    // So all that it learns comes from that one node.
    for other in 1..MEMBERS {
        sim.inject(Fault::Cut(newcomer, other))?;
    }
    assert_eq!(Told::within(&mut sim, 60)?.guardians(), [0; 0]);
    let before = status(&mut sim, newcomer)?;
    assert_eq!(before.network.peers, 0);
    assert_eq!(before.vital_signs.lost_percent, None);
    assert_eq!(before.score.standing_percent, None);

    sim.join(newcomer, guardian)?;
    assert_eq!(Told::within(&mut sim, 5)?.guardians(), [guardian]);
    let after = status(&mut sim, newcomer)?;
    assert!(after.network.peers > MEMBERS / 2);
    let members = u64::from(MEMBERS);
    assert!((members / 2..=members * 2).contains(&after.network.size));
    assert_eq!(after.vital_signs.lost_percent, Some(0));
    assert_eq!(after.score.standing_percent, Some(100));
    // The dial that the guardian has asked for cannot arrive.
    assert!(!after.network.in_ring);
    Ok(())
}

#[test]
fn a_newcomer_enters_the_ring_once_its_guardian_has_it_dialled() -> Result<(), Error> {
    let (mut sim, newcomer) = ring_and_newcomer()?;
    sim.join(newcomer, 0)?;
    let has_guardian = sim.run_until(Span::from_secs(3), |_, _, event| {
        Ok(role_in(&event) == Some(Role::Guardian))
    })?;
    assert!(has_guardian);
    assert!(!status(&mut sim, newcomer)?.network.in_ring);
    wait(&mut sim, 1)?;
    assert!(status(&mut sim, newcomer)?.network.in_ring);
    Ok(())
}
