//! Port mappings against miniupnpd. Machine 0 is at home behind the router, and machine 1 is the internet.

use std::process::{Child, Stdio};

use super::*;
use crate::common::skip;

const RULES: &str = "table inet filter {
    chain miniupnpd {}
    chain prerouting_miniupnpd {}
    chain postrouting_miniupnpd {}
    chain input { type filter hook input priority 0; }
    chain prerouting { type nat hook prerouting priority -100; jump prerouting_miniupnpd; }
    chain postrouting { type nat hook postrouting priority 100; oifname port1 masquerade; }
}";
/// miniupnpd refuses to work in the documentation ranges. The lab has no route to the real network.
const OUTSIDE: &str = "11.0.0.1";
const SERVER: &str = "11.0.0.2";

struct Home {
    daemon: Option<Child>,
    server: Host,
    files: Dir,
    lab: Lab,
}

impl Home {
    fn new(name: &'static str, settings: &str) -> Option<Self> {
        let has = |program| Command::new(program).arg("--version").output().is_ok();
        if !has("miniupnpd") || !has("nft") {
            skip("needs nftables and miniupnpd-nftables");
            return None;
        }
        let (lab, files) = (Lab::new(name, 2)?, Dir::new(name));
        let only = |ip, dev| format!("ip addr flush dev {dev}; ip addr add {ip}/24 dev {dev}");
        sh(&lab.machine(1), &only(SERVER, "eth0"));
        sh(&lab.router(), &only(OUTSIDE, "port1"));
        sh(&lab.router(), &format!("nft '{RULES}'"));
        let config = format!(
            "ext_ifname=port1\nlistening_ip=port0\nhttp_port=5000\nsecure_mode=yes\n{settings}\n"
        );
        std::fs::create_dir(files.path()).unwrap();
        std::fs::write(files.path().join("config"), config).unwrap();
        let server = Host::start(&lab.machine(1), &["--closed"]);
        let mut home = Self {
            daemon: None,
            server,
            files,
            lab,
        };
        home.restart_router();
        Some(home)
    }

    fn on_router(&self, script: &str) -> String {
        sh(&self.lab.router(), script)
    }

    fn stop_router(&mut self) {
        if let Some(mut daemon) = self.daemon.take() {
            let _ = daemon.kill();
            let _ = daemon.wait();
        }
    }

    /// The router forgets all mappings.
    fn switch_router_off(&mut self) {
        self.stop_router();
        self.on_router("nft flush chain inet filter prerouting_miniupnpd");
    }

    fn restart_router(&mut self) {
        self.switch_router_off();
        let _ = std::fs::remove_file(self.files.path().join("pid"));
        let daemon = Command::new("ip")
            .args(["netns", "exec", &self.lab.router()])
            .args(["miniupnpd", "-d", "-f", "config", "-P", "pid"])
            .current_dir(self.files.path())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
        self.daemon = Some(daemon.unwrap());
        wait_for("the router listens", || {
            !self.on_router("ss -Hlun").is_empty()
        });
    }

    /// Drops datagrams of one version: 2 is PCP, 0 is NAT-PMP. miniupnpd has one switch for both.
    fn ignore_version(&self, version: u8) {
        self.on_router(&format!(
            "nft add rule inet filter input udp dport 5351 @th,64,8 {version} drop"
        ));
    }

    fn start(&self, flags: &[&str]) -> Host {
        let peer = self.server.at(&[SERVER]);
        Host::start(&self.lab.machine(0), &[&["--peer", &peer], flags].concat())
    }

    fn forwards_to(&self, host: &Host) -> bool {
        let rules = self.on_router("nft list chain inet filter prerouting_miniupnpd");
        rules.contains(&format!("10.77.0.2:{}", host.port()))
    }

    /// A stranger reaches the node at the address that it advertises.
    fn assert_mapped(&self, host: &Host, outside: &str, protocol: &str) {
        host.wait_for("/candidates/0", outside);
        host.wait_for("/reachability/mapping/protocol", protocol);
        let stranger = Host::start(&self.lab.machine(1), &["--peer", &host.at(&[outside])]);
        assert!(stranger.reaches(host, "60"));
    }

