//! `--ipv6-only`, `--strict` and `--no-relay`.

use super::*;

#[test]
fn contradictions_are_refused() {
    for (args, why) in [
        (
            "--ipv6-only --tcp 127.0.0.1:0",
            "cannot listen on the IPv4 address",
        ),
        (
            "--ipv6-only --listen 127.0.0.1:0",
            "cannot listen on the IPv4 address",
        ),
        (
            "--ipv6-only --advertise 127.0.0.1:7",
            "cannot advertise the IPv4 address",
        ),
        (
            "--strict --advertise [2002::1]:7",
            "cannot advertise the 6to4 or Teredo",
        ),
    ] {
        let args: Vec<_> = ["node", "--with-parent"]
            .into_iter()
            .chain(args.split(' '))
            .collect();
        let (code, _, err) = Dir::new("contradiction").run(&args);
        assert!(code != 0 && err.contains(why), "{err}");
    }
}

/// `forbidden` and `allowed` are addresses of both machines, with `#` for the machine's number.
fn only_the_allowed_address_is_used(lab: &Lab, flag: &str, forbidden: &str, allowed: &str) {
    let start = |at, args: &[&str]| Host::start(&lab.machine(at), args);
    let peer = |host: &Host, ip: &str, at| host.at(&[&ip.replace('#', at)]);
    let callee = start(1, &["--closed"]);
    let node = start(0, &[flag, "--peer", &peer(&callee, forbidden, "1")]);
    let caller = start(1, &["--peer", &peer(&node, forbidden, "0")]);
    // Without the flag, that path works.
    let control = start(0, &["--peer", &peer(&callee, forbidden, "1")]);
    assert!(control.reaches(&callee, "60"));
    assert!(!caller.reaches(&node, "2"));
    assert_eq!(node.get("/links/0"), Value::Null);
    assert!(!node.shows("/candidates", &forbidden.replace('#', "0")));
    assert_eq!(node.get("/reachability/mapping/state"), "off");
    assert!(start(1, &["--peer", &peer(&node, allowed, "0")]).reaches(&node, "60"));
}

#[test]
fn an_ipv6_only_node_neither_dials_nor_accepts_ipv4() {
    let Some(lab) = Lab::new("only6", 2) else {
        return;
    };
    add_ipv6(&lab, 0, "3fff:a0");
    add_ipv6(&lab, 1, "3fff:a1");
    only_the_allowed_address_is_used(&lab, "--ipv6-only", "10.77.#.2", "[3fff:a#::2]");
}

#[test]
fn a_strict_node_neither_dials_nor_accepts_6to4() {
    let Some(lab) = Lab::new("strict", 2) else {
        return;
    };
    add_ipv6(&lab, 0, "2002:a0");
    add_ipv6(&lab, 1, "2002:a1");
    only_the_allowed_address_is_used(&lab, "--strict", "[2002:a#::2]", "10.77.#.2");
}

#[test]
fn without_relaying_a_message_needs_a_direct_link() {
    let Some(lab) = Lab::new("direct", 3) else {
        return;
    };
    sh(
        &lab.router(),
        "ip rule add from 10.77.1.2 to 10.77.2.2 blackhole",
    );
    let relay = Host::start(&lab.machine(0), &["--closed"]);
    let peer = relay.at(&["10.77.0.2"]);
    let start = |at, flags: &[&str]| {
        let host = Host::start(&lab.machine(at), &[&["--peer", &peer], flags].concat());
        relay.wait_for("/links", host.node.address());
        host
    };
    let recipient = start(2, &[]);
    // A running node must not ignore the flag.
    let (_, _, err) = relay
        .dir
        .run(&["send", "--no-relay", recipient.node.address(), "hi"]);
    assert!(err.contains("leave out"), "{err}");
    assert!(start(1, &[]).reaches(&recipient, "60"));
    assert!(!start(1, &["--no-relay"]).reaches(&recipient, "3"));
    let unblocked = start(0, &["--no-relay"]);
    assert!(unblocked.reaches(&recipient, "60"));
    unblocked.wait_for("/links", recipient.node.address());
}
