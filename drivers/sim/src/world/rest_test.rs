//! What resting links cost, when they end, and how the ways of messages are counted.

use crate::load::Loaded;
use crate::run::{QueueKind, run};
use crate::time::{Span, Time};
use crate::world::{ChosenWorld, Setup, Stop};

const PAIR: &str = "nodes = 2\nshape = { kind = 'open', seeds = 1 }\n";

fn setup(topology: &str, messages: &str) -> Setup {
    let head = "[scenario]\nname = 'rest'\nduration = '400s'\nwarmup = '100s'\n[topology]";
    let text = format!("{head}\n{topology}\n[[traffic]]\nkind = 'list'\nmessages = [{messages}]");
    let loaded = Loaded::of_text(&text, "rest.toml", None, None).unwrap();
    loaded.setup(1).unwrap()
}

#[test]
fn a_link_rests_until_it_carries_a_second_message() {
    for (messages, per_second) in [
        ("['50s', 0, 1]", 5.0),
        ("['50s', 0, 1], ['60s', 1, 0]", 50.0),
    ] {
        let metrics = run(&setup(PAIR, messages), QueueKind::Wheel).metrics;
        let sum = |prefix: &str| -> f64 {
            let named = metrics.iter().filter(|(name, _)| name.starts_with(prefix));
            named.map(|(_, value)| value).sum()
        };
        assert!(
            (sum("spent.keep-alive") / 300.0 - per_second).abs() < 0.1,
            "{metrics:?}"
        );
        // Each of the two has sent or received every byte.
        assert!(
            (sum("bytes_per_s.") - sum("spent.") / 300.0).abs() < 0.1,
            "{metrics:?}"
        );
    }
}

#[test]
fn a_dead_link_ends_after_unanswered_data_or_the_next_keep_alive() {
    for (message, gone_by) in [("['100.1s', 1, 0]", 104), ("['300s', 1, 0]", 128)] {
        let mut world: ChosenWorld = setup(PAIR, message).build().unwrap();
        let at = |seconds| Time::ZERO.plus(Span::from_secs(seconds));
        assert_eq!(world.run(at(100)), Stop::Reached);
        world.crash(0);
        for (seconds, links) in [(102, 1), (gone_by, 0)] {
            assert_eq!(world.run(at(seconds)), Stop::Reached);
            assert_eq!(world.members()[1].links(), links, "at {seconds} s");
        }
    }
}

#[test]
fn a_lost_first_attempt_is_not_a_first_try() {
    let line = "nodes = 3\nshape = 'line'\n[[adversary]]\nkind = 'selective'\npick = [1]\nuntil = '110.5s'";
    for (message, first) in [("['110s', 0, 2]", false), ("['120s', 0, 2]", true)] {
        let mut world: ChosenWorld = setup(line, message).build().unwrap();
        assert_eq!(
            world.run(Time::ZERO.plus(Span::from_secs(200))),
            Stop::Reached
        );
        let told = world.checks().told().next().unwrap();
        assert_eq!(
            (told.within_tries(1), told.within_tries(5), told.way.relays),
            (first, true, Some(1))
        );
    }
}
