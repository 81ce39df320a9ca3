//! Several providers of one name, some of which are down.

use socket2::{Domain, Socket, Type};

use super::tunnel::echo_server;
use super::{Logged, Person, pair, terminate};
use crate::common::wait_for;

pub(super) fn wait_for_providers(caller: &Person, service: &str, count: usize) {
    wait_for("the directory", || {
        caller.dir.run(&["find", service]).1.lines().count() == count
    });
}

#[test]
fn a_provider_whose_server_is_down_is_passed_over() {
    let (ann, ben) = pair();
    // The port is this test's own, and nothing listens on it.
    let closed = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    let any_port: std::net::SocketAddr = "127.0.0.1:0".parse().unwrap();
    closed.bind(&any_port.into()).unwrap();
    let closed_port = closed
        .local_addr()
        .unwrap()
        .as_socket()
        .unwrap()
        .to_string();
    let listed = ["--list", "--anybody"];
    for (service, down, server) in [
        ("port", vec!["expose", &closed_port, "--as", "port"], vec![]),
        (
            "program",
            vec!["expose", "--as", "program"],
            vec!["--", "/no/such"],
        ),
        ("mcp", vec!["mcp", "serve", "mcp"], vec!["--", "/no/such"]),
    ] {
        // Ben's own entry is the first that his node finds.
        let down = Logged::start(&ben.dir, service, &[&down[..], &listed, &server].concat());
        down.command.next().unwrap();
        let at_ben = format!("ben/{service}");
        ann.fails(&["connect", &at_ben], 1, "its server is down");
        let _up = ann.ready(&[&["expose", &echo_server(), "--as", service][..], &listed].concat());
        wait_for_providers(&ben, service, 2);
        wait_for("a connection that has tried both", || {
            let caller = ben.start(&["connect", service]);
            caller.put(7);
            assert_eq!(caller.next(), Some(7.into()));
            let log = std::fs::read_to_string(&down.log).unwrap();
            log.matches("is cut off").count() > 1
        });
    }
}

#[test]
fn a_provider_leaves_the_directory_with_its_command_and_with_its_node() {
    let (ann, ben) = pair();
    let expose = ["expose", "--as", "echo", "--list", "--", "cat"];
    let exposed = ben.ready(&expose);
    wait_for_providers(&ann, "echo", 1);
    drop(exposed);
    wait_for_providers(&ann, "echo", 0);
    let _exposed = ben.ready(&expose);
    wait_for_providers(&ann, "echo", 1);
    terminate(&ben.node.process);
    wait_for_providers(&ann, "echo", 0);
}
