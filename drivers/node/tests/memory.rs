//! The memory of an idle node.
#![cfg(target_os = "linux")]

use crate::common::{Dir, Node, wait_for_link};

/// In kB. `.ci/steps/files` bounds all that is resident, in an optimised build: here most of that is unoptimised code.
const MOST_DATA: u64 = 14_000;

fn resident(pid: u32, field: &str) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let line = status.lines().find(|line| line.starts_with(field)).unwrap();
    line.split_whitespace().nth(1).unwrap().parse().unwrap()
}

#[test]
fn an_idle_node_has_under_14_mb_of_data() {
    let (hub_dir, dir) = (Dir::new("mem-hub"), Dir::new("mem"));
    let hub = Node::start(&hub_dir, &["--listen", "127.0.0.1:0"]);
    let node = Node::start(&dir, &["--peer", &hub.peer]);
    wait_for_link(&dir);
    std::thread::sleep(std::time::Duration::from_millis(1_500));
    let kb = resident(node.process.id(), "RssAnon:");
    assert!((1_000..MOST_DATA).contains(&kb), "{kb} kB");
}
