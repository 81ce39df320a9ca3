//! The hunt for a stolen key that still has an effect. Spec: retirement.
//!
//! The network and the kinds of node are those that `hunt.toml` draws. The node with the key goes on as the thief, and
//! another tells its friend. `TOM_THEFT_SEEDS=N` plays the first N seeds, in place of the few that cover all kinds.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

use tom_core::api::MessageState;
use tom_core::wire::MessageId;
use tom_engine::api::{self, Address, Code, Hex, request as r};
use tom_engine::kinds::Kind;

use super::{Player, Run, kinds_at_start};
use crate::draw::Stream;
use crate::load::Loaded;
use crate::run::QueueKind;
use crate::scenario::CarrierEntry;
use crate::scenario::model::Nat;
use crate::sim::{Error, Event, Fault, Restore, Sim};
use crate::time::Span;

const HUNT: &str = include_str!("../../scenarios/hunt.toml");
const SERVICE: &str = "door";
const MINUTE: Span = Span::from_secs(60);
/// A guest on a slow carrier may need that long.
const PATIENCE: Span = Span::from_secs(20 * 60);

struct Theft {
    sim: Sim,
    draws: Stream,
    thief: u32,
    friend: u32,
    teller: u32,
    grant: Option<Hex>,
    has_heard: bool,
    /// What the thief has sent, or been sent, since the friend has heard or just before.
    void: BTreeSet<MessageId>,
    /// The signs of the thief that the friend's application has seen, and those of the friend at the thief.
    effects: Vec<String>,
}

impl Theft {
    fn address(&self, node: u32) -> Address {
        self.sim.address(node).unwrap()
    }

    /// What the thief has published before stays in the friend's cache.
    fn payload(&self) -> Hex {
        Hex(vec![self.has_heard.into()])
    }

    fn note(&mut self, node: u32, event: Event) {
        let thief = self.address(self.thief);
        let is_effect = match &event {
            Event::Report(api::Event::Retired { .. }) if node == self.friend => {
                assert!(!self.has_heard, "the friend is told twice");
                self.has_heard = true;
                false
            }
            Event::Report(api::Event::Message { id, state, .. }) => {
                state.0 == MessageState::Delivered && self.void.contains(id)
            }
            _ if node != self.friend => false,
            Event::Message(message) => message.from == thief.0,
            Event::Reply(_, Ok(api::Reply::Accepted(call))) => call.from == thief,
            Event::Reply(_, Ok(api::Reply::Publications(all))) => {
                all.iter().any(|it| it.hex == self.payload())
            }
            Event::Report(api::Event::Transfer { state, .. }) => {
                *state == api::TransferState::Offered
            }
            Event::Report(api::Event::Group { .. }) => true,
            Event::Report(_) | Event::Reply(..) | Event::Broadcast(_) => false,
        };
        if is_effect {
            self.effects.push(format!("{event:?}"));
        }
    }

    fn run(&mut self, limit: Span, is_done: impl Fn(&Self) -> bool) {
        let until = self.sim.now().plus(limit);
        while !is_done(self)
            && let Some((node, event)) = self.sim.next_event(until).unwrap()
        {
            self.note(node, event);
        }
    }

    fn strike(&mut self, faults: impl IntoIterator<Item = Fault>) {
        for fault in faults {
            self.sim.inject(fault).unwrap();
        }
    }

    /// The friend opens every door, and the thief tries each. Some kinds of node lack some of them.
    fn try_every_door(&mut self) {
        let (thief, friend) = (self.thief, self.friend);
        let to = self.address(friend);
        let sim = &mut self.sim;
        let _ = sim.ask_at_once(friend, r::Serve::new(SERVICE.into()));
        let _ = sim.request(friend, r::Accept::new(SERVICE.into()));
        if let Ok(subscribed) = sim.ask_at_once(friend, r::Subscribe::new("news".into())) {
            let cached = sim.ask_at_once(friend, r::Publications::new(subscribed.topic.clone()));
            let after = cached.unwrap().last().map_or(0, |it| it.place);
            let next = r::Publications::new(subscribed.topic).after(after);
            let _ = sim.request(friend, next.wait(true));
        }
        let topic = sim.ask_at_once(thief, r::Subscribe::new("news".into()));
        self.run(Span::from_secs(20), |_| false);

        let payload = self.payload();
        let bytes = || payload.clone();
        let sim = &mut self.sim;
        let sent = sim.send(thief, friend, &self.draws.array::<32>());
        self.void.extend(sent.ok().filter(|_| self.has_heard));
        let call = r::Call::new(SERVICE.into(), bytes()).to(vec![to]);
        let _ = sim.request(thief, call.grant(self.grant.clone()));
        if let Ok(subscribed) = topic {
            let _ = sim.request(thief, r::Publish::new(subscribed.topic, bytes()));
        }
        let path = sim.create_file(thief, 100).unwrap();
        let _ = sim.request(thief, r::SendFile::new(to, path));
        if let Ok(group) = sim.ask(thief, r::CreateGroup::new("trap".into())) {
            let _ = sim.request(thief, r::InviteMember::new(group.group, to));
        }
    }

