//! A scenario's results as tables, from the command and from a `Sim`.

use std::collections::BTreeMap;

use tom_engine::api::request::Status;
use tom_sim::load::Loaded;
use tom_sim::sim::{Event, Sim};
use tom_sim::time::Span;

use crate::command::Folder;

/// Node 2 sleeps from 30 s to 90 s, and its message is written at 40 s.
const SCENARIO: &str = r#"
scenario = { schema = 3, name = "=a, b", duration = "3min" }
topology.nodes = 4
event = [
  { at = "20s", kind = "serve", node = 1, service = 1, public = true },
  { at = "25s", kind = "call", from = 3, to = 1, service = 1 },
  { at = "30s", kind = "suspend", node = 2, lasts = "1min" },
  { at = "40s", kind = "send", from = 3, to = 2, size = 300 },
]
"#;

fn rows(csv: &str) -> Vec<BTreeMap<String, String>> {
    let rows = csv::Reader::from_reader(csv.as_bytes()).into_deserialize();
    rows.collect::<Result<_, _>>().expect("a table")
}

fn sim() -> Sim {
    let loaded = Loaded::of_text(SCENARIO, "a.toml", None, None).expect("a valid scenario");
    Sim::from_scenario(&loaded, 1).expect("whole engines")
}

#[test]
fn the_rows_say_what_happened_to_each_message_and_node() {
    let folder = Folder::with(SCENARIO);
    folder.expect(0, "run a.toml --tables t");
    let messages = rows(&folder.read("t/messages.csv"));
    let [message] = &messages[..] else {
        panic!("{messages:?}");
    };
    let cells =
        ["scenario", "sender", "recipient", "bytes", "sent_s", "fate"].map(|name| &*message[name]);
    assert_eq!(cells, ["'=a, b", "3", "2", "300", "40.0", "proven"]);
    let seconds = |name: &str| message[name].parse::<f64>().unwrap();
    assert!((seconds("delivery_s") - seconds("online_wait_s") - 50.0).abs() < 1e-6);
    assert_eq!(seconds("recipient_online_s"), 90.0);
    assert_eq!(message["recipient_was_online"], "false");

    let nodes = rows(&folder.read("t/nodes.csv"));
    let column = |name: &str| Vec::from_iter(nodes.iter().map(|node| node[name].clone()));
    assert_eq!(column("online_s"), ["180.0", "180.0", "120.0", "180.0"]);
    assert_eq!(column("messages_received"), ["0", "0", "1", "0"]);
}

fn messages_of(tables: &str) -> Vec<BTreeMap<String, String>> {
    let head = "scenario = { schema = 3, name = 'a', duration = '4min', warmup = '1min' }";
    let folder = Folder::with(&format!("{head}\n{tables}"));
    folder.expect(0, "run a.toml --tables t");
    rows(&folder.read("t/messages.csv"))
}

#[test]
fn the_rows_tell_first_contacts_attempts_and_the_wait_for_a_key() {
    let messages = messages_of(
        "topology = { nodes = 4, latency = '20ms', dial_within = '1s' }
        event = [
          { at = '60s', kind = 'send', from = 3, to = 2 },
          { at = '70s', kind = 'weather', chance = '100%', lasts = '100ms' },
          { at = '70s', kind = 'send', from = 2, to = 3 },
        ]",
    );
    let column = |name: &str| Vec::from_iter(messages.iter().map(|row| row[name].as_str()));
    assert_eq!(column("recipient_was_online"), ["true", "true"]);
    assert_eq!(column("first_contact"), ["true", "false"]);
    assert_eq!(column("attempts"), ["1", "2"]);
    let waits = Vec::from_iter(
        column("key_wait_s")
            .iter()
            .map(|it| it.parse::<f64>().unwrap()),
    );
    assert!(
        (0.04..0.2).contains(&waits[0]) && waits[1] == 0.0,
        "{waits:?}"
    );
}

