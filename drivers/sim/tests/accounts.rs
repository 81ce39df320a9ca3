//! Every message is accounted for, and a run that does not do what it says does not pass.

use tom_sim::load::Loaded;
use tom_sim::run::{Outcome, QueueKind, Verdict};
use tom_sim::scenario::{ScenarioError, expand};

use crate::command::Folder;

const HEAD: &str = "scenario = { name = 'a', duration = '2min' }\ntopology = { nodes = 4 }\n";
const ENGINES: &str = "engine = {}\nevent = [{ at = '0s', kind = 'join-all', over = '1s' }]\n";

fn load(tables: &str) -> Loaded {
    Loaded::of_text(&format!("{HEAD}{tables}"), "a.toml", None, None).expect("a valid scenario")
}

fn run(tables: &str) -> Result<Outcome, ScenarioError> {
    load(tables).run(1, QueueKind::Wheel)
}

#[test]
fn the_counts_add_up_to_what_the_schedule_plans() {
    let tables = "churn = [{ kind = 'mass', at = '40s', pick = [3] }]
        traffic = [{ kind = 'uniform', per_hour = 900, size = 'uniform(100B,1500B)', lifetime = '30s' }]\n";
    for kind in ["", ENGINES] {
        let loaded = load(&format!("{tables}{kind}"));
        let metrics = loaded.run(1, QueueKind::Wheel).unwrap().metrics;
        let count = |name: &str| metrics[&format!("messages.{name}")];
        let schedule = expand(&loaded.scenario, 1, &loaded.files).unwrap();
        let sends = schedule.externals.len() - 1;
        assert_eq!(count("planned"), sends as f64);
        let offered = count("refused") + count("accepted");
        assert_eq!(count("planned"), count("sender_down") + offered);
        let undelivered = count("expired") + count("under_way");
        assert_eq!(count("accepted"), count("delivered") + undelivered);
        for name in ["sender_down", "refused.too_long", "expired", "under_way"] {
            assert!(count(name) > 0.0, "{name}: {metrics:?}");
        }
    }
}

#[test]
fn a_burst_that_overflows_the_outbox_misses_its_rate() {
    let burst = ["['30s', 0, 1]"; 64].join(",");
    let tables = format!(
        "traffic = [{{ kind = 'list', messages = [{burst}] }}]
         assert = [{{ metric = 'delivery_rate', value = '99%' }}, {{ metric = 'refused_rate', value = '1%' }}]\n"
    );
    for kind in ["", ENGINES] {
        let outcome = run(&format!(
            "{tables}profile = [{{ durable = false }}]\n{kind}"
        ))
        .unwrap();
        let metrics = &outcome.metrics;
        assert_eq!(outcome.verdict, Verdict::Failed, "{metrics:?}");
        assert_eq!(outcome.wrong.len(), 1, "{:?}", outcome.wrong);
        assert_eq!(
            metrics["delivery_rate"],
            metrics["messages.accepted"] / 64.0
        );
        assert_eq!(metrics["refused_rate"], metrics["messages.refused"] / 64.0);
    }
}

