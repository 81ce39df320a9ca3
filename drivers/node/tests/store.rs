//! Messages that outlive the process: what the commands say of them, and a disk that is full.
#![cfg(unix)]

use std::fs;
use std::io::Write;
use std::process::Command;
use std::time::Duration;

use crate::common::{Dir, Node, SOMEBODY, run, status, tom, wait_for};
use serde_json::Value;
use tom::api::Event;
use tom::{Client, Identity, Outgoing, StoreHealth};

fn outbox(dir: &Dir) -> Vec<Value> {
    let (code, out, err) = dir.run(&["--json", "outbox"]);
    assert_eq!(code, 0, "{err}");
    out.lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect()
}

#[test]
fn a_message_waits_for_somebody_who_is_away_whether_a_node_runs_or_not() {
    let (dir, there) = (Dir::new("away"), Dir::new("away-there"));
    let (_, to, _) = there.run(&["id"]);
    let to = to.trim();
    let send = |text: &str, more: &[&str]| {
        let all = [&["--data", dir.text(), "send", to, text], more].concat();
        run(&all)
    };
    assert_eq!(outbox(&dir), Vec::<Value>::new());
    // Without a node: the command ends, the message stays.
    let (code, out, err) = send("one", &["--no-wait"]);
    assert_eq!(code, 0, "{err}");
    assert!(
        out.contains("accepted") && out.contains("tom node"),
        "{out}"
    );
    let (code, out, _) = send("two", &["--wait", "1"]);
    assert_eq!(code, 3);
    assert!(out.contains("it is kept"), "{out}");
    let waiting = outbox(&dir);
    assert_eq!(waiting.len(), 2);
    assert!(
        waiting
            .iter()
            .all(|it| it["to"] == to && it["state"] == "pending")
    );
    // With one, which is killed: nothing changes.
    let node = Node::start(&dir, &["--listen", "127.0.0.1:0"]);
    let (code, out, err) = send("three", &["--no-wait"]);
    assert_eq!(code, 0, "{err}");
    assert!(out.contains("goes on trying"), "{out}");
    let ids = |all: &[Value]| {
        all.iter()
            .map(|it| it["id"].to_string())
            .collect::<Vec<_>>()
    };
    let all = outbox(&dir);
    assert_eq!(ids(&all)[..2], ids(&waiting));
    assert_eq!(all.len(), 3);
    drop(node);
    assert_eq!(ids(&outbox(&dir)), ids(&all));
    let (_, out, err) = dir.run(&["outbox"]);
    assert_eq!(out.matches("no neighbour has it yet").count(), 3, "{out}");
    assert!(err.contains("3 wait; no node runs here"), "{err}");
    // They are there again: all three arrive, and nothing waits any more.
    let node = Node::start(&dir, &["--listen", "127.0.0.1:0"]);
    let _there = Node::start(&there, &["--peer", &node.peer, "--listen", "127.0.0.1:0"]);
    let (code, out, err) = there.run(&["--json", "listen", "--count", "3"]);
    assert_eq!(code, 0, "{err}");
    for text in ["one", "two", "three"] {
        assert_eq!(out.matches(&format!("{text:?}")).count(), 1, "{out}");
    }
    wait_for("proofs", || outbox(&dir).is_empty());
}

/// What a node has acknowledged and nobody has read is there after a kill.
#[test]
fn nothing_is_kept_when_nothing_is_to_be() {
    let dir = Dir::new("no-store");
    let send = ["--data", dir.text(), "send", SOMEBODY, "hi", "--no-store"];
    let (code, _, err) = run(&[&send[..], &["--no-wait"]].concat());
    assert_eq!(code, 2);
    assert!(err.contains("nobody would send it"), "{err}");
    let (code, out, _) = run(&[&send[..], &["--wait", "1"]].concat());
    assert_eq!(code, 3);
    assert!(out.contains("no longer tries"), "{out}");
    assert!(!dir.path().join("store").exists());
}

#[test]
fn a_node_does_not_start_on_a_store_it_cannot_trust() {
    let dir = Dir::new("bad-store");
    let (_, _, _) = dir.run(&["id"]);
    let store = dir.path().join("store");
    fs::write(&store, "my shopping list").unwrap();
    let (code, _, err) = dir.run(&["node"]);
    assert_eq!(code, 1);
    assert!(err.contains(store.to_str().unwrap()), "{err}");
    assert_eq!(fs::read_to_string(&store).unwrap(), "my shopping list");
}

