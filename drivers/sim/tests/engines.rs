//! Runs of whole engines pass their scenarios, and fail them once what they test is taken away.

use std::process::Command;

use tom_core::api::Outgoing;
use tom_core::wire::MessageId;
use tom_engine::Port;
use tom_engine::api::Hex;
use tom_engine::api::request::{Accept, Call, CancelTransfer, Recall, SendFile, Serve, Transfers};
use tom_sim::load::Loaded;
use tom_sim::run::{Outcome, QueueKind, Verdict};
use tom_sim::scenario::{Plan, parse};
use tom_sim::sim::{Fault, Sim};
use tom_sim::time::Span;

use crate::command::Folder;

const NAMES: [&str; 7] = [
    "carriers",
    "phone-wakes",
    "invites",
    "friends-restart",
    "friend-moves",
    "long-messages",
    "churn",
];

fn text(name: &str) -> String {
    std::fs::read_to_string(format!("scenarios/engine/{name}.toml")).expect("a scenario")
}

fn run(text: &str, seed: u64, queue: QueueKind) -> Outcome {
    let loaded = Loaded::of_text(text, "a.toml", None, None).expect("a valid scenario");
    loaded.run(seed, queue).expect("a schedule")
}

#[test]
fn each_scenario_passes_and_depends_on_its_seed_alone() {
    for text in NAMES.map(text) {
        let outcome = run(&text, 1, QueueKind::Wheel);
        assert_eq!(outcome.verdict, Verdict::Passed, "{outcome:?}");
        assert_eq!(outcome.hash, run(&text, 1, QueueKind::Heap).hash);
        assert_ne!(outcome.hash, run(&text, 2, QueueKind::Wheel).hash);
        let plan = Plan::parse(&text, "a.toml").unwrap();
        assert_eq!(Plan::parse(&plan.to_toml(), "a.toml"), Ok(plan));
    }
}

#[test]
fn a_scenario_fails_without_what_it_tests() {
    let (link, proof) = ("expect-link", "proven_rate >= 1");
    let forgetful = "[engine]\ncontact_memory = false";
    for (name, old, new, failure) in [
        (
            "invites",
            "node = 3, inviter = 2",
            "node = 1, inviter = 2",
            link,
        ),
        ("carriers", "\"0.01%\"", "\"10%\"", proof),
        ("carriers", "lasts = \"1min\"", "lasts = \"1h\"", proof),
        ("homes", "board = {}", "board = { share = '0%' }", link),
        ("friends-restart", "[engine]", forgetful, link),
        (
            "friends-restart",
            "\"start\",",
            "\"start\", forget = true,",
            link,
        ),
        // The record is not durable yet.
        ("friends-restart", "\"32s\"", "\"31001ms\"", proof),
        ("friend-moves", "[engine]", forgetful, link),
        // Neither knows where the other is.
        ("friend-moves", "\"3min\"", "\"30s\"", link),
        (
            "long-messages",
            "[engine]",
            "[engine]\nfragments = false",
            proof,
        ),
        ("invites", "from = 3, to = 2", "from = 2, to = 3", "send"),
    ] {
        let outcome = run(&text(name).replace(old, new), 1, QueueKind::Wheel);
        assert_eq!(outcome.verdict, Verdict::Failed, "{new}: {outcome:?}");
        let is_named = outcome.wrong.iter().any(|wrong| wrong.what == failure);
        assert!(is_named, "{new}: {outcome:?}");
    }
}

#[test]
fn a_first_message_that_waits_for_a_key_never_seems_to_follow_another() {
    let mut sim = Sim::new(1);
    let (ann, ben) = (sim.add_node().unwrap(), sim.add_node().unwrap());
    let message = Outgoing::new(sim.address(ben).unwrap().0, b"hello");
    for number in 0..2_000 {
        // On one port, each would follow the recalled one. Spec ORD-12.
        let port = Port::named(&format!("port-{number}")).unwrap();
        let id = sim.send_on(ann, port, message).unwrap();
        assert_ne!(id.0[7], MessageId::FOLLOWS);
        sim.ask(ann, Recall::new(id.into())).unwrap();
    }
}

fn wait(sim: &mut Sim, secs: u64) {
    let span = Span::from_secs(secs);
    assert!(sim.run_until(span, |_, _, _| Ok(false)).is_ok());
}

/// SRV-26.
// Covers: SRV-26
#[test]
fn a_burst_of_calls_is_shared_by_the_providers_and_spares_a_busy_one() {
    let mut sim = Sim::new(1);
    let [caller, workers @ ..] = [(); 4].map(|()| sim.add_node().unwrap());
    for worker in workers {
        sim.join(worker, caller).unwrap();
        let serve = Serve::new("work".into()).public(true).list(true);
        sim.ask(worker, serve).unwrap();
    }
    wait(&mut sim, 120);
    let call = || Call::new("work".into(), Hex(vec![1]));
    let busy = sim.address(workers[0]).unwrap();
    for _ in 0..9 {
        sim.request(caller, call().to(vec![busy])).unwrap();
    }
    for _ in 0..27 {
        sim.request(caller, call()).unwrap();
    }
    wait(&mut sim, 5);
    for worker in workers {
        for _ in 0..12 {
            sim.ask_at_once(worker, Accept::new("work".into())).unwrap();
        }
    }
}

