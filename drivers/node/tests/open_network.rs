//! Fifteen processes find each other through one seed, and do without it and without each other.

use std::time::{Duration, Instant};

use crate::common::{Dir, Ears, Node, has_joined, run, wait_for, wait_long_for};

/// Who talk. Nobody can dial them, so that relays carry what they say.
const TALKERS: usize = 4;
const RELAYS: usize = 10;

/// Plays so many rounds of this length, in each of which everybody says something and one relay is
/// killed, whether what was said before has been proven or not.
fn play(name: &str, rounds: usize, every: Duration) {
    let dirs: Vec<Dir> = (0..=TALKERS + RELAYS)
        .map(|at| Dir::new(&format!("{name}-{at}")))
        .collect();
    let (seed_dir, dirs) = dirs.split_first().unwrap();
    let seed = Node::start(seed_dir, &["--listen", "127.0.0.1:0"]);
    let join = ["--listen", "127.0.0.1:0", "--seed", &seed.peer];
    let hidden = [&join[..], &["--advertise", "none"]].concat();
    let start = |at: usize| Node::start(&dirs[at], if at < TALKERS { &hidden } else { &join });
    let mut nodes: Vec<Node> = (0..dirs.len()).map(start).collect();
    for (at, dir) in dirs.iter().enumerate() {
        wait_for("everybody has neighbours", || has_joined(dir));
        // Who is killed comes back by what it remembers, which takes up to a minute to be written.
        wait_long_for("relays remember others than the seed", || {
            let peers = std::fs::read_to_string(dir.path().join("peers"));
            at < TALKERS || peers.is_ok_and(|peers| peers.lines().count() >= 4)
        });
    }
    drop(seed);
    // Its neighbours see where each node is; who wants that told to nobody is not told of by itself.
    let near = run(&["--json", "--data", dirs[TALKERS].text(), "peers"]).1;
    for talker in &nodes[..TALKERS] {
        let told = near.lines().find(|peer| peer.contains(talker.address()));
        assert!(
            told.is_none_or(|peer| peer.contains(r#""at":[]"#)),
            "{told:?}"
        );
    }
    let people: Vec<String> = nodes.iter().map(|it| it.address().to_owned()).collect();
    let ears: Vec<Ears> = dirs[..TALKERS].iter().map(Ears::open).collect();
    let mut saying = Vec::new();
    for round in 0..rounds {
        let begun = Instant::now();
        for at in 0..TALKERS {
            let dir = dirs[at].text().to_owned();
            let to = people[(at + 1) % TALKERS].clone();
            let text = format!("{round} of {at}");
            saying.push(std::thread::spawn(move || {
                run(&["--data", &dir, "send", &to, &text, "--wait", "120"])
            }));
        }
        // One that may be carrying all this goes, and comes back as somebody who was there before.
        let victim = TALKERS + round % RELAYS;
        nodes[victim].process.kill().unwrap();
        nodes[victim].process.wait().unwrap();
        std::thread::sleep(every.saturating_sub(begun.elapsed()));
        nodes[victim] = Node::start(&dirs[victim], &["--listen", "127.0.0.1:0"]);
    }
    for said in saying {
        let (code, out, err) = said.join().unwrap();
        assert_eq!(code, 0, "{out}{err}");
    }
    for (at, ears) in ears.iter().enumerate() {
        // A proof may arrive before the reader has printed the message.
        wait_for("all is read", || ears.heard.lock().unwrap().len() >= rounds);
        let heard = ears.heard.lock().unwrap();
        let from = (at + TALKERS - 1) % TALKERS;
        let want = (0..rounds).map(|round| (format!("{round} of {from}"), 1));
        assert_eq!(*heard, want.collect(), "{at} hears each once");
    }
    let back = &dirs[TALKERS];
    wait_for("who was killed has found the others again", || {
        has_joined(back)
    });
}

#[test]
fn nothing_is_lost_or_comes_twice_while_nodes_are_killed() {
    play("open", 4, Duration::from_secs(3));
}

/// The same for a minute: `cargo test -p tom --test node open_network:: -- --ignored`.
#[test]
#[ignore = "takes over a minute"]
fn a_minute_in_which_a_node_is_killed_every_five_seconds() {
    play("minute", 12, Duration::from_secs(5));
}
