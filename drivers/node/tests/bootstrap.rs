//! How nodes get a first link, and that they do without whoever gave it.

use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::process::Stdio;
use std::time::Duration;

use crate::common::{
    Dir, LOCAL, Node, assert_soon, fixed_address, rebind, run, status, tom, wait_for,
};
use serde_json::Value;
use tom::{Builder, Client, Identity, Peer};

fn node(seed: u8) -> Builder {
    Client::builder()
        .identity(Identity::from_seed([seed; 32]))
        // Only what is begun from here makes links.
        .open(false)
        .listen(SocketAddr::from(([127, 0, 0, 1], 0)))
}

fn at(client: &Client) -> Peer {
    format!("{}@{}", client.address(), client.local_addr())
        .parse()
        .unwrap()
}

/// Waits until the node has exactly so many links.
async fn linked(client: &Client, count: usize) {
    for _ in 0..6_000 {
        if client.report().await.unwrap().links.len() == count {
            return;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    panic!("not {count} links");
}

/// Waits until a node that runs as a process has a link with this peer.
fn meets(dir: &Dir, peer: &str) {
    let address = peer.split('@').next().unwrap();
    wait_for(&format!("a link with {address}"), || {
        let links = status(dir)["links"].clone();
        let mut links = links.as_array().unwrap().iter();
        links.any(|link| link["peer"] == address)
    });
}

#[tokio::test]
async fn a_seed_may_go_once_the_node_has_joined() {
    let seed = rebind(|| node(1).listen(fixed_address())).await;
    let friend = node(2).start().await.unwrap();
    let newcomer = node(3).seed(at(&seed)).start().await.unwrap();
    linked(&newcomer, 1).await;
    assert!(newcomer.dial(&at(&friend)).await.unwrap());
    linked(&newcomer, 2).await;
    let there = at(&seed);
    seed.shutdown().await;
    linked(&newcomer, 1).await;
    // It comes back and is not dialled: nobody needs it.
    let again = rebind(|| node(1).listen(there.place.parse().unwrap())).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    linked(&newcomer, 1).await;
    // With the last link gone it is needed again.
    friend.shutdown().await;
    linked(&again, 1).await;
}

#[tokio::test]
async fn a_dead_seed_does_not_hide_a_live_one() {
    let live = node(4).start().await.unwrap();
    let mut builder = node(5);
    let silent = [(); 6].map(|()| std::net::UdpSocket::bind("127.0.0.1:0").unwrap());
    for (n, dead) in (10..).zip(&silent) {
        let address = Identity::from_seed([n; 32]).address();
        let dead = format!("{address}@{}", dead.local_addr().unwrap());
        builder = builder.seed(dead.parse().unwrap());
    }
    let newcomer = builder.seed(at(&live)).start().await.unwrap();
    linked(&newcomer, 1).await;
}

/// Others are there, but not the one this node has written to.
#[tokio::test]
async fn a_friend_is_looked_for_while_others_remain_and_a_stranger_is_not() {
    let dir = Dir::new("boot-friend");
    let (friend, stranger) = (
        rebind(|| node(30).listen(fixed_address())).await,
        rebind(|| node(31).listen(fixed_address())).await,
    );
    let other = node(32).start().await.unwrap();
    let own = node(33).data(dir.path()).start().await.unwrap();
    for peer in [&friend, &stranger, &other] {
        assert!(own.dial(&at(peer)).await.unwrap());
    }
    let hello = tom::Outgoing::new(friend.address(), b"hello");
    own.submit(hello).await.unwrap();
    let (friend_was, stranger_was) = (at(&friend), at(&stranger));
    let peers = dir.path().join("peers");
    let noted = || {
        let text = std::fs::read_to_string(&peers).unwrap_or_default();
        text.starts_with(&friend_was.to_string()) && text.contains(&stranger_was.to_string())
    };
    while !noted() {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    friend.shutdown().await;
    stranger.shutdown().await;
    linked(&own, 1).await;
    let again = |seed, was: &Peer| node(seed).listen(was.place.parse().unwrap());
    let stranger = rebind(|| again(31, &stranger_was)).await;
    let friend = rebind(|| again(30, &friend_was)).await;
    linked(&friend, 1).await;
    assert!(stranger.report().await.unwrap().links.is_empty());
}

#[test]
fn the_file_of_seeds_and_the_memory_of_peers_give_a_first_link() {
    let (seed_dir, dir) = (Dir::new("boot-seed"), Dir::new("boot-file"));
    let seed = Node::start(&seed_dir, &LOCAL);
    std::fs::create_dir_all(dir.path()).unwrap();
    let seeds = dir.path().join("seeds");
    std::fs::write(&seeds, format!("# one is enough\n{}\n", seed.peer)).unwrap();
    let node = Node::start(&dir, &LOCAL);
    meets(&dir, &seed.peer);
    let peers = dir.path().join("peers");
    wait_for("it is written down", || peers.exists());
    let text = std::fs::read_to_string(&peers).unwrap();
    let listed = text.lines().filter(|line| !line.starts_with('#'));
    assert_eq!(Vec::from_iter(listed), [&seed.peer]);
    drop(node);
    std::fs::remove_file(&seeds).unwrap();
    let _node = Node::start(&dir, &LOCAL);
    meets(&dir, &seed.peer);
}

/// A seed and two that joined over it, who know nobody else.
fn group(name: &str) -> Vec<(Dir, Node)> {
    let mut group: Vec<(Dir, Node)> = Vec::new();
    for at in 0..3 {
        let dir = Dir::new(&format!("{name}-{at}"));
        let seed = group.first().map(|(_, seed)| seed.peer.clone());
        let join = seed.iter().flat_map(|seed| ["--seed", seed]);
        let node = Node::start(&dir, &LOCAL.into_iter().chain(join).collect::<Vec<_>>());
        group.push((dir, node));
    }
    for (dir, _) in &group {
        wait_for("a group is complete", || {
            status(dir)["network"]["neighbours"] == 2
        });
    }
    group
}

/// The engine's tests show that the groups then merge, which can take ten minutes.
#[test]
fn a_node_with_seeds_in_two_groups_meets_both() {
    let (one, other) = (group("boot-one"), group("boot-other"));
    let seeds = [&one[0].1.peer, &other[0].1.peer];
    let flags = [&LOCAL[..], &["--seed", seeds[0], "--seed", seeds[1]]].concat();
    let dir = Dir::new("boot-both");
    let _both = Node::start(&dir, &flags);
    for (_, seed) in [&one[0], &other[0]] {
        wait_for("it has the peer record of a seed", || {
            dir.run(&["--json", "peers"]).1.contains(seed.address())
        });
    }
}

#[test]
fn an_invite_brings_somebody_in() {
    let (host_dir, dir) = (Dir::new("boot-host"), Dir::new("boot-guest"));
    let host = Node::start(&host_dir, &LOCAL);
    let invite = ["--data", host_dir.text(), "invite", "--name", "Zoë"];
    let (code, out, err) = run(&invite);
    assert_eq!(code, 0, "{err}");
    assert_eq!(out.trim(), format!("tom://{}?name=Zo%C3%AB", host.peer));
    assert!(err.contains("in this network alone"), "{err}");
    let _guest = Node::start(&dir, &["--listen", "127.0.0.1:0", "--join", out.trim()]);
    meets(&dir, &host.peer);
}

#[test]
fn an_invite_names_who_made_it_and_says_when_nobody_answers() {
    let dir = Dir::new("boot-silent");
    let silent = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    let at = silent.local_addr().unwrap();
    let [ann, bob, sly] = [40, 41, 42].map(|n| Identity::from_seed([n; 32]).address());
    let names = ["--data", dir.text(), "name", "bob", &bob.to_string()];
    assert_eq!(run(&names).0, 0);
    let invites = [(ann, "Ann%20A."), (sly, "B0b")];
    let invites = invites.map(|(who, name)| format!("tom://{who}@{at}?name={name}"));
    let mut process = tom()
        .args(["--data", dir.text(), "node", "--with-parent"])
        .args(LOCAL)
        .args(["--join", &invites[0], "--join", &invites[1]])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let said = BufReader::new(process.stderr.take().unwrap()).lines();
    let said: Vec<String> = said.map_while(Result::ok).take(4).collect();
    process.kill().unwrap();
    process.wait().unwrap();
    assert!(said[0].contains("`Ann-A.`"), "{said:?}");
    assert!(said[1].contains("looks like your `bob`"), "{said:?}");
    assert!(
        said[2..]
            .concat()
            .contains("nobody answers the invite of Ann A."),
        "{said:?}"
    );
    assert!(said[3].contains(&at.to_string()), "{said:?}");
    let (_, names, _) = dir.run(&["names"]);
    assert_eq!(names, format!("Ann-A. {ann}\nbob {bob}\n"));
}

#[test]
fn an_invite_is_printed_as_a_link_to_a_page() {
    let dir = Dir::new("boot-page");
    let _node = Node::start(&dir, &LOCAL);
    let page = "https://example.org/chat/";
    let (_, invite, _) = dir.run(&["invite"]);
    let (_, link, _) = dir.run(&["invite", "--page", page]);
    assert_eq!(link, format!("{page}#{invite}"));
    let (_, out, _) = dir.run(&["--json", "invite", "--page", page]);
    let json: Value = serde_json::from_str(&out).unwrap();
    assert_eq!(json["invite"], invite.trim());
    assert_eq!(json["url"], link.trim());
    for wrong in [
        "example.org",
        "https://",
        "https://example.org/#top",
        "https://a b",
    ] {
        let (code, _, err) = dir.run(&["invite", "--page", wrong]);
        assert!(code == 2 && err.contains("--page"), "{wrong}: {err}");
    }
}

#[test]
fn an_invite_is_printed_as_a_code_and_as_json_and_says_where_it_is_told_to() {
    let dir = Dir::new("boot-invite");
    let node = Node::start(&dir, &LOCAL);
    let (_, out, _) = dir.run(&["invite", "--qr"]);
    assert!(out.lines().count() > 15 && out.contains('▀'), "{out}");
    let at = ["--at", "a.example:4433", "--at", "192.0.2.7:1"];
    let args = ["--data", dir.text(), "--json", "invite"];
    let (_, out, _) = run(&[&args[..], &at].concat());
    let json: Value = serde_json::from_str(&out).unwrap();
    let address = node.peer.split('@').next().unwrap();
    let invite = format!("tom://{address}@a.example:4433?at=192.0.2.7:1");
    assert_eq!(json["invite"], invite);
    let (code, _, err) = run(&[&args[..], &["--at", "nowhere"]].concat());
    assert_eq!(code, 2);
    assert!(err.contains("port is missing"), "{err}");
    let none = Dir::new("boot-none");
    let (code, _, err) = none.run(&["invite"]);
    assert_eq!(code, 1);
    assert!(err.contains("tom node"), "{err}");
}

#[test]
fn every_command_that_joins_keeps_the_name() {
    let host_dir = Dir::new("boot-named");
    let host = Node::start(&host_dir, &[&LOCAL[..], &["--name", "Ann"]].concat());
    let (_, invite, _) = host_dir.run(&["invite"]);
    let ways: [&[&str]; 5] = [
        &["send", "--wait", "60", "--join", &invite, "Ann", "hi"],
        &["send", "--wait", "60", &invite, "hi"],
        &["chat", &invite],
        &["trace", "--wait", "60", &invite],
        &["listen", "--join", &invite, "--count", "0"],
    ];
    for way in ways {
        let dir = Dir::new("boot-joins");
        let (code, _, err) = dir.run(&[way, &LOCAL].concat());
        assert_eq!(code, 0, "{way:?}: {err}");
        assert_eq!(dir.run(&["names"]).1, format!("Ann {}\n", host.address()));
    }
}

#[test]
fn a_running_node_says_that_an_invite_is_unanswered_and_goes_on_trying() {
    let (host_dir, dir) = (Dir::new("boot-late"), Dir::new("boot-early"));
    let silent = (0..9)
        .find_map(|_| std::net::UdpSocket::bind(fixed_address()).ok())
        .unwrap();
    let at = silent.local_addr().unwrap().to_string();
    let invite = format!("tom://{}@{at}", host_dir.run(&["id"]).1.trim());
    let node = Node::start(&dir, &LOCAL);
    let (code, _, err) = dir.run(&["send", &invite, "hi", "--no-wait"]);
    assert!(code == 0 && err.contains("nobody answers"), "{err}");
    // Even after a restart.
    drop((node, silent));
    let _node = Node::start(&dir, &LOCAL);
    let _host = Node::start(&host_dir, &["--listen", &at]);
    wait_for("it arrives", || status(&host_dir)["waiting"] == 1);
}

#[test]
fn a_neighbour_is_remembered_as_a_friend_soon_after_the_first_message() {
    let (dir, other) = (Dir::new("boot-writes"), Dir::new("boot-written"));
    let friend = Node::start(&other, &LOCAL);
    let _node = Node::start(&dir, &[&LOCAL[..], &["--seed", &friend.peer]].concat());
    let peers = || std::fs::read_to_string(dir.path().join("peers")).unwrap_or_default();
    wait_for("a neighbour", || peers().contains(&friend.peer));
    assert_eq!(
        dir.run(&["send", "--wait", "60", friend.address(), "hi"]).0,
        0
    );
    let begin = std::time::Instant::now();
    wait_for("a friend", || peers().contains("# above"));
    assert_soon("a friend", begin.elapsed());
}
