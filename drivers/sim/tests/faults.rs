//! Each fault of a `Sim` does to a whole node what it says.

use tom_core::api::MessageState;
use tom_engine::Setup;
use tom_engine::api::{self, Hex, request};
use tom_sim::scenario::Behaviour;
use tom_sim::scenario::model::Nat;
use tom_sim::sim::{Error, Event, Fault, Restore, Sim};
use tom_sim::time::Span;

const RELAY: u32 = 0;
const ANN: u32 = 1;
const BEN: u32 = 2;

type Result<T = ()> = std::result::Result<T, Error>;

fn network(nat: Nat) -> Result<Sim> {
    let mut sim = Sim::new(1);
    sim.add_node()?;
    for _ in [ANN, BEN] {
        let node = sim.add_node_with(Setup::native(), nat)?;
        sim.join(node, RELAY)?;
    }
    wait(&mut sim, 20)?;
    Ok(sim)
}

fn wait(sim: &mut Sim, seconds: u64) -> Result<bool> {
    sim.run_until(Span::from_secs(seconds), |_, _, _| Ok(false))
}

fn is_proven_within(sim: &mut Sim, seconds: u64) -> Result<bool> {
    sim.run_until(Span::from_secs(seconds), |_, _, event| {
        let Event::Report(api::Event::Message { state, .. }) = event else {
            return Ok(false);
        };
        Ok(state.0 == MessageState::Delivered)
    })
}

#[test]
fn a_fault_holds_a_proof_up_until_it_ends() -> Result {
    let sleep = Fault::Suspend(BEN, Span::from_secs(20));
    for (fault, end) in [
        (Fault::Crash(BEN), Some(Fault::Start(BEN))),
        (
            Fault::FullDisk(ANN, true),
            Some(Fault::FullDisk(ANN, false)),
        ),
        (
            Fault::FullDisk(BEN, true),
            Some(Fault::FullDisk(BEN, false)),
        ),
        (Fault::Partition(vec![BEN]), Some(Fault::Heal)),
        (sleep, None),
    ] {
        let mut sim = network(Nat::None)?;
        sim.inject(fault.clone())?;
        sim.send(ANN, BEN, b"hello")?;
        assert!(!is_proven_within(&mut sim, 19)?, "{fault:?}");
        if let Some(end) = end {
            sim.inject(end)?;
        }
        assert!(is_proven_within(&mut sim, 120)?, "{fault:?}");
    }
    Ok(())
}

#[test]
fn nodes_punch_through_home_routers_and_need_their_relay_behind_two_carriers() -> Result {
    for (nat, is_direct) in [(Nat::PortRestricted, true), (Nat::Cgnat, false)] {
        let mut sim = network(nat)?;
        for (from, to) in [(ANN, BEN), (BEN, ANN), (ANN, BEN)] {
            sim.send(from, to, b"hello")?;
            assert!(is_proven_within(&mut sim, 10)?);
        }
        wait(&mut sim, 20)?;
        sim.inject(Fault::Crash(RELAY))?;
        sim.send(ANN, BEN, b"still there?")?;
        assert_eq!(is_proven_within(&mut sim, 10)?, is_direct, "{nat:?}");
    }
    Ok(())
}

#[test]
fn a_black_hole_swallows_what_an_honest_relay_forwards() -> Result {
    for behaviour in [None, Some(Behaviour::BlackHole)] {
        let mut sim = network(Nat::Cgnat)?;
        sim.inject(Fault::Turn(RELAY, behaviour))?;
        sim.send(ANN, BEN, b"hello")?;
        assert_eq!(is_proven_within(&mut sim, 4)?, behaviour.is_none());
    }
    Ok(())
}

#[test]
fn a_backup_keeps_decisions_and_shuts_grants_while_an_image_keeps_mail_too() -> Result {
    for (how, is_whole) in [(Restore::Backup, false), (Restore::Image, true)] {
        let mut sim = network(Nat::None)?;
        let ben = sim.address(BEN)?;
        sim.inject(Fault::Stop(BEN))?;
        sim.ask(ANN, request::Submit::new(ben, Hex(vec![1])))?;
        sim.ask(ANN, request::Grant::new(ben, "web".into()))?;
        sim.inject(Fault::BackUp(ANN))?;
        sim.inject(Fault::Stop(ANN))?;
        sim.inject(Fault::Restore(ANN, how))?;
        sim.inject(Fault::Start(ANN))?;
        assert_eq!(sim.ask(ANN, request::Grants::new())?[0].shut, !is_whole);
        assert_eq!(sim.ask(ANN, request::Outbox::new())?.is_empty(), !is_whole);
    }
    Ok(())
}

