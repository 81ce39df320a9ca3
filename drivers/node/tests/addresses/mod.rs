//! Candidates, restrictions and port mappings, on machines of a lab.
#![cfg(target_os = "linux")]

mod dual_stack;
#[cfg(feature = "port-mapping")]
mod mapping;
mod restrictions;
mod termux;

use std::process::Command;

use serde_json::Value;

use crate::common::lab::Lab;
use crate::common::{Dir, Node, status, wait_for};

/// Runs a script in a namespace, and returns what it prints.
fn sh(namespace: &str, script: &str) -> String {
    let args = ["netns", "exec", namespace, "sh", "-ec", script];
    let output = Command::new("ip").args(args).output().unwrap();
    assert!(output.status.success(), "{script}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Gives a machine the address `{prefix}::2` and a default IPv6 route.
fn add_ipv6(lab: &Lab, at: u8, prefix: &str) {
    let forward = "echo 1 > /proc/sys/net/ipv6/conf/all/forwarding";
    sh(
        &lab.router(),
        &format!("{forward}; ip addr add {prefix}::1/64 dev port{at} nodad"),
    );
    sh(
        &lab.machine(at),
        &format!(
            "ip addr add {prefix}::2/64 dev eth0 nodad; ip route replace default via {prefix}::1"
        ),
    );
    for namespace in [lab.router(), lab.machine(at)] {
        wait_for("IPv6 is ready", || {
            sh(&namespace, "ip -6 addr show tentative").is_empty()
        });
    }
}

/// A node with its files.
struct Host {
    node: Node,
    dir: Dir,
}

impl Host {
    fn start(machine: &str, args: &[&str]) -> Self {
        let dir = Dir::new("addresses");
        let node = Node::start_on(Some(machine), &dir, args);
        Self { node, dir }
    }

    fn port(&self) -> &str {
        self.node.listen.rsplit(':').next().unwrap()
    }

    /// The node as a peer at these hosts.
    fn at(&self, hosts: &[&str]) -> String {
        let places: Vec<_> = hosts
            .iter()
            .map(|host| format!("{host}:{}", self.port()))
            .collect();
        format!("{}@{}", self.node.address(), places.join(","))
    }

    fn get(&self, path: &str) -> Value {
        status(&self.dir).pointer(path).cloned().unwrap_or_default()
    }

    fn shows(&self, path: &str, text: &str) -> bool {
        self.get(path).to_string().contains(text)
    }

    fn wait_for(&self, path: &str, text: &str) {
        wait_for(&format!("{path} shows {text}"), || self.shows(path, text));
    }

    fn assert_says(&self, text: &str) {
        let (_, out, _) = self.dir.run(&["status"]);
        assert!(out.contains(text), "{out}");
    }

    /// Whether a message is proven within so many seconds.
    fn reaches(&self, other: &Self, wait: &str) -> bool {
        self.dir
            .run(&["send", other.node.address(), "hi", "--wait", wait])
            .0
            == 0
    }
}
