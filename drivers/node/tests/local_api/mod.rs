//! The local API, used as a program in another language would use it.

mod both_ways;
mod clients;
mod generated;
mod in_flight;
mod multiplex;
mod old_node;
mod outcomes;
mod people;
mod queues;
mod receiving;
mod schema;
mod tcp;
mod topics;

use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::os::unix::net::UnixStream;
use std::time::Duration;

use serde_json::{Value, json};

use crate::common::{Dir, LOCAL, Node};

const PATIENCE: Option<Duration> = Some(Duration::from_secs(240));

/// The request `meet` must not reach the public DHT.
const NO_DHT: [&str; 2] = ["--dht-router", "127.0.0.1:9"];

/// Starts a node that serves the API over TCP too.
fn start(dir: &Dir, more: &[&str]) -> Node {
    Node::start(
        dir,
        &[
            &LOCAL[..],
            &["--no-lan", "--api", "127.0.0.1:0"],
            &NO_DHT,
            more,
        ]
        .concat(),
    )
}

fn access(dir: &Dir) -> Value {
    serde_json::from_slice(&std::fs::read(dir.path().join("api.json")).unwrap()).unwrap()
}

fn auth(dir: &Dir) -> Value {
    json!({ "do": "auth", "token": access(dir)["token"] })
}

fn send(to: &str, hex: &str, wait_ms: u64) -> Value {
    json!({ "do": "send", "to": to, "hex": hex, "wait_ms": wait_ms })
}

trait Socket: Read + Write {}
impl<T: Read + Write> Socket for T {}

pub(crate) struct Api {
    socket: BufReader<Box<dyn Socket>>,
    /// Each request with the answers that followed it.
    log: Vec<(Value, Vec<Value>)>,
}

impl Api {
    fn new(socket: impl Socket + 'static) -> Self {
        Self {
            socket: BufReader::new(Box::new(socket)),
            log: Vec::new(),
        }
    }

    pub(crate) fn unix(dir: &Dir) -> Self {
        let socket = UnixStream::connect(dir.path().join("control")).unwrap();
        socket.set_read_timeout(PATIENCE).unwrap();
        socket.set_write_timeout(PATIENCE).unwrap();
        Self::new(socket)
    }

    fn unauthenticated(dir: &Dir) -> Self {
        let socket = TcpStream::connect(access(dir)["address"].as_str().unwrap()).unwrap();
        socket.set_read_timeout(PATIENCE).unwrap();
        Self::new(socket)
    }

    fn tcp(dir: &Dir) -> Self {
        let mut api = Self::unauthenticated(dir);
        assert_eq!(api.ask(auth(dir))["node_token"], access(dir)["node_token"]);
        api
    }

    fn write(&mut self, bytes: impl AsRef<[u8]>) {
        let _the_next_read_tells = self.socket.get_mut().write_all(bytes.as_ref());
    }

    /// `None` if the node has closed the connection.
    fn next(&mut self) -> Option<Value> {
        let mut line = String::new();
        if let Err(error) = self.socket.read_line(&mut line) {
            assert_eq!(error.kind(), ErrorKind::ConnectionReset);
        }
        let answer = (!line.is_empty()).then(|| serde_json::from_str::<Value>(&line).unwrap());
        if let Some((_, answers)) = self.log.last_mut() {
            answers.extend(answer.clone());
        }
        answer
    }

    /// Skips answers until a field has this value.
    fn until(&mut self, field: &str, value: impl Into<Value>) -> Value {
        let value = value.into();
        std::iter::from_fn(|| self.next())
            .find(|answer| answer[field] == value)
            .unwrap()
    }

    fn put(&mut self, request: Value) {
        self.write(format!("{request}\n"));
        self.log.push((request, Vec::new()));
    }

    /// Returns the first answer.
    pub(crate) fn ask(&mut self, request: Value) -> Value {
        self.put(request);
        self.next().unwrap()
    }

    /// Sends a message and waits for the proof.
    pub(crate) fn deliver(&mut self, to: &Node, hex: &str) -> Value {
        self.ask(send(to.address(), hex, 200_000));
        self.until("delivered", true)
    }

    /// Listens with confirmations, and returns the first message.
    fn receive(&mut self) -> Value {
        self.ask(json!({ "do": "listen", "confirm": true }));
        self.next().unwrap()["message"].take()
    }
}

#[test]
fn a_wrong_request_gets_an_error_and_the_connection_stays_usable() {
    let dir = Dir::new("wrong");
    let _node = start(&dir, &[]);
    for mut api in [Api::unix(&dir), Api::tcp(&dir)] {
        let (deep, again) = (
            format!(r#"{{"a":{}"#, "[".repeat(9_999)),
            auth(&dir).to_string(),
        );
        for line in [
            "",
            "{",
            "7",
            r#"{"do":"fly"}"#,
            r#"{"do":"send"}"#,
            &deep,
            &again,
        ] {
            api.write(format!("{line}\n"));
            assert_eq!(api.next().unwrap()["input"], true, "{line}");
        }
        let version = api.ask(json!({ "do": "version", "unknown": 1 }));
        assert_eq!(
            version,
            json!({ "api": 7, "release": env!("CARGO_PKG_VERSION") })
        );
        api.write(b"\xff\n");
        assert_eq!(api.next(), None);
    }
}

#[test]
fn a_line_over_256_kib_closes_the_connection_before_it_ends() {
    let dir = Dir::new("long");
    let _node = start(&dir, &[]);
    let request = r#"{"do":"version"}"#;
    let longest = request.to_owned() + &" ".repeat((256 << 10) - request.len());
    for mut api in [Api::unix(&dir), Api::tcp(&dir)] {
        api.write(format!("{longest}\n"));
        assert_eq!(api.next().unwrap()["api"], 7);
        api.write(format!("{longest} "));
        assert_eq!(api.next(), None);
    }
}