#[test]
fn any_durable_node_refuses_its_own_grant_once_it_has_lost_its_records() -> Result {
    let mut sim = network(Nat::None)?;
    let provider = sim.add_node_with(Setup::durable(), Nat::None)?;
    let granted = sim.ask(
        provider,
        request::Grant::new(sim.address(ANN)?, "web".into()),
    )?;
    let connect = request::Connect::new("web".into())
        .to(vec![sim.address(provider)?])
        .grant(Some(granted.grant));
    for is_admitted in [true, false] {
        sim.join(provider, ANN)?;
        sim.ask(provider, request::Serve::new("web".into()))?;
        sim.request(provider, request::Accept::new("web".into()))?;
        sim.send(provider, ANN, b"here I am")?;
        assert!(is_proven_within(&mut sim, 60)?);
        assert_eq!(sim.ask(ANN, connect.clone()).is_ok(), is_admitted);
        for fault in [Fault::Stop, Fault::Wipe, Fault::Start] {
            sim.inject(fault(provider))?;
        }
    }
    Ok(())
}

#[test]
fn a_stepped_clock_dates_what_a_lonely_node_signs() -> Result {
    let mut sim = Sim::new(1);
    let (node, holder) = (sim.add_node()?, sim.add_node()?);
    let grant = request::Grant::new(sim.address(holder)?, "web".into());
    let before = sim.ask(node, grant.clone())?.expires;
    sim.inject(Fault::StepClock(node, 3_600_000))?;
    assert_eq!(sim.ask(node, grant)?.expires, before + 3_600);
    Ok(())
}

#[test]
fn what_cannot_be_done_says_why() -> Result {
    let mut sim = network(Nat::None)?;
    sim.inject(Fault::Stop(BEN))?;
    for (fault, why) in [
        (Fault::Crash(9), "there is no node 9"),
        (Fault::Start(ANN), "node 1 is up"),
        (Fault::Wipe(ANN), "node 1 is up"),
        (Fault::Stop(BEN), "node 2 is down"),
        (Fault::Restore(BEN, Restore::Image), "node 2 has no backup"),
    ] {
        assert_eq!(sim.inject(fault), Err(Error::Impossible(why.into())));
    }
    let too_long = sim.send(ANN, BEN, &vec![0; 70_000]);
    assert!(matches!(too_long, Err(Error::Request(_))));
    Ok(())
}

// Covers: RNG-41
#[test]
fn nodes_behind_nats_find_the_ring_again_after_their_seeds_have_died_and_most_members_have_moved()
-> Result {
    const SEEDS: u32 = 3;
    const MEMBERS: u32 = 24;
    const NODES: u32 = 44;
    let mut sim = Sim::new(1);
    for node in 0..NODES {
        let mut setup = if node < SEEDS {
            Setup::native().server()
        } else {
            Setup::native()
        };
        setup.config.join.seeds = (0..node.min(SEEDS))
            .map(|seed| sim.peer(seed))
            .collect::<Result<_>>()?;
        sim.add_node_with(
            setup,
            if node < MEMBERS {
                Nat::None
            } else {
                Nat::PortRestricted
            },
        )?;
        sim.run_for(Span::from_secs(1))?;
    }
    sim.run_for(Span::from_secs(7 * 60))?;
    for node in 0..NODES {
        sim.inject(Fault::Crash(node))?;
    }
    for node in SEEDS..NODES {
        if node % 3 != 0 {
            sim.inject(Fault::Move(node))?;
        }
        sim.inject(Fault::Start(node))?;
    }
    sim.run_for(Span::from_secs(60))?;
    for node in SEEDS..NODES {
        let links = sim.ask_at_once(node, request::Status::new())?.links;
        assert!(!links.is_empty(), "node {node} has no link");
    }
    Ok(())
}