    /// Returns how many of the thief's tries have had an effect.
    fn befriend(&mut self) -> usize {
        let (thief, friend) = (self.address(self.thief), self.friend);
        self.sim.send(friend, self.thief, &[1; 32]).unwrap();
        let granted = self.sim.ask(friend, r::Grant::new(thief, SERVICE.into()));
        self.grant = granted.ok().map(|it| it.grant);
        self.try_every_door();
        self.run(PATIENCE, |it| it.effects.len() >= 5);
        self.run(MINUTE, |_| false);
        self.effects.len()
    }

    /// The thief may be away with mail waiting for it, and the friend may be away too.
    fn retire(&mut self, may_thief_leave: bool) {
        let (thief, friend) = (self.thief, self.friend);
        let signed = self.sim.ask(thief, r::SignRetirement::new()).unwrap();
        let is_thief_away = self.draws.below(2) == 0 && may_thief_leave;
        if is_thief_away {
            self.strike([Fault::Stop(thief)]);
            let mail = self.sim.send(friend, thief, &[2; 32]).unwrap();
            self.void.insert(mail);
            self.run(Span::from_secs(30), |_| false);
        }
        let is_friend_away = self.draws.below(2) == 0 && self.keeps_decisions();
        if is_friend_away {
            self.strike([Fault::Stop(friend)]);
        }
        let retire = r::Retire::new(signed.statement).tell(vec![self.address(friend)]);
        self.sim.ask(self.teller, retire).unwrap();
        if is_friend_away {
            self.run(MINUTE, |_| false);
            self.strike([Fault::Start(friend)]);
        }
        self.run(PATIENCE, |it| it.has_heard);
        assert!(self.has_heard, "the friend has not heard");
        self.run(Span::from_secs(5), |_| false);
        if is_thief_away {
            self.strike([Fault::Start(thief)]);
        }
    }

    fn keeps_decisions(&self) -> bool {
        let setup = &self.sim.host(self.friend).machine.setup;
        setup.settings.durable || setup.config.stores_decisions
    }

    fn strike_at_random(&mut self) {
        let (thief, friend) = (self.thief, self.friend);
        let restore = |how| {
            let (copy, back) = (Fault::BackUp(friend), Fault::Restore(friend, how));
            vec![copy, Fault::Stop(friend), back, Fault::Start(friend)]
        };
        let faults = match self.draws.below(6) {
            0 => vec![Fault::Move(thief)],
            1 => vec![Fault::Stop(thief), Fault::Move(thief), Fault::Start(thief)],
            _ if !self.keeps_decisions() => Vec::new(),
            2 => vec![Fault::Crash(friend), Fault::Start(friend)],
            3 => restore(Restore::Image),
            4 => restore(Restore::Folder),
            _ => restore(Restore::Backup),
        };
        self.strike(faults);
    }
}

/// Returns how many kinds of effect the thief had before the friend heard.
fn play(mut run: Run, [thief, friend, teller]: [u32; 3]) -> usize {
    let seed = run.setup.seed;
    let kinds = kinds_at_start(&run);
    let [of_thief, of_friend] = [thief, friend].map(|node| &kinds[node as usize]);
    println!("seed {seed}: thief {thief} {of_thief:?}, friend {friend} {of_friend:?}");
    run.plan.events.clear();
    run.plan.hunt = None;
    let mut player = Player::new(&run, QueueKind::Wheel, None);
    player.run_before(player.now().plus(Span::from_secs(120)));
    let mut theft = Theft {
        sim: player.sim,
        draws: Stream::new(seed, "theft"),
        thief,
        friend,
        teller,
        grant: None,
        has_heard: false,
        void: BTreeSet::new(),
        effects: Vec::new(),
    };
    let before = theft.befriend();
    assert!(before > 0, "the thief could not reach the friend anyway");
    // Without its gateway, a guest hears nothing.
    let carries_friend = |it: &CarrierEntry| it.nodes.contains(&thief);
    let is_gateway = !run.plan.has_udp(friend) && run.plan.carriers.iter().any(carries_friend);
    theft.retire(!is_gateway);
    theft.effects.clear();
    for _ in 0..3 {
        theft.strike_at_random();
        theft.try_every_door();
        theft.run(MINUTE, |_| false);
        let refused = theft.sim.send(friend, thief, &[3; 32]);
        assert!(matches!(refused, Err(Error::Request(why)) if why.code() == Code::Retired));
    }
    assert_eq!(theft.effects, [""; 0]);
    before
}

