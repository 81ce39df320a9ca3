//! A ring of default engines, for the tests of whole networks.

use tom_engine::Setup;
use tom_engine::api::{reply, request};
use tom_sim::scenario::model::Nat;
use tom_sim::sim::{Error, Event, Sim};
use tom_sim::time::Span;

pub(crate) fn wait(sim: &mut Sim, seconds: u64) -> Result<(), Error> {
    sim.run_until(Span::from_secs(seconds), |_, _, _| Ok(false))?;
    Ok(())
}

/// The relays are the nodes from 0 on, and the users follow them.
pub(crate) fn network(relays: u32, users: u32) -> Result<Sim, Error> {
    let mut sim = Sim::new(1);
    sim.add_node()?;
    for node in 1..relays + users {
        let nat = if node < relays {
            Nat::None
        } else {
            Nat::Symmetric
        };
        sim.add_node_with(Setup::native(), nat)?;
        sim.join(node, (node / 2).min(relays - 1))?;
        wait(&mut sim, 1)?;
    }
    wait(&mut sim, 300)?;
    Ok(sim)
}

pub(crate) fn status(sim: &mut Sim, node: u32) -> Result<reply::Status, Error> {
    sim.ask(node, request::Status::new())
}

/// Sends a message and waits for it. Returns the neighbour from which the recipient got it.
pub(crate) fn deliver(sim: &mut Sim, from: u32, to: u32, payload: &[u8]) -> Result<u32, Error> {
    sim.send(from, to, payload)?;
    let mut neighbour = None;
    sim.run_until(Span::from_secs(10), |sim, _, event| {
        if let Event::Message(message) = event {
            neighbour = sim.node_at(message.neighbour);
        }
        Ok(neighbour.is_some())
    })?;
    Ok(neighbour.expect("the message arrives"))
}