/// FIL-8.
#[test]
fn an_offer_that_is_cancelled_after_a_restart_never_reaches_its_absent_recipient() {
    let cause = |sim: &mut Sim, fault: Fault| {
        sim.inject(fault).unwrap();
        wait(sim, 60);
    };
    for is_cancelled in [false, true] {
        let mut sim = Sim::new(1);
        let [holder, ann, ben] = [(); 3].map(|()| sim.add_node().unwrap());
        sim.join(ann, holder).unwrap();
        sim.join(ben, holder).unwrap();
        sim.send(ann, ben, b"hello").unwrap();
        wait(&mut sim, 60);
        cause(&mut sim, Fault::Stop(ben));

        let path = sim.create_file(ann, 100).unwrap();
        let send = SendFile::new(sim.address(ben).unwrap(), path);
        let offer = sim.ask(ann, send).unwrap();
        wait(&mut sim, 60);
        cause(&mut sim, Fault::Stop(ann));
        cause(&mut sim, Fault::Start(ann));
        if is_cancelled {
            sim.ask(ann, CancelTransfer::new(offer.id)).unwrap();
            wait(&mut sim, 60);
        }
        cause(&mut sim, Fault::Stop(ann));
        cause(&mut sim, Fault::Start(ben));
        let seen = sim.ask(ben, Transfers::new()).unwrap();
        assert_eq!(seen.is_empty(), is_cancelled, "{seen:?}");
    }
}

#[test]
fn the_scenarios_of_applications_are_written_as_they_were_read() {
    for text in [
        "ports",
        "calls",
        "grants",
        "file",
        "names",
        "large/bottleneck",
    ]
    .map(text)
    {
        let plan = Plan::parse(&text, "a.toml").unwrap();
        assert_eq!(Plan::parse(&plan.to_toml(), "a.toml"), Ok(plan));
    }
}

#[test]
fn what_cannot_be_played_is_refused_with_its_line() {
    let text = text("invites");
    for (old, new, line, problem) in [
        ("inviter = 0", "inviter = 4", 2, "there is no node 4"),
        ("inviter = 0", "inviter = 1", 2, "the same node"),
        ("\"stop\"", "\"stp\"", 7, "did you mean `stop`"),
        ("to = 0", "to = 0, size = 70_000", 6, "cannot be 70000"),
        ("\"3min\"", "\"5min\"", 11, "not before the end"),
        ("[engine]", "", 2, "`join` needs whole engines"),
        ("nodes = 4", "nodes = 4\nshape = 'ring'", 26, "not support"),
        ("\"duplicates\"", "\"dials\"", 31, "not support"),
    ] {
        let error = Plan::parse(&text.replace(old, new), "a.toml").unwrap_err();
        assert!(error.to_string().contains(problem), "{error}");
        assert_eq!(error.line, line, "{error}");
    }
    assert!(parse(&text, "a.toml").unwrap_err().remedy.contains("Plan"));
    let loaded = Loaded::of_text(&text, "a.toml", None, None).unwrap();
    assert!(loaded.setup(1).is_err() && loaded.of_size(Some(3)).is_err());
}

#[test]
fn a_sweep_reports_a_failure_and_offers_a_replay() {
    let dir = tempfile::tempdir().unwrap();
    let text = text("friend-moves").replace("[engine]", "[engine]\ncontact_memory = false");
    std::fs::write(dir.path().join("a.toml"), text).unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_tom-sim"))
        .args(["sweep", "a.toml", "--seeds", "1", "--twice", "--out", "out"])
        .current_dir(dir.path())
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&output.stdout);
    assert_eq!(output.status.code(), Some(1), "{said}");
    assert!(
        said.contains("no link") && said.contains("replay"),
        "{said}"
    );
    let saved = std::fs::read(dir.path().join("out/outcomes.jsonl")).unwrap();
    let outcome: Outcome = serde_json::from_slice(&saved).unwrap();
    assert_eq!(outcome.verdict, Verdict::Failed);
}

#[test]
fn a_saved_run_is_replayed_and_shows_a_node_at_any_moment() {
    let folder = Folder::with(&text("friend-moves"));
    folder.expect(
        1,
        "run a.toml --set engine.contact_memory=false --repro a.repro",
    );
    std::fs::remove_file(folder.path("a.toml")).unwrap();
    assert!(
        folder
            .expect(0, "replay a.repro")
            .contains("the same again")
    );
    let early = folder.expect(0, "replay a.repro --at 20s --node 1");
    assert!(early.contains("to node 0 at"), "{early}");
    let late = folder.expect(0, "replay a.repro --at 1min40s --node 1 --steps 2");
    assert!(late.contains("delivered: no"), "{late}");
    folder.expect(0, "shrink a.repro");
    let small = folder.expect(0, "replay a.small.repro");
    assert!(small.contains("the same again"), "{small}");
}

#[test]
fn a_sweep_for_invariants_only_reports_a_missed_goal_and_passes() {
    let dir = tempfile::tempdir().unwrap();
    let text = text("friend-moves").replace("[engine]", "[engine]\ncontact_memory = false");
    std::fs::write(dir.path().join("a.toml"), text).unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_tom-sim"))
        .args(["sweep", "a.toml", "--seeds", "1", "--invariants-only"])
        .current_dir(dir.path())
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&output.stdout);
    assert_eq!(output.status.code(), Some(0), "{said}");
    assert!(said.contains("no link"), "{said}");
    assert!(said.contains("only goals were missed"), "{said}");
}

#[test]
fn the_mail_in_the_records_of_each_release_arrives() {
    for release in ["0.1", "0.2", "0.3", "0.4"] {
        let head = "scenario = { schema = 3, name = 'a', duration = '2min' }\ntopology.nodes = 4";
        let text = format!("{head}\nengine.records_of = '{release}'");
        let outcome = run(&text, 1, QueueKind::Wheel);
        assert_eq!(outcome.verdict, Verdict::Passed, "{outcome:?}");
        assert_eq!(outcome.metrics["messages.delivered"], 3.0, "{release}");
    }
}