#[test]
fn friends_that_have_met_by_invites_have_their_keys() {
    let friends = "topology = { nodes = 8, dial_within = '1s' }
        traffic = [{ kind = 'friends', each = 3, per_hour = 60, from = '1min' }]";
    let firsts_and_waits = |event: &str| {
        let messages = messages_of(&format!("{friends}\n{event}"));
        let firsts = messages.iter().filter(|row| row["first_contact"] == "true");
        let waits = messages.iter().filter(|row| row["key_wait_s"] != "0.0");
        (firsts.count(), waits.count())
    };
    let (firsts, waits) = firsts_and_waits("");
    assert!(firsts >= 6 && waits >= 6, "{firsts}, {waits}");
    let meeting = "event = [{ at = '20s', kind = 'meet-friends', over = '10s' }]";
    assert_eq!(firsts_and_waits(meeting), (0, 0));
}

#[test]
fn a_sweep_has_every_metric_of_each_run_once() {
    let folder = Folder::with(SCENARIO);
    for seeds in ["1..1", "1..2"] {
        folder.expect(
            0,
            &format!("sweep a.toml --seeds {seeds} --out out --tables"),
        );
    }
    let outcomes = folder.read("out/outcomes.jsonl");
    let outcomes = outcomes
        .lines()
        .map(serde_json::from_str::<tom_sim::run::Outcome>);
    let measured = outcomes.flat_map(|outcome| outcome.unwrap().metrics);
    let listed = rows(&folder.read("out/metrics.csv"));
    assert!(
        listed
            .iter()
            .any(|row| row["metric"] == "call_time.p50" && row["unit"] == "s")
    );
    assert!(
        listed
            .iter()
            .map(|row| row["metric"].clone())
            .eq(measured.map(|(name, _)| name))
    );
    assert_eq!(rows(&folder.read("out/nodes.csv")).len(), 8);
}

#[test]
fn a_sweep_leaves_a_table_alone_that_is_not_its_own() {
    let folder = Folder::with(SCENARIO);
    folder.write("metrics.csv", "mine\n");
    assert!(
        folder
            .expect(2, "sweep a.toml --seeds 1..1 --out .")
            .contains("metrics.csv")
    );
    assert_eq!(folder.read("metrics.csv"), "mine\n");
}

#[test]
fn a_sim_that_plays_a_scenario_gives_the_commands_tables_and_view() {
    let folder = Folder::with(SCENARIO);
    folder.expect(0, "run a.toml --tables t");
    let mut sim = sim();
    sim.record(10_000);
    let has_arrived = sim.run_until(Span::from_secs(120), |_, node, event| {
        Ok(node == 2 && matches!(event, Event::Message(_)))
    });
    assert_eq!(has_arrived, Ok(true));
    let _early = sim.tables();
    sim.run_for(Span(Span::from_secs(180).0 - sim.now().0))
        .unwrap();
    let tables = sim.tables();
    assert_eq!(tables.messages.to_csv(), folder.read("t/messages.csv"));
    assert_eq!(tables.nodes.to_csv(), folder.read("t/nodes.csv"));
    assert_eq!(tables.metrics.to_csv(), folder.read("t/metrics.csv"));
    assert!(sim.view().unwrap().contains("=a, b seed 1"));
}

#[test]
fn an_application_beside_a_scenario_gets_only_its_own_replies() {
    let mut sim = sim();
    sim.run_for(Span::from_secs(10)).unwrap();
    assert_eq!(
        sim.ask(3, Status::new()).unwrap().address,
        sim.address(3).unwrap()
    );
    assert_eq!(sim.now().as_secs(), 10);
    sim.send(1, 3, b"mine").unwrap();
    let has_reply = sim.run_until(Span::from_secs(170), |_, _, event| {
        Ok(matches!(event, Event::Reply(..)))
    });
    assert_eq!(has_reply, Ok(false));
    let metrics = sim.outcome().metrics;
    assert_eq!(
        (metrics["messages.delivered"], metrics["call_replied.min"]),
        (2.0, 1.0)
    );
}

#[test]
fn a_sim_without_a_scenario_has_tables_and_a_view_too() {
    let mut sim = Sim::new(1);
    let (ann, ben) = (sim.add_node().unwrap(), sim.add_node().unwrap());
    assert!(sim.view().is_err());
    sim.record(1_000);
    sim.join(ben, ann).unwrap();
    sim.send(ben, ann, b"hello").unwrap();
    sim.run_for(Span::from_secs(10)).unwrap();
    assert_eq!(rows(&sim.tables().messages.to_csv())[0]["fate"], "proven");
    assert!(sim.view().is_ok());
}
