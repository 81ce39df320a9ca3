//! Machines of a test: network namespaces, each with a cable of its own to a router.
//!
//! Nothing outside of them changes, and they go when the test ends, however it does.

use std::path::Path;
use std::process::{Command, Output};

use super::wait_for;

/// What all names of these namespaces begin with; the process that made them follows.
const PREFIX: &str = "tom-test-";

/// Machines 0, 1, ... and the router between them.
pub(crate) struct Lab {
    name: &'static str,
    machines: u8,
}

impl Lab {
    /// `None`, and a word about the reason, where a process may not make networks. Each lab of a process has
    /// another name.
    pub(crate) fn new(name: &'static str, machines: u8) -> Option<Self> {
        sweep();
        let lab = Self { name, machines };
        match lab.build() {
            Ok(()) => Some(lab),
            Err(why) => {
                super::skip(&format!(
                    "needs root and iproute2 for networks of its own: {why}"
                ));
                None
            }
        }
    }

    fn build(&self) -> Result<(), String> {
        let router = self.name("router");
        ip(&["netns", "add", &router])?;
        let forward = "echo 1 > /proc/sys/net/ipv4/ip_forward";
        ip(&["netns", "exec", &router, "sh", "-c", forward])?;
        for at in 0..self.machines {
            let (machine, port) = (self.machine(at), format!("port{at}"));
            ip(&["netns", "add", &machine])?;
            ip(&["-n", &machine, "link", "set", "lo", "up"])?;
            let cable = ["-n", &router, "link", "add", &port, "type", "veth"];
            let end = ["peer", "name", "eth0", "netns", &machine];
            ip(&[&cable[..], &end].concat())?;
            ip(&["-n", &router, "link", "set", &port, "up"])?;
            // Wherever a machine moves, its cable leads to the same router.
            for net in [0, 1, 2] {
                let gateway = format!("{}/24", address(at, net, 1));
                ip(&["-n", &router, "addr", "add", &gateway, "dev", &port])?;
            }
            self.plug_in(at, 0)?;
        }
        Ok(())
    }

    fn name(&self, what: &str) -> String {
        format!("{PREFIX}{}-{}-{what}", std::process::id(), self.name)
    }

    /// The namespace of the router.
    pub(crate) fn router(&self) -> String {
        self.name("router")
    }

    /// The namespace of a machine.
    pub(crate) fn machine(&self, at: u8) -> String {
        self.name(&at.to_string())
    }

    /// Gives a machine its address in one of three networks.
    fn plug_in(&self, at: u8, net: u8) -> Result<(), String> {
        let machine = self.machine(at);
        let own = format!("{}/24", address(at, net, 2));
        ip(&["-n", &machine, "addr", "replace", &own, "dev", "eth0"])?;
        ip(&["-n", &machine, "link", "set", "eth0", "up"])?;
        let way = ["route", "replace", "default", "via", &address(at, net, 1)];
        ip(&[&["-n", &machine], &way[..]].concat())?;
        // A node that starts before would see its network come: one change more than the test makes.
        wait_for("the cable carries", || {
            let state = ip(&["-n", &machine, "link", "show", "eth0"]);
            state.is_ok_and(|it| it.contains("state UP"))
        });
        Ok(())
    }

    /// The machine is in another network from now on.
    pub(crate) fn moves(&self, at: u8, net: u8) {
        self.ip_of(at, &["addr", "flush", "dev", "eth0"]);
        self.plug_in(at, net).unwrap();
    }

    pub(crate) fn pull_the_plug(&self, at: u8) {
        self.ip_of(at, &["link", "set", "eth0", "down"]);
    }

    /// Puts it in again, in the same network.
    pub(crate) fn put_it_in_again(&self, at: u8, net: u8) {
        self.plug_in(at, net).unwrap();
    }

    /// Nothing reaches a machine in that network any more, but others hear it.
    pub(crate) fn deafen(&self, at: u8, net: u8) {
        self.route(&["add", "blackhole"], at, net);
    }

    /// What is sent to a machine reaches it again.
    pub(crate) fn undeafen(&self, at: u8, net: u8) {
        self.route(&["del", "blackhole"], at, net);
    }

    fn route(&self, what: &[&str], at: u8, net: u8) {
        let (router, to) = (self.name("router"), address(at, net, 2));
        ip(&[&["-n", &router, "route"], what, &[&to]].concat()).unwrap();
    }

    fn ip_of(&self, at: u8, what: &[&str]) {
        ip(&[&["-n", &self.machine(at)], what].concat()).unwrap();
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        for at in 0..self.machines {
            let _ = ip(&["netns", "del", &self.machine(at)]);
        }
        let _ = ip(&["netns", "del", &self.name("router")]);
    }
}

/// The address `host` (1 is the router) of one of a machine's networks.
pub(crate) fn address(machine: u8, net: u8, host: u8) -> String {
    format!("10.{}.{machine}.{host}", 77 + net)
}

/// What the command prints.
fn ip(args: &[&str]) -> Result<String, String> {
    let Output {
        status,
        stdout,
        stderr,
    } = Command::new("ip")
        .args(args)
        .output()
        .map_err(|error| format!("`ip` cannot be run: {error}"))?;
    if status.success() {
        return Ok(String::from_utf8_lossy(&stdout).into_owned());
    }
    let why = String::from_utf8_lossy(&stderr);
    Err(format!("`ip {}`: {}", args.join(" "), why.trim()))
}

/// Removes what tests left behind that were killed.
fn sweep() {
    let names = std::fs::read_dir("/run/netns").into_iter().flatten();
    for name in names.filter_map(|it| it.ok()?.file_name().into_string().ok()) {
        let pid = name
            .strip_prefix(PREFIX)
            .and_then(|it| it.split('-').next());
        if pid.is_some_and(|pid| !Path::new("/proc").join(pid).exists()) {
            let _ = ip(&["netns", "del", &name]);
        }
    }
}