// Covers: RET-4
#[test]
fn a_thief_has_no_effect_on_any_kind_of_node_that_has_heard() {
    let all_up_to = std::env::var("TOM_THEFT_SEEDS").map_or(0, |it| it.parse().unwrap());
    let loaded = Loaded::of_text(HUNT, "hunt.toml", None, None).unwrap();
    let [mut thieves, mut friends] = [(); 2].map(|()| BTreeSet::<Kind>::new());
    let (mut most_effects, mut failed) = (0, Vec::new());
    for seed in 1..=all_up_to.max(300) {
        let run = loaded.prepare(seed).unwrap();
        let scenario = &run.setup.scenario;
        // Two homes have no third node, and a town takes long.
        if scenario.seeds() == 0 || scenario.topology.nodes > 20 {
            continue;
        }
        let kinds = kinds_at_start(&run);
        let sim = super::machines::build(&run, &BTreeSet::new(), QueueKind::Wheel);
        // A program without ports refuses every request about retirements.
        let has_ports = |node: &u32| sim.host(*node).machine.setup.config.ports;
        let mut people = Vec::from_iter((scenario.seeds()..sim.node_count()).filter(has_ports));
        if people.len() < 2 {
            continue;
        }
        let turn = seed as usize % people.len();
        people.rotate_left(turn);
        let mut take_newest = |covered: &mut BTreeSet<Kind>| {
            let new = |node: u32| {
                kinds[node as usize]
                    .iter()
                    .filter(|it| !covered.contains(it))
                    .count()
            };
            let place = (0..people.len()).max_by_key(|at| new(people[*at])).unwrap();
            let (node, is_new) = (people[place], new(people[place]) > 0);
            people.remove(place);
            covered.extend(&kinds[node as usize]);
            (node, is_new)
        };
        let (friend, is_new_friend) = take_newest(&mut friends);
        let (thief, is_new_thief) = take_newest(&mut thieves);
        if is_new_friend || is_new_thief || seed <= all_up_to {
            let played = catch_unwind(AssertUnwindSafe(|| play(run, [thief, friend, 0])));
            match played {
                Ok(effects) => most_effects = most_effects.max(effects),
                Err(_) => failed.push(seed),
            }
        }
    }
    assert_eq!(
        [thieves, friends],
        [(); 2].map(|()| BTreeSet::from(Kind::ALL))
    );
    assert!(failed.is_empty(), "these seeds fail: {failed:?}");
    assert!(most_effects >= 5, "some door is never tried");
}

// Covers: RET-8
#[test]
fn thirty_contacts_who_are_online_in_turns_each_hear_within_a_minute() -> Result<(), Error> {
    let mut sim = Sim::new(1);
    let wait = |sim: &mut Sim, span| sim.run_until(span, |_, _, _| Ok(false));
    sim.add_node()?;
    for number in 1..38 {
        let nat = if number < 6 {
            Nat::None
        } else {
            Nat::PortRestricted
        };
        let node = sim.add_node_with(tom_engine::Setup::native(), nat)?;
        sim.join(node, 0)?;
        wait(&mut sim, Span::from_secs(1))?;
    }
    let (stolen, new, contacts) = (6, 7, 8..38);
    wait(&mut sim, MINUTE)?;
    for contact in contacts.clone() {
        sim.send(contact, stolen, &[1; 32])?;
        sim.send(stolen, contact, &[2; 32])?;
    }
    wait(&mut sim, MINUTE)?;
    let signed = sim.ask(stolen, r::SignRetirement::new())?;
    for contact in contacts.clone() {
        sim.inject(Fault::Stop(contact))?;
    }
    sim.ask(new, r::Retire::new(signed.statement).tell(signed.untold))?;
    wait(&mut sim, Span::from_secs(120))?;
    sim.inject(Fault::Stop(new))?;

    for contact in contacts {
        sim.inject(Fault::Start(contact))?;
        let has_heard = sim.run_until(MINUTE, |_, node, event| {
            Ok(node == contact && matches!(event, Event::Report(api::Event::Retired { .. })))
        })?;
        assert!(has_heard, "contact {contact} has not heard");
        wait(&mut sim, Span::from_secs(2))?;
        sim.inject(Fault::Stop(contact))?;
    }
    sim.inject(Fault::Start(new))?;
    wait(&mut sim, Span::from_secs(120))?;
    let untold = sim.ask(new, r::Retirements::new())?.remove(0).untold;
    assert!(
        untold.iter().all(|peer| sim.node_at(*peer) < Some(6)),
        "{untold:?}"
    );
    Ok(())
}
