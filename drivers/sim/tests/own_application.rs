//! An application of your own under test: a phone tree, in which whoever gets the news passes it on to two others.

use std::collections::BTreeSet;

use tom_sim::sim::{Error, Event, Fault, Sim};
use tom_sim::time::Span;

// A test may expect a panic of its application.
const _: () = {
    const fn is_unwind_safe<T: std::panic::UnwindSafe + std::panic::RefUnwindSafe>() {}
    is_unwind_safe::<Sim>();
};

fn spread_news_through_a_partition(count: u32) -> Result<(), Error> {
    let mut sim = Sim::new(1);
    sim.add_node()?;
    for _ in 1..count {
        let node = sim.add_node()?;
        sim.join(node, node / 2)?;
        sim.run_until(Span::from_millis(100), |_, _, _| Ok(false))?;
    }
    sim.run_until(Span::from_secs(60), |_, _, _| Ok(false))?;

    let mut informed = BTreeSet::from([0]);
    let mut phone_tree = |sim: &mut Sim, node: u32, event: Event| {
        if let Event::Message(news) = event
            && informed.insert(node)
        {
            for other in 2 * node..count.min(2 * node + 2) {
                sim.send(node, other, &news.payload)?;
            }
        }
        Ok(informed.len() == count as usize)
    };

    sim.inject(Fault::Partition((0..count / 2).collect()))?;
    sim.send(0, 1, b"the news")?;
    assert!(!sim.run_until(Span::from_secs(60), &mut phone_tree)?);
    sim.inject(Fault::Heal)?;
    assert!(sim.run_until(Span::from_secs(600), &mut phone_tree)?);
    Ok(())
}

#[test]
fn the_news_reaches_30_nodes_once_a_partition_has_healed() -> Result<(), Error> {
    spread_news_through_a_partition(30)
}

#[test]
#[ignore = "it takes minutes"]
fn the_news_reaches_1000_nodes_once_a_partition_has_healed() -> Result<(), Error> {
    spread_news_through_a_partition(1_000)
}
