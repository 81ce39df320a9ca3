//! The hunt draws valid scenarios, judges them by their promises, and shrinks what fails.

use tom_sim::scenario::Plan;

use crate::command::Folder;

const HUNT: &str = include_str!("../scenarios/hunt.toml");

/// No packet with a long message passes, and no fault excuses that.
const BROKEN: &str = r#"
scenario = { schema = 3, name = "broken", duration = "30d10min" }
topology = { nodes = 5, mtu = 576 }
event = [
  { at = "20s", kind = "restart", node = 3 },
  { at = "30s", kind = "ask", node = 1, request = "status", peer = 2 },
  { at = "40s", kind = "pause", lasts = "30d" },
  { at = "30d3min", kind = "send", from = 1, to = 3, size = 1000 },
  { at = "30d5min", kind = "move", node = 2 },
]
[hunt]
"#;

#[test]
fn what_a_seed_draws_is_a_scenario_that_plays_the_same_run() {
    let folder = Folder::with(HUNT);
    for seed in 1..=40 {
        let drawn = folder.expect(0, &format!("explain a.toml --seed {seed}"));
        let plan = Plan::parse(&drawn, "drawn.toml").unwrap();
        assert!(!plan.events.is_empty());
    }
    folder.expect(0, "run a.toml --seed 3 --repro a.repro");
    let replayed = folder.expect(0, "replay a.repro");
    assert!(replayed.contains("the same again"), "{replayed}");
}

#[test]
fn a_broken_promise_fails_the_hunt_and_shrinks_to_its_event() {
    let said = Folder::with(BROKEN).expect(4, "hunt a.toml --seeds 1 --budget 600");
    assert!(said.contains("a message is not proven"), "{said}");
    assert!(said.contains("1 events and 4 nodes"), "{said}");
}

/// CAR-25, GRP-17, FLW-37, FLW-38, NLK-56, OVL-12, OVL-43, SRV-12.
// Covers: FLW-37, FLW-38, NLK-56
#[test]
fn what_the_hunt_has_found_stays_mended() {
    let found = concat!(env!("CARGO_MANIFEST_DIR"), "/scenarios/found");
    let files: Vec<_> = std::fs::read_dir(found).unwrap().collect();
    assert!(!files.is_empty());
    for file in files {
        let scenario = std::fs::read_to_string(file.unwrap().path()).unwrap();
        Folder::with(&scenario).expect(0, "hunt a.toml --seeds 1..3 --budget 0");
    }
}

#[test]
fn a_known_failure_is_excused_only_after_its_cause() {
    for (cause, code) in [
        ("after = ['stop']", 0),
        ("after = ['partition']", 4),
        ("after = ['flood']", 2),
        ("full = 'Contacts'", 4),
        ("full = 'Bucket'", 2),
        ("kinds = ['default']", 0),
        ("kinds = ['guest-on-bus']", 4),
        ("kinds = ['tree']", 2),
    ] {
        let known = format!("known = [{{ name = 'a', says = ['a message'], {cause} }}]");
        let folder = Folder::with(&format!("{BROKEN}{known}"));
        folder.expect(code, "hunt a.toml --seeds 1 --budget 0");
    }
}

/// RDV-3, RDV-6. The judge derives the slots itself, and would pass anything if it knew no card.
#[test]
fn the_cards_for_an_absent_friend_end_with_a_block() {
    let folder = Folder::with(
        r#"
scenario = { schema = 3, name = "blocked", duration = "80min" }
topology = { nodes = 4 }
engine = { board = {} }
event = [
  { at = "30s", kind = "send", from = 2, to = 3 },
  { at = "1min", kind = "stop", node = 3 },
  { at = "3min", kind = "block", node = 2, peer = 3 },
]
[hunt]
"#,
    );
    let said = folder.expect(0, "hunt a.toml --seeds 1 --budget 0");
    let (_, cards) = said.split_once("board that were judged: ").unwrap();
    assert!(!cards.starts_with('0'), "{said}");
}

/// Node 1 leaves a message for node 2, and they are never online together again.
fn twins(change: &str) -> String {
    let story = r#"
scenario = { schema = 3, name = "twins", duration = "20min" }
topology = { nodes = 4, shape = { kind = "open", seeds = 1 } }
hunt = { twins = true }
event = [
  { at = "30s", kind = "send", from = 1, to = 2 },
  { at = "4min", kind = "stop", node = 2 },
  { at = "5min", kind = "send", from = 1, to = 2 },
  { at = "7min", kind = "stop", node = 1 },
  { at = "8min", kind = "detour", node = 2, lasts = "30s", settings = "phone" },
]
"#;
    format!("{story}{change}")
}

#[test]
fn twins_that_agree_pass_and_replay_exactly() {
    let folder = Folder::with(&twins(""));
    let said = folder.expect(0, "hunt a.toml --seeds 1 --budget 0");
    assert!(said.contains("were compared: 2; excused: 0"), "{said}");
    folder.expect(0, "run a.toml --repro a.repro");
    let replayed = folder.expect(0, "replay a.repro");
    assert!(replayed.contains("the same again"), "{replayed}");
}

#[test]
fn only_a_cell_of_the_table_excuses_a_difference() {
    let guest = "carrier = [{ nodes = [0, 1], without_udp = [1], speed = '1Mbit/s', twin = true }]";
    let said = Folder::with(&twins(guest)).expect(0, "hunt a.toml --seeds 1 --budget 0");
    assert!(said.contains("were compared: 2; excused: 0"), "{said}");

    // A node without a store gives up its blocks.
    let volatile = twins("node = [{ node = 3, settings = 'no-store', twin = true }]");
    let block = "event = [{ at = '10s', kind = 'block', node = 3, peer = 0 },";
    let blocking = volatile.replace("event = [", block);
    let said = Folder::with(&blocking).expect(0, "hunt a.toml --seeds 1 --budget 0");
    assert!(said.contains("were compared: 2; excused: 1"), "{said}");

    // No cell says that a program which is no member refuses a long message.
    let short = twins("node = [{ node = 1, settings = 'no-member', twin = true }]");
    let long = short.replace("to = 2 }", "to = 2, size = 2000 }");
    let said = Folder::with(&long).expect(4, "hunt a.toml --seeds 1 --budget 0");
    assert!(said.contains("refused only in the second play"), "{said}");
}

#[test]
fn what_belongs_to_twins_is_an_error_without_them() {
    let folder = Folder::with(&twins("").replace("twins = true", "twins = false"));
    let said = folder.expect(2, "run a.toml");
    assert!(said.contains("this is only for twins"), "{said}");
}

/// Node 3 is away while node 2 writes to it and takes that back.
const ABSENT: &str = r#"
scenario = { schema = 3, name = "absent", duration = "7min" }
topology = { nodes = 4 }
event = [
  { at = "30s", kind = "stop", node = 3 },
  { at = "40s", kind = "send", from = 2, to = 3, size = 1000 },
  { at = "4min", kind = "ask", node = 2, request = "recall", peer = 3 },
]
[hunt]
"#;

/// CUS-3.
#[test]
fn mail_for_an_absent_node_has_to_get_a_holder() {
    let said = Folder::with(ABSENT).expect(0, "hunt a.toml --seeds 1 --budget 0");
    assert!(said.contains("had to get a holder: 1;"), "{said}");
    assert!(said.contains("recall 100 % of 1"), "{said}");
    let broken = ABSENT.replace("nodes = 4", "nodes = 4, mtu = 576");
    let said = Folder::with(&broken).expect(4, "hunt a.toml --seeds 1 --budget 0");
    assert!(said.contains("has no holder"), "{said}");
}
