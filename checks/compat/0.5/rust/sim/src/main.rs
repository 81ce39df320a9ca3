//! An application on whole nodes in a `Sim`, through faults. It exits with 0 only if all holds.

use tom_engine::Setup;
use tom_engine::api::{Code, request};
use tom_sim::scenario::model::Nat;
use tom_sim::sim::{Error, Event, Fault, Restore, Sim};
use tom_sim::time::Span;

const A_WHILE: Span = Span::from_secs(20);
const PATIENCE: Span = Span::from_secs(600);

fn hears(sim: &mut Sim, who: u32, text: &[u8], limit: Span) -> Result<bool, Error> {
    sim.run_until(limit, |_, node, event| {
        Ok(node == who && matches!(event, Event::Message(it) if it.payload[..] == *text))
    })
}

fn main() -> Result<(), Error> {
    let mut sim = Sim::new(1);
    let ann = sim.add_node()?;
    let ben = sim.add_node_with(Setup::native().phone(), Nat::None)?;
    let address = sim.address(ben)?;
    assert_eq!(sim.node_at(address), Some(ben));
    sim.join(ben, ann)?;
    sim.send(ben, ann, b"hello")?;
    assert!(hears(&mut sim, ann, b"hello", PATIENCE)?);

    sim.inject(Fault::Partition(vec![ann]))?;
    sim.send(ann, ben, b"later")?;
    assert!(!hears(&mut sim, ben, b"later", A_WHILE)?);
    sim.inject(Fault::Heal)?;
    assert!(hears(&mut sim, ben, b"later", PATIENCE)?);

    sim.ask(ann, request::SetName::new("Ben".into(), address))?;
    sim.inject(Fault::Stop(ann))?;
    assert!(!sim.state(ann)?.is_up);
    let while_down = sim.send(ann, ben, b"never");
    assert!(matches!(while_down, Err(Error::Impossible(_))));
    sim.inject(Fault::Start(ann))?;
    assert!(sim.runs(ann));
    assert_eq!(sim.ask(ann, request::People::new())?[0].names, ["Ben"]);

    let refused = sim.ask(ann, request::RemoveName::new("Nobody".into()));
    assert!(matches!(refused, Err(Error::Request(it)) if it.code() == Code::NotFound));
    let id = sim.request(ann, request::Outbox::new())?;
    sim.wait_for(id)?;
    let path = sim.create_file(ann, 1_000)?;
    assert!(!sim.has_file(ben, &path));
    Ok(())
}

#[expect(dead_code, reason = "it only has to compile")]
fn faults(node: u32) -> Vec<Fault> {
    vec![
        Fault::Crash(node),
        Fault::Move(node),
        Fault::Suspend(node, A_WHILE),
        Fault::StepClock(node, -1_000),
        Fault::FullDisk(node, true),
        Fault::Wipe(node),
        Fault::BackUp(node),
        Fault::Restore(node, Restore::Image),
        Fault::Restore(node, Restore::Folder),
        Fault::Restore(node, Restore::Backup),
        Fault::Turn(node, None),
        Fault::Cut(node, 0),
        Fault::Repair(node, 0),
        Fault::Loss(None),
    ]
}
