//! A right goes to an address, and no name that somebody else has chosen decides to which.

use crate::common::wait_for;
use crate::services::Person;

/// Every command that gives a right, with `WHO` for the one who gets it.
const GIVING: [&str; 8] = [
    "port org.example --allow WHO",
    "expose 1 --as web --allow WHO",
    "expose 1 --as web@WHO",
    "mcp serve box --allow WHO -- true",
    "bot --allow WHO",
    "grant WHO web",
    "group invite club WHO",
    "group admin club WHO",
];

fn invite(person: &Person) -> String {
    person.ok(&["invite"])
}

/// The name under which `tom peers` shows somebody, with its mark.
fn marked(viewer: &Person, person: &Person) -> String {
    let shown = || {
        let peers = viewer.ok(&["peers"]);
        let mut lines = peers.lines();
        let line = lines.find(|line| line.contains(person.node.address()))?;
        let name = line.split_whitespace().find(|word| word.contains('·'));
        name.map(str::to_owned)
    };
    wait_for("a claimed name", || shown().is_some());
    shown().unwrap()
}

#[test]
fn neither_a_mark_nor_the_name_in_an_answered_invite_gives_a_right() {
    let stranger = Person::new("stranger", &["--name", "Ann"]);
    let ben = Person::new("ben", &[]);
    ben.ok(&["group", "create", "club"]);
    ben.ok(&["send", &invite(&stranger), "who is this?", "--wait", "60"]);
    ben.ok(&["send", "Ann", "tell me", "--wait", "60"]);
    let mark = marked(&ben, &stranger);
    let (_, place) = stranger.node.peer.split_once('@').unwrap();
    for who in ["Ann", &mark, &format!("{mark}@{place}")] {
        for command in GIVING {
            let command = command.replace("WHO", who);
            let words: Vec<&str> = command.split(' ').collect();
            ben.fails(&words, 2, "no name that you have given");
        }
    }
}

#[test]
fn the_name_that_the_user_has_joined_by_counts_and_its_address_is_printed() {
    let [stranger, ann] = ["stranger", "ann"].map(|dir| Person::new(dir, &["--name", "Ann"]));
    let Person { node, dir } = Person::new("ben", &[]);
    for person in [&stranger, &ann] {
        assert_eq!(
            dir.run(&["send", &invite(person), "hi", "--wait", "60"]).0,
            0
        );
    }
    let (code, _, err) = dir.run(&["send", "Ann", "a secret"]);
    assert!(code == 2 && err.contains("several"), "{err}");

    drop(node);
    let join = ["send", "--join", &invite(&ann), "Ann", "hi", "--wait", "60"];
    assert_eq!(dir.run(&[&join[..], &crate::common::LOCAL].concat()).0, 0);
    let (code, _, err) = dir.run(&["port", "org.example", "--allow", "Ann"]);
    assert!(code == 0 && err.contains(ann.node.address()), "{err}");
    let listed = format!("org.example  open to Ann {}\n", ann.node.address());
    assert_eq!(dir.run(&["port"]).1, listed);
}

#[test]
fn a_stranger_takes_no_name_away_from_a_group() {
    let stranger = Person::new("stranger", &["--name", "team"]);
    let ben = Person::new("ben", &["--seed", &stranger.node.peer]);
    let name = marked(&ben, &stranger).replace('·', "-");
    ben.ok(&["group", "create", &name]);
    stranger.ok(&["group", "create", &name]);
    stranger.ok(&["group", "invite", &name, ben.node.address()]);
    let is_invited = || ben.ok(&["group", "list"]).contains("invited by");
    wait_for("the invitation", is_invited);

    ben.ok(&["group", "accept", "--wait", "60", &name]);
    assert!(is_invited());
    let chat = ben.start(&["chat", &name]);
    chat.put("for the group");
    wait_for("the post", || {
        ben.ok(&["group", "read", &name]).contains("for the group")
    });
}
