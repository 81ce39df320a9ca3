//! `--set` varies any key, and reports show metrics across its values.

use tom_sim::load::Loaded;
use tom_sim::scenario::ScenarioError;

use crate::command::Folder;

const SCENARIO: &str = "scenario = { name = 'a', duration = '40s' }
    topology = { nodes = 10 }
    profile = [{ class = 'server', share = '20%' }, { class = 'home', share = '60%' }, { class = 'phone', share = '20%' }]
    traffic = [{ kind = 'uniform', per_hour = 300, from = '10s' }]
";

fn variants(sets: &[&str]) -> Result<Vec<Loaded>, ScenarioError> {
    let sets: Vec<String> = sets.iter().map(|set| (*set).to_owned()).collect();
    Loaded::variants(SCENARIO, "a.toml", None, None, &sets)
}

#[test]
fn any_key_can_be_set() {
    for (set, line, times) in [
        ("topology.bandwidth.up=256kbps", "up = \"256kbit/s\"", 1),
        ("topology.latency.to=1s", "from = \"10ms\", to = \"1s\"", 1),
        ("topology.shape={kind='tree',children=3}", "children = 3", 1),
        ("traffic.size=uniform(20B,1KB)", "uniform(20B,1000B)", 1),
        ("traffic[0].per_hour=7", "per_hour = 7", 1),
        ("profile.phone.nat=cgnat", "nat = \"cgnat\"", 1),
        ("profile.*.durable=false", "durable = false", 3),
        ("open.wanted=3", "wanted = 3", 1),
    ] {
        let mut scenario = (*variants(&[set]).unwrap()[0].scenario).clone();
        assert_eq!(scenario.scenario.name, format!("a with {set}"));
        scenario.scenario.name.clear();
        assert_eq!(scenario.to_toml().matches(line).count(), times, "{set}");
    }
}

#[test]
fn the_other_profiles_divide_what_a_share_leaves() {
    let loaded = variants(&["profile.server.share=60%"]).unwrap().remove(0);
    for (profile, share) in loaded.scenario.profile.iter().zip([0.6, 0.3, 0.1]) {
        assert!((profile.share - share).abs() < 1e-9, "{profile:?}");
    }
}

#[test]
fn a_wrong_setting_is_named_with_a_remedy() {
    for (sets, words) in [
        (["topology.los=1%"].as_slice(), "did you mean `loss`?"),
        (&["loss=1%"], "does not name the key's table"),
        (&["topology.loss"], "is no setting"),
        (&["topology.loss=1%,"], "lacks a value"),
        (&["topology.loss=1%,200%"], "with topology.loss=200%"),
        (&["topology.loss=1%", "topology.loss=2%"], "set twice"),
        (&["topology.nodes.more=1"], "a single value"),
        (&["profile.nat=cgnat"], "server, home, phone"),
        (&["traffic.1.size=1KB"], "count from 0"),
    ] {
        let error = variants(sets).unwrap_err().to_string();
        assert!(error.contains(words), "{error}");
    }
}

#[test]
fn a_report_plots_a_metric_across_the_values_of_all_parts() {
    let folder = Folder::with(SCENARIO);
    let sets = "--set topology.latency=1s,20ms,100ms --set traffic.size=100B,1KB";
    let said = folder.expect(
        0,
        &format!("sweep a.toml --seeds 1 {sets} --out out/part-0"),
    );
    assert!(said.contains("means over the seeds"), "{said}");
    folder.expect(
        0,
        &format!("sweep a.toml --seeds 2 {sets} --out out/part-1"),
    );
    let table = folder.read("out/part-0/outcomes.csv");
    assert!(table.contains(",topology.latency,traffic.size\n") && table.ends_with(",100ms,1KB\n"));

    folder.expect(0, "report out --metric latency_p50 --out a.html");
    let page = folder.read("a.html");
    let chart = page.split("<svg class=\"chart\"").nth(1).unwrap();
    let places = ["20ms", "100ms", "1s"].map(|value| chart.find(&format!(">{value}<")).unwrap());
    assert!(places.is_sorted(), "{chart}");
    assert_eq!(chart.matches("<circle").count(), 6);
    assert!(page.contains("2 of 2"));
    let said = folder.expect(2, "report out --markdown --metric latency_p5");
    assert!(said.contains("did you mean `latency_p50`?"), "{said}");
    assert!(
        folder
            .expect(2, &format!("run a.toml {sets}"))
            .contains("sweep")
    );
}
