//! Names, attributes and failures of transfers. Spec FIL-10 to FIL-12.

use super::*;
use crate::api::TransferState as State;

fn send_box() -> request::SendFile {
    request::SendFile::new(address(3), "/out/box".into())
}

/// Node 1 has a folder with these files. Each holds its own name.
fn with_box(names: &[&str]) -> Net {
    let mut net = star([1, 3]);
    net.files.all.insert("/out/box".into(), None);
    for name in names {
        let bytes = name.as_bytes().to_vec();
        net.files
            .all
            .insert(format!("/out/box/{name}"), Some(bytes));
    }
    net
}

/// Node 3 has the offer of a folder with the files `a` and `b`.
fn offered() -> Net {
    let mut net = with_box(&["a", "b"]);
    net.ok(1, send_box());
    net.reach(3, State::Offered);
    net
}

impl Net {
    fn get_renaming(&mut self, from: State) {
        let id = self.reach(3, from).id;
        self.ok(3, request::GetFile::new(id, "/in".into()).rename(true));
    }

    fn paths_below(&self, root: &str) -> Vec<String> {
        self.files.below(root).into_keys().collect()
    }
}

// Covers: FIL-10
#[test]
fn a_failure_at_the_recipient_reaches_the_sender_without_the_chosen_folder() {
    let mut net = offered();
    net.files.all.insert("/in/box".into(), None);
    net.get(State::Offered);
    net.run(5);
    let error = net.transfers(1).remove(0).error.unwrap();
    assert!(error.ends_with("recipient: box exists"), "{error}");

    net.files.all.remove("/in/box");
    net.files.room = Some(1);
    net.get(State::Failed);
    net.run(30);
    let error = net.transfers(1).remove(0).error.unwrap();
    assert!(error.ends_with("the disk is full"), "{error}");

    net.files.room = None;
    net.get(State::Failed);
    net.assert_delivered();
    assert_eq!(net.transfers(1)[0].error, None);
}

// Covers: FIL-10
#[test]
fn a_path_that_is_sent_again_after_a_failure_is_on_offer_again() {
    let mut net = offered();
    net.files.all.insert("/in/box".into(), None);
    net.get(State::Offered);
    net.reach(3, State::Failed);
    net.files.all.remove("/in/box");
    net.ok(1, send_box());
    net.get(State::Offered);
    net.assert_delivered();
}

// Covers: FIL-11
#[test]
fn times_and_modes_arrive_also_after_a_restart_at_any_job() {
    let private = (0o600, Some(-5));
    for jobs_before_restart in 1..10 {
        let mut net = with_box(&["key"]);
        net.files.attributes.insert("/out/box/key".into(), private);
        net.ok(1, send_box());
        net.reach(3, State::Offered);
        net.files.jobs = 0;
        net.get(State::Offered);
        net.run_while(Span::from_secs(5), |net| {
            net.files.jobs < jobs_before_restart
        });
        net.start_end(3);
        net.assert_delivered();
        assert_eq!(net.files.attributes["/in/box/key"], private);
        assert!(net.files.marked[0].ends_with(".part/box"));
    }
}

#[test]
fn a_file_that_is_made_private_and_sent_again_arrives_private() {
    let mut net = with_box(&["key"]);
    net.ok(1, send_box());
    net.reach(3, State::Offered);
    net.files
        .attributes
        .insert("/out/box/key".into(), (0o600, None));
    net.ok(1, send_box());
    net.get(State::Offered);
    net.assert_delivered();
    assert_eq!(net.files.attributes["/in/box/key"], (0o600, None));
}

#[test]
fn a_driver_that_knows_no_attributes_still_receives() {
    let mut net = offered();
    net.files.is_old = true;
    net.get(State::Offered);
    net.assert_delivered();
}

// Covers: FIL-12
#[test]
fn a_name_that_the_disk_cannot_hold_is_named_before_any_write_or_replaced_on_request() {
    for (names, words, renamed) in [
        (["a", "z?.txt"], "the name `box/z?.txt`", ["/a", "/z_.txt"]),
        (
            ["Makefile", "makefile"],
            "`box/Makefile` and `box/makefile`",
            ["/Makefile", "/makefile (1)"],
        ),
    ] {
        let mut net = with_box(&names);
        net.files.is_fat = true;
        net.ok(1, send_box());
        net.get(State::Offered);
        let error = net.reach(3, State::Failed).error.unwrap();
        assert!(error.contains(words), "{error}");
        assert_eq!(net.files.written, 0);
        assert!(net.paths_below("/in").is_empty());

        net.get_renaming(State::Failed);
        net.reach(1, State::Done);
        let arrived = net.files.below("/in/box");
        for (name, path) in names.into_iter().zip(renamed) {
            assert_eq!(arrived[path].as_deref(), Some(name.as_bytes()));
        }
        assert_eq!(net.paths_below("/in").len(), 3);
    }
}

#[test]
fn doubtful_names_stay_as_they_are_on_a_disk_that_holds_them() {
    let mut net = with_box(&["A", "a", "z?"]);
    net.ok(1, send_box());
    net.get_renaming(State::Offered);
    net.assert_delivered();
}

#[test]
fn both_files_are_kept_on_request_and_a_restart_remembers_the_new_name() {
    let mut net = with_box(&["a"]);
    net.files.all.insert("/in/box".into(), Some(vec![1]));
    net.files.all.insert("/in/box (1)".into(), Some(vec![2]));
    net.ok(1, send_box());
    net.get_renaming(State::Offered);
    net.reach(1, State::Done);
    assert_eq!(
        net.paths_below("/in"),
        ["/box", "/box (1)", "/box (2)", "/box (2)/a"]
    );
    net.start_end(3);
    assert_eq!(net.transfers(3)[0].path.as_deref(), Some("/in/box (2)"));
}

// Covers: FIL-12
#[test]
fn a_node_that_is_killed_after_the_last_rename_knows_its_own_file_by_the_bytes() {
    for (is_replaced, state) in [(false, State::Done), (true, State::Failed)] {
        let mut net = offered();
        net.get(State::Offered);
        let before_any_piece = net.host(3).disk.clone();
        net.assert_delivered();
        if is_replaced {
            net.files.all.insert("/in/box/b".into(), Some(vec![8]));
        }
        net.host(3).disk = before_any_piece;
        net.start_end(3);
        net.reach(3, state);
    }
}

#[test]
fn a_file_that_the_system_adds_spoils_no_folder() {
    let mut net = offered();
    net.files.syncs_wait = true;
    net.get(State::Offered);
    net.run_until(60, |net| net.files.written > 0);
    let hidden = net.paths_below("/in").remove(0);
    net.files
        .all
        .insert(format!("/in{hidden}/box/._a"), Some(vec![1]));
    net.files.syncs_wait = false;
    net.reach(1, State::Done);
}

#[test]
fn names_that_cannot_travel_are_skipped_and_listed_on_request_and_a_folder_icon_always() {
    let mut net = with_box(&["Icon\r", "good", "it's\nbad"]);
    net.ok(1, send_box());
    let error = net.reach(1, State::Failed).error.unwrap();
    assert!(
        error.starts_with("`box/it's\\nbad` is too long or"),
        "{error}"
    );

    net.run(2);
    net.ok(1, send_box().skip_unsendable(true));
    assert_eq!(net.reach(1, State::Offered).skipped.len(), 1);
    net.start_end(1);
    net.get(State::Offered);
    net.reach(1, State::Done);
    assert_eq!(net.paths_below("/in/box"), ["", "/good"]);
}