#[test]
fn a_scenario_that_would_not_do_what_it_says_is_refused() {
    let usual = "traffic = [{ kind = 'uniform', per_hour = 300, until = '1min' }]";
    let asserting = |keys: &str| format!("{usual}\nassert = [{{ {keys}, value = 1 }}]");
    let traffic = |keys: &str| format!("traffic = [{{ {keys} }}]");
    for (tables, problem) in [
        (
            traffic("kind = 'uniform', per_hour = 300, size = '2KiB'"),
            "too long",
        ),
        (
            traffic("kind = 'uniform', per_hour = 300, size = '1MB'"),
            "too long",
        ),
        (
            traffic("kind = 'uniform', per_hour = 300, lifetime = '24h'"),
            "lifetime",
        ),
        (
            traffic("kind = 'uniform', per_hour = 0"),
            "draws no message",
        ),
        (
            traffic("kind = 'uniform', per_hour = 0.001"),
            "draws no message",
        ),
        (traffic("kind = 'list'"), "no message"),
        (
            traffic("kind = 'list', from = '9s', messages = [['5s', 0, 1], ['9s', 0, 1]]"),
            "5s is not between",
        ),
        (
            "assert = [{ metric = 'duplicates', op = '<=', value = 0 }]".into(),
            "nothing is sent",
        ),
        (
            asserting("metric = 'delivery_rate', window = '70s..80s'"),
            "lies outside",
        ),
        (
            asserting("metric = 'overhead', window = '0s..9s'"),
            "not measured in a window",
        ),
        (
            asserting("metric = 'dials', class = 'unicast'"),
            "not measured by class",
        ),
        ("adversary = [{ kind = 'lie' }]".into(), "affects none"),
        (
            "churn = [{ kind = 'mass', fraction = '1%' }]".into(),
            "affects none",
        ),
    ] {
        let error = run(&tables).expect_err(&tables);
        assert!(
            error.problem.contains(problem) && error.line >= 3,
            "{error}"
        );
    }
    let baseline = format!("{usual}\nadversary = [{{ kind = 'lie', fraction = 0 }}]");
    assert_eq!(run(&baseline).unwrap().verdict, Verdict::Passed);
}

#[test]
fn a_run_fails_if_all_its_messages_are_refused() {
    let outcome = run("profile = [{ clock = { without = '100%' } }]
        traffic = [{ kind = 'list', messages = [['0s', 0, 1]] }]")
    .unwrap();
    assert_eq!(outcome.verdict, Verdict::Failed);
    assert!(
        outcome.wrong[0].detail.contains("no_clock 1"),
        "{outcome:?}"
    );
}

#[test]
fn an_assertion_covers_every_entry_of_its_class() {
    let outcome = run("\
        fault = [{ kind = 'partition', at = '30s', lasts = '5min', pick = [0] }]
        traffic = [
          { kind = 'list', messages = [['20s', 0, 1]] },
          { kind = 'list', messages = [['50s', 0, 1]] },
        ]
        assert = [{ metric = 'delivery_rate', class = 'unicast', value = '100%' }]")
    .unwrap();
    assert_eq!(outcome.measured, [Some(0.5)]);
}

#[test]
fn no_lie_is_refused_without_a_liar() {
    let lies = |adversary: &str| {
        let text = format!(
            "scenario = {{ name = 'a', duration = '2min' }}
             topology = {{ nodes = 5, shape = 'line', loss = '20%', duplicate = '20%' }}
             traffic = [{{ kind = 'uniform', per_hour = 600 }}]
             {adversary}"
        );
        let loaded = Loaded::of_text(&text, "a.toml", None, None).unwrap();
        loaded.run(1, QueueKind::Wheel).unwrap().situations["lie_refused"]
    };
    assert_eq!(lies(""), 0);
    assert!(lies("adversary = [{ kind = 'lie', pick = [2] }]") > 0);
}

#[test]
fn the_command_prints_the_account_with_units_and_warns_of_rows_after_the_end() {
    let folder = Folder::with(&format!(
        "\u{feff}{HEAD}traffic = [{{ kind = 'trace', file = 't' }}]"
    ));
    folder.write(
        "t",
        "00:00:20,Ann,Bob\n00:00:30,Bob,Ann\n00:10:00,Ann,Bob\n",
    );
    let said = folder.expect(0, "run a.toml");
    for words in [
        "2 planned: 0 refused, 2 accepted (2 delivered",
        " B/s\n",
        "1 rows of `t` come after 2min",
    ] {
        assert!(said.contains(words), "{said}");
    }
    folder.write("t", "00:10:00,Ann,Bob\n");
    assert!(folder.expect(2, "run a.toml").contains("no message of `t`"));
}