#[test]
fn a_copied_folder_opens_and_is_told_of() {
    let (dir, copy) = (Dir::new("copied"), Dir::new("copied-copy"));
    let send = |dir: &Dir| dir.run(&["send", SOMEBODY, "hi", "--no-wait"]);
    assert_eq!(send(&dir).0, 0);
    let mut cp = Command::new("cp");
    let copied = cp.args(["-a", dir.text(), copy.text()]).status();
    assert!(copied.unwrap().success());
    let (code, _, err) = send(&dir);
    assert!(code == 0 && !err.contains("copied"), "{err}");
    let (code, _, err) = send(&copy);
    assert!(code == 0 && err.contains("the other copy"), "{err}");
    let (code, _, err) = send(&copy);
    assert!(code == 0 && !err.contains("copied"), "{err}");
    assert_eq!(outbox(&copy).len(), 3);
}

#[test]
fn a_relative_data_home_is_ignored() {
    let home = Dir::new("home");
    fs::create_dir_all(home.path()).unwrap();
    let mut id = tom();
    id.env("HOME", home.path()).env("XDG_DATA_HOME", "relative");
    let out = id.arg("id").current_dir(home.path()).output().unwrap();
    assert!(out.status.success(), "{out:?}");
    let known = cfg!(target_os = "macos") || home.path().join(".local/share/tom/identity").exists();
    assert!(known && !home.path().join("relative").exists());
}

/// A disk of 32 MB; `None`, and a word about the reason, where a process may not mount one.
pub(crate) struct Disk(pub(crate) Dir);

impl Disk {
    pub(crate) fn new(name: &str) -> Option<Self> {
        let dir = Dir::new(name);
        fs::create_dir_all(dir.path()).unwrap();
        let mount = [
            "-t",
            "tmpfs",
            "-o",
            "size=32m,mode=700",
            "tmpfs",
            dir.text(),
        ];
        let mounted = Command::new("mount").args(mount).output();
        if mounted.is_ok_and(|it| it.status.success()) {
            return Some(Self(dir));
        }
        crate::common::skip("needs root for a small disk");
        None
    }

    pub(crate) fn fill(&self) {
        let mut file = fs::File::create(self.0.path().join("full")).unwrap();
        for len in [64 << 10, 512, 1] {
            while file.write_all(&vec![1; len]).is_ok() {}
        }
    }

    pub(crate) fn make_room(&self) {
        fs::remove_file(self.0.path().join("full")).unwrap();
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("-l").arg(self.0.path()).output();
    }
}

#[tokio::test]
async fn a_full_disk_holds_messages_up_and_loses_none() {
    let Some(disk) = Disk::new("full-disk") else {
        return;
    };
    let store = disk.0.path().join("store");
    let start = || {
        let builder = Client::builder().identity(Identity::from_seed([1; 32]));
        let builder = builder.listen("127.0.0.1:0".parse().unwrap()).open(false);
        builder.store(&store).start()
    };
    let client = start().await.unwrap();
    let to = SOMEBODY.parse().unwrap();
    client.submit(Outgoing::new(to, "before")).await.unwrap();
    let mut events = client.api_events();
    let mut next_of_store = async || loop {
        let event = events.next().await.unwrap();
        if matches!(event, Event::StoreFails | Event::StoreWorks) {
            return event;
        }
    };
    disk.fill();
    let submit = |n: u8| {
        let client = client.clone();
        tokio::spawn(async move { client.submit(Outgoing::new(to, vec![n; 50_000])).await })
    };
    let sent: Vec<_> = (0..30).map(submit).collect();
    assert_eq!(next_of_store().await, Event::StoreFails);
    assert_eq!(client.report().await.unwrap().store, StoreHealth::Fails);
    // Tried again every few seconds, told once.
    let more = tokio::time::timeout(Duration::from_secs(11), next_of_store()).await;
    assert!(more.is_err(), "{more:?}");
    assert!(!sent.iter().all(tokio::task::JoinHandle::is_finished));
    disk.make_room();
    assert_eq!(next_of_store().await, Event::StoreWorks);
    for sent in sent {
        sent.await.unwrap().unwrap();
    }
    client.shutdown().await;
    assert_eq!(start().await.unwrap().outbox().await.unwrap().len(), 31);
}

