//! The memory of an idle node.
#![cfg(target_os = "linux")]

use crate::common::{Dir, Node};

/// The bounds in kB. How much of the program's file is resident depends on the build and on the page cache, so only the
/// bound on heap and stacks is tight.
const BOUNDS: [(&str, u64); 2] = [("RssAnon:", 14_000), ("VmRSS:", 40_000)];

fn resident(pid: u32, field: &str) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let line = status.lines().find(|line| line.starts_with(field)).unwrap();
    line.split_whitespace().nth(1).unwrap().parse().unwrap()
}

#[test]
fn an_idle_node_stays_under_40_mb_of_which_14_are_data() {
    let (hub_dir, dir) = (Dir::new("mem-hub"), Dir::new("mem"));
    let hub = Node::start(&hub_dir, &["--listen", "127.0.0.1:0"]);
    let node = Node::start(&dir, &["--peer", &hub.peer]);
    std::thread::sleep(std::time::Duration::from_millis(1_500));
    for (field, bound) in BOUNDS {
        let kb = resident(node.process.id(), field);
        println!("idle `tom node` with one link: {field} {kb} kB (bound {bound} kB)");
        assert!((1_000..bound).contains(&kb), "{field} {kb} kB");
    }
}
