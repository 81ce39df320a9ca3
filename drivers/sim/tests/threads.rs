//! A run of whole engines is the same on any number of threads, with the memo and without.

use tom_sim::run::Outcome;

use crate::command::Folder;

/// The outcome without its time, the tables and the view.
fn results(folder: &Folder, code: i32, options: &str) -> (Outcome, [String; 3]) {
    let said = folder.expect(
        code,
        &format!("run a.toml --json --tables t --html t/view.html --overwrite {options}"),
    );
    let mut printed = serde_json::Deserializer::from_str(&said).into_iter::<Outcome>();
    let mut outcome = printed.next().expect("an outcome").expect("JSON");
    outcome.cpu_s = 0.0;
    (
        outcome,
        ["t/messages.csv", "t/nodes.csv", "t/view.html"].map(|file| folder.read(file)),
    )
}

fn assert_same_on_all_threads(scenario: &str, options: &str) {
    let folder = Folder::with(scenario);
    let alone = results(&folder, 0, &format!("{options} --threads 1"));
    for threads in ["--threads 2 --no-memo", "--threads 8"] {
        let together = results(&folder, 0, &format!("{options} {threads}"));
        assert_eq!(together.0, alone.0, "{options} {threads}");
        assert!(
            together.1 == alone.1,
            "the tables or the view differ: {options} {threads}"
        );
    }
}

#[test]
fn the_everyday_network_gives_the_same_results() {
    let options =
        "--nodes 30 --set scenario.duration=5min --set traffic.*.per_hour=30 --set assert.value=0";
    assert_same_on_all_threads(include_str!("../scenarios/everyday.toml"), options);
}

#[test]
fn applications_carriers_and_the_board_give_the_same_results() {
    for name in ["calls", "small-group", "carriers", "homes"] {
        let text = std::fs::read_to_string(format!("scenarios/engine/{name}.toml")).unwrap();
        assert_same_on_all_threads(&text, "--seed 1");
    }
}

#[test]
fn hunts_give_the_same_results() {
    for seed in 1..=4 {
        assert_same_on_all_threads(
            include_str!("../scenarios/hunt.toml"),
            &format!("--seed {seed}"),
        );
    }
}