#[tokio::test]
async fn a_store_on_a_small_disk_makes_room_for_more_than_the_disk_holds() {
    let Some(disk) = Disk::new("small-disk") else {
        return;
    };
    let builder = Client::builder()
        .store(disk.0.path().join("store"))
        .open(false);
    let client = builder
        .identity(Identity::from_seed([1; 32]))
        .listen("127.0.0.1:0".parse().unwrap())
        .start()
        .await
        .unwrap();
    fs::write(disk.0.path().join("other"), vec![1; 31 << 20]).unwrap();
    for _ in 0..100 {
        let sent = client.submit(Outgoing::new(SOMEBODY.parse().unwrap(), vec![1; 50_000]));
        let sent = tokio::time::timeout(Duration::from_secs(60), sent).await;
        client.recall(sent.unwrap().unwrap().id()).await.unwrap();
    }
    client.shutdown().await;
}

const LOCAL: [&str; 3] = ["--listen", "127.0.0.1:0", "--no-lan"];

/// A text of 1,000 bytes.
fn numbered(number: usize) -> String {
    format!("{number:01000}")
}

/// Has so many messages proven by this node, and returns their sender.
async fn send_unread(dir: &Dir, node: &Node, count: usize) -> Client {
    let builder = Client::builder().identity(Identity::from_seed([1; 32]));
    let builder = builder.listen("127.0.0.1:0".parse().unwrap()).open(false);
    let sender = builder.peer(node.peer.parse().unwrap());
    let sender = sender.start().await.unwrap();
    // A stranger would be slowed.
    let (code, _, err) = dir.run(&["name", "ann", &sender.address().to_string()]);
    assert_eq!(code, 0, "{err}");
    let mut all = Vec::new();
    for number in 0..count {
        let message = Outgoing::new(node.address().parse().unwrap(), numbered(number));
        all.push(sender.submit(message).await.unwrap());
    }
    for mut sending in all {
        assert!(sending.wait(Duration::from_secs(120)).await.is_delivered());
    }
    sender
}

fn read_numbers(dir: &Dir, count: usize) -> Vec<usize> {
    let (code, out, err) = dir.run(&["--json", "listen", "--count", &count.to_string()]);
    assert_eq!(code, 0, "{err}");
    let number = |line: &str| {
        let message: Value = serde_json::from_str(line).unwrap();
        message["text"].as_str().unwrap().parse().unwrap()
    };
    out.lines().map(number).collect()
}

// Covers: DRV-51
#[tokio::test(flavor = "multi_thread")]
async fn proven_mail_is_read_once_on_a_wholly_full_disk_also_across_a_kill() {
    let Some(disk) = Disk::new("read-full") else {
        return;
    };
    let node = Node::start(&disk.0, &LOCAL);
    let sender = send_unread(&disk.0, &node, 600).await;
    disk.fill();
    for _ in 0..10 {
        let refused = Outgoing::new(node.address().parse().unwrap(), vec![b'x'; 60_000]);
        sender.submit(refused).await.unwrap();
    }
    wait_for("a store that fails", || status(&disk.0)["store"] == "fails");
    let (_, out, _) = disk.0.run(&["status"]);
    assert!(out.contains("its disk is too full"), "{out}");
    sender.shutdown().await;
    let mut numbers = read_numbers(&disk.0, 300);
    drop(node);
    let _node = Node::start(&disk.0, &LOCAL);
    numbers.extend(read_numbers(&disk.0, 300));
    numbers.sort_unstable();
    assert_eq!(numbers, Vec::from_iter(0..600));
}

// Covers: DRV-51
#[test]
fn the_status_reports_a_store_that_was_deleted() {
    let dir = Dir::new("deleted");
    assert_eq!(dir.run(&["send", SOMEBODY, "hi", "--no-wait"]).0, 0);
    fs::remove_file(dir.path().join("store")).unwrap();
    let (_, _, err) = dir.run(&["outbox"]);
    assert!(err.contains("was deleted"), "{err}");
    let _node = Node::start(&dir, &LOCAL);
    let (_, out, _) = dir.run(&["status"]);
    assert!(out.contains("was deleted"), "{out}");
}

#[test]
fn a_node_that_waits_for_its_store_keeps_its_port() {
    let dir = Dir::new("port");
    let port = || fs::read_to_string(dir.path().join("port"));
    std::thread::scope(|scope| {
        scope.spawn(|| dir.run(&["send", SOMEBODY, "hi", "--wait", "1"]));
        wait_for("`send` is a node", || port().is_ok());
        let before = port().unwrap();
        let _node = Node::start(&dir, &["--closed"]);
        assert_eq!(port().unwrap(), before);
    });
}
