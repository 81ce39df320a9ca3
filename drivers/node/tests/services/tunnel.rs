//! `tom expose` and `tom connect`

use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::process::Command;
use std::thread;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde_json::Value;

use super::{PATIENCE, Person, Running, pair};
use crate::chat::terminal::Terminal;

/// The port of a server that sends back what it gets.
pub(super) fn echo_server() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let at = listener.local_addr().unwrap().to_string();
    thread::spawn(move || {
        for socket in listener.incoming().map_while(Result::ok) {
            thread::spawn(move || io::copy(&mut &socket, &mut &socket));
        }
    });
    at
}

pub(super) fn dial(ready: &Value) -> TcpStream {
    let socket = TcpStream::connect(ready["listening"].as_str().unwrap()).unwrap();
    socket.set_read_timeout(Some(PATIENCE)).unwrap();
    socket
}

#[test]
fn connections_at_once_carry_their_own_bytes_to_the_end() {
    let (ann, ben) = pair();
    let _exposed = ann.ready(&["expose", &echo_server(), "--as", "echo", "--allow", "ben"]);
    let (_connected, ready) = ben.ready(&["connect", "ann/echo", "--listen", "0"]);
    assert!(
        ready["listening"]
            .as_str()
            .unwrap()
            .starts_with("127.0.0.1:")
    );
    let round_trip = |seed: u32| {
        let sent: Vec<u8> = (0..200_000).map(|at| (at % (251 - seed)) as u8).collect();
        let (socket, mut back) = (dial(&ready), Vec::new());
        thread::scope(|scope| {
            scope.spawn(|| {
                (&socket)
                    .write_all(&sent)
                    .and_then(|()| socket.shutdown(Shutdown::Write))
                    .unwrap()
            });
            (&socket).read_to_end(&mut back).unwrap();
        });
        assert!(back == sent, "{} bytes came back", back.len());
    };
    thread::scope(|scope| (0..3).for_each(|seed| _ = scope.spawn(move || round_trip(seed))));

    let mut piped = ben.start(&["connect", "ann/echo"]);
    piped.put(7);
    drop(piped.process.stdin.take());
    assert_eq!((piped.next(), piped.next()), (Some(7.into()), None));
    assert_eq!(piped.exit_code(), Some(0));
}

#[test]
fn a_call_to_an_exposed_service_is_refused_and_told_to_connect() {
    let (ann, ben) = pair();
    let _exposed = ann.ready(&["expose", &echo_server(), "--as", "echo", "--allow", "ben"]);
    let call = ["call", "--wait", "60", "ann/echo", "hello"];
    ben.fails(&call, 1, "has not run: the service takes no calls");
    ben.fails(&call, 1, "use `tom connect`");
}

/// Starts a command that may open 1,024 files, and cannot raise that limit. Its note for each connection is dropped.
fn start_with_usual_limit(person: &Person, args: &[&str]) -> (Running, Value) {
    let mut shell = Command::new("sh");
    shell.args([
        "-c",
        r#"ulimit -n 1024 && exec "$0" "$@" 2>/dev/null"#,
        env!("CARGO_BIN_EXE_tom"),
    ]);
    let command = Running::spawn(shell, &person.dir, args);
    let first = command.next().unwrap();
    (command, first)
}

#[test]
fn a_burst_of_a_thousand_connections_is_carried_and_leaves_room_for_another_caller() {
    let limit = getrlimit(Resource::Nofile);
    let current = limit.maximum.map(|most| most.min(8_192)).max(limit.current);
    setrlimit(Resource::Nofile, Rlimit { current, ..limit }).unwrap();
    let (ann, ben) = pair();
    let expose = ["expose", &echo_server(), "--as", "echo", "--allow", "ben"];
    let _exposed = start_with_usual_limit(&ann, &expose);
    let (_connected, ready) =
        start_with_usual_limit(&ben, &["connect", "ann/echo", "--listen", "0"]);

    let mut sockets: Vec<TcpStream> = (0..1_000).map(|_| dial(&ready)).collect();
    for (number, socket) in sockets.iter_mut().enumerate() {
        socket.write_all(&number.to_le_bytes()).unwrap();
    }
    for (number, socket) in sockets.iter_mut().enumerate() {
        let mut echo = [0; size_of::<usize>()];
        socket.read_exact(&mut echo).unwrap();
        assert_eq!(usize::from_le_bytes(echo), number);
    }
    let another = ann.start(&["connect", &format!("{}/echo", ann.node.address())]);
    another.put(7);
    assert_eq!(another.next(), Some(7.into()));
}

#[test]
fn only_a_grant_opens_a_port_and_revoking_it_resets_the_connection() {
    let (ann, ben) = pair();
    let _exposed = ann.ready(&["expose", &echo_server(), "--as", "echo"]);
    ben.fails(&["connect", "ann/echo"], 1, "not open");
    let grant = ann.ok(&["grant", "ben", "echo", "--for", "10m"]);
    let (_connected, ready) =
        ben.ready(&["connect", "ann/echo", "--listen", "0", "--grant", &grant]);
    let mut socket = dial(&ready);
    socket.write_all(b"x").unwrap();
    socket.read_exact(&mut [0]).unwrap();

    let listed = ann.ok(&["grants"]);
    let line = format!("  echo  ben {}  all rights for ", ben.node.address());
    assert!(listed.contains(&line), "{listed}");
    ann.ok(&["revoke", &listed[..16]]);
    assert_eq!(
        socket.read(&mut [0]).unwrap_err().kind(),
        ErrorKind::ConnectionReset
    );
    ben.fails(&["connect", "ann/echo", "--grant", &grant], 1, "revoked");
    for purpose in ["--right=31", "--right=0", "--topic"] {
        let grant = ann.ok(&["grant", "ben", "echo", purpose]);
        ben.fails(&["connect", "ann/echo", "--grant", &grant], 1, "");
    }
}

#[test]
fn wrong_input_is_named() {
    let ann = Person::new("ann", &[]);
    for (words, error) in [
        ("connect web --listen 0.0.0.0:0", "--anybody"),
        ("expose 0 --as web", "from 1 to 65535"),
        ("expose 1 --as web --allow nobody", "no name"),
        ("expose 1 --as Web", "name"),
        ("grant nobody web --for 31d", "30d"),
        ("revoke 0000000000000000", "no id"),
        ("mcp --http 0.0.0.0:0", "127.0.0.1"),
        ("mcp serve x --allow nobody: -- true", "after the colon"),
        ("mcp serve x --right 31=a -- true", "0 to 30"),
        (
            "mcp serve x --anybody --right 0=a -- true",
            "cannot be used with",
        ),
    ] {
        ann.fails(&words.split(' ').collect::<Vec<_>>(), 2, error);
    }
    ann.fails(&["mcp", "--files", ann.dir.text()], 2, "keys");
}

#[test]
fn a_terminal_shows_a_character_and_a_line_end_that_come_in_two_parts() {
    let (ann, ben) = pair();
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let at = server.local_addr().unwrap().to_string();
    let _exposed = ann.ready(&["expose", &at, "--as", "text", "--allow", "ben"]);
    let Some(terminal) = Terminal::open(&ben.dir, 80, &["connect", "ann/text"]) else {
        return;
    };
    let (mut socket, _) = server.accept().unwrap();
    for (part, shown) in [
        (&b"caf\xc3"[..], "caf"),
        (b"\xa9\r", "café"),
        (b"\nend", "café\nend"),
    ] {
        socket.write_all(part).unwrap();
        terminal.wait(shown, |rows| rows.join("\n").ends_with(shown));
    }
}