    /// A mapping is made, follows the router through a restart with a new address, and is removed at shutdown.
    fn life_cycle(&mut self, protocol: &str) {
        let mut host = self.start(&[]);
        self.assert_mapped(&host, OUTSIDE, protocol);
        // The mapping must go before the address. Otherwise a packet of the server can begin a flow to the old address
        // in between, and Linux then gives that address to all that the node sends there.
        self.switch_router_off();
        self.on_router("ip addr flush dev port1; ip addr add 11.0.0.3/24 dev port1");
        self.restart_router();
        // The node can see its new address before it has a new mapping. A stranger who dialled in between would stay
        // locked out: Linux chooses a flow's translation at its first packet.
        wait_for("the router lists the mapping", || self.forwards_to(&host));
        self.assert_mapped(&host, "11.0.0.3", protocol);
        drop(host.node.process.stdin.take());
        assert!(host.node.process.wait().unwrap().success());
        wait_for("the mapping is removed", || !self.forwards_to(&host));
    }
}

impl Drop for Home {
    fn drop(&mut self) {
        self.stop_router();
    }
}

const NO_UPNP: &str = "enable_natpmp=yes\nenable_upnp=no";

#[test]
fn pcp_maps_a_port_again_after_a_restart_and_removes_it() {
    if let Some(mut home) = Home::new("pcp", NO_UPNP) {
        home.ignore_version(0);
        home.life_cycle("PCP");
    }
}

#[test]
fn nat_pmp_maps_a_port_again_after_a_restart_and_removes_it() {
    if let Some(mut home) = Home::new("pmp", NO_UPNP) {
        home.ignore_version(2);
        home.life_cycle("NAT-PMP");
    }
}

#[test]
fn upnp_maps_a_port_again_after_a_restart_and_removes_it() {
    if let Some(mut home) = Home::new("upnp", "enable_natpmp=no\nenable_upnp=yes") {
        home.life_cycle("UPnP");
    }
}

#[test]
fn a_mapping_follows_a_restart_of_the_router_and_a_new_address_of_the_machine() {
    let Some(mut home) = Home::new("again", NO_UPNP) else {
        return;
    };
    let host = home.start(&[]);
    host.wait_for("/candidates", OUTSIDE);
    home.restart_router();
    wait_for("the mapping is back", || home.forwards_to(&host));
    let moves = "ip addr flush dev eth0; ip addr add 10.77.0.9/24 dev eth0; ip route add default via 10.77.0.1";
    sh(&home.lab.machine(0), moves);
    wait_for("the new address is mapped", || {
        home.on_router("nft list ruleset").contains("10.77.0.9:")
    });
}

#[test]
fn a_short_lease_is_renewed() {
    let Some(home) = Home::new(
        "renew",
        &format!("{NO_UPNP}\nmin_lifetime=2\nmax_lifetime=4"),
    ) else {
        return;
    };
    home.on_router("nft add rule inet filter input udp dport 5351 counter");
    let host = home.start(&[]);
    wait_for("the mapping outlives its first lease", || {
        let rules = home.on_router("nft list chain inet filter input");
        let count = rules
            .split(' ')
            .skip_while(|word| *word != "packets")
            .nth(1);
        count.unwrap().parse::<u32>().unwrap() >= 5 && home.forwards_to(&host)
    });
}

#[test]
fn only_a_node_that_may_and_needs_to_asks_the_router() {
    let Some(home) = Home::new("unasked", NO_UPNP) else {
        return;
    };
    let alone = Host::start(&home.lab.machine(0), &["--closed"]);
    let restricted =
        ["--no-port-mapping", "--strict", "--advertise=none"].map(|flag| home.start(&[flag]));
    restricted
        .iter()
        .for_each(|host| host.wait_for("/links", SERVER));
    let default = home.start(&[]);
    default.wait_for("/candidates", OUTSIDE);
    default.wait_for("/reachability/nat/kind", "stable");
    assert_eq!(alone.get("/reachability/mapping/state"), "idle");
    for host in &restricted {
        host.assert_says("mapping    off");
        assert!(!home.forwards_to(host));
    }
}

#[test]
fn a_first_node_asks_its_router_for_its_invite_and_has_the_port_after_a_restart() {
    let Some(home) = Home::new("first", NO_UPNP) else {
        return;
    };
    let mut ann = Host::start(&home.lab.machine(0), &["--name", "Ann", "--no-lan"]);
    let (_, invite, _) = ann.dir.run(&["invite"]);
    assert!(invite.contains(OUTSIDE), "{invite}");
    assert_eq!(ann.dir.run(&["stop"]).0, 0);
    ann.node = Node::start_on(Some(&home.lab.machine(0)), &ann.dir, &[]);
    let ben = Host::start(&home.lab.machine(1), &["--join", invite.trim(), "--no-lan"]);
    assert_eq!(ben.dir.run(&["send", "Ann", "hello", "--wait", "60"]).0, 0);
}
