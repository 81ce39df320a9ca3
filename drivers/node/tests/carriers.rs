//! Links over the application's own I/O, a pseudo-terminal and pipes. `.ci/steps/carriers` has the slow lines.

use std::io::ErrorKind;
use std::time::Duration;

use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, DuplexStream};
use tokio::net::UnixDatagram;
use tom::{Carrier, Client, Span, TransportKind};

use crate::common::{Dir, Node, SOMEBODY, status, wait_for, wait_for_link};

const QUIET: [&str; 4] = ["--listen", "127.0.0.1:0", "--no-lan", "--no-port-mapping"];
const FAST: Carrier = Carrier::bytes().speed(1_000_000, Span::from_millis(10));

async fn client(dir: &Dir) -> Client {
    let builder = Client::builder().data(dir.path());
    let builder = builder.listen("127.0.0.1:0".parse().unwrap());
    builder
        .patience(Duration::from_secs(60))
        .start()
        .await
        .unwrap()
}

async fn exchange(from: &Client, to: &Client, len: usize) {
    let bytes: Vec<u8> = (0..=u8::MAX).cycle().take(len).collect();
    let mut messages = to.messages();
    let read = async { messages.next().await.unwrap().bytes.clone() };
    let (delivery, read) = tokio::join!(from.deliver(to.address(), &bytes), read);
    assert!(delivery.unwrap().is_delivered());
    assert_eq!(read, bytes);
}

#[tokio::test]
async fn a_narrow_stream_carries_a_long_message_and_reports_its_end() {
    let dirs = ["a", "b"].map(Dir::new);
    let (ann, ben) = (client(&dirs[0]).await, client(&dirs[1]).await);
    // Nearly every write is cut short.
    let (near, far) = tokio::io::duplex(61);
    let at_ann = ann.attach(FAST, near).await.unwrap();
    let mut at_ben = ben.attach(FAST, far).await.unwrap();
    exchange(&ann, &ben, 60_000).await;
    let transports = ben.report().await.unwrap().transports;
    assert_eq!(transports[0].kind, TransportKind::Carrier);

    at_ann.detach().await;
    let kind = at_ben.ended().await.kind();
    assert!([ErrorKind::UnexpectedEof, ErrorKind::BrokenPipe].contains(&kind));
    assert!(ben.report().await.unwrap().links.is_empty());

    let (near, far) = tokio::io::duplex(4_096);
    let mut at_ann = ann.attach(FAST, near).await.unwrap();
    ben.attach(FAST, far).await.unwrap();
    exchange(&ben, &ann, 20).await;
    ann.shutdown().await;
    assert!(at_ann.ended().await.to_string().contains("shut down"));
}

/// Each read and write is one datagram.
struct Packets(UnixDatagram);

mod packets {
    use std::io;
    use std::pin::Pin;
    use std::task::{Context, Poll};

    use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

    pub(super) const LONGEST: u16 = 244;

    impl AsyncRead for super::Packets {
        fn poll_read(
            self: Pin<&mut Self>,
            cx: &mut Context<'_>,
            buf: &mut ReadBuf<'_>,
        ) -> Poll<io::Result<()>> {
            self.0.poll_recv(cx, buf)
        }
    }

    impl AsyncWrite for super::Packets {
        fn poll_write(
            self: Pin<&mut Self>,
            cx: &mut Context<'_>,
            packet: &[u8],
        ) -> Poll<io::Result<usize>> {
            assert!(packet.len() <= LONGEST.into());
            self.0.poll_send(cx, packet)
        }

        fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }

        fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }
    }
}

#[tokio::test]
async fn each_write_to_a_packet_carrier_is_one_packet() {
    let dirs = ["a", "b"].map(Dir::new);
    let (ann, ben) = (client(&dirs[0]).await, client(&dirs[1]).await);
    let (near, far) = UnixDatagram::pair().unwrap();
    let carrier = Carrier::packets(packets::LONGEST).speed(100_000, Span::from_millis(10));
    ann.attach(carrier, Packets(near)).await.unwrap();
    ben.attach(carrier, Packets(far)).await.unwrap();
    exchange(&ann, &ben, 10_000).await;
}

#[tokio::test]
async fn a_carrier_that_nobody_reads_holds_up_neither_another_nor_the_end() {
    let dirs = ["a", "b"].map(Dir::new);
    let (ann, ben) = (client(&dirs[0]).await, client(&dirs[1]).await);
    let (stuck, mut unread): (DuplexStream, _) = tokio::io::duplex(1);
    ann.attach(FAST, stuck).await.unwrap();
    let (near, far) = tokio::io::duplex(4_096);
    ann.attach(FAST, near).await.unwrap();
    ben.attach(FAST, far).await.unwrap();
    exchange(&ann, &ben, 5_000).await;
    ann.shutdown().await;
    assert_eq!(unread.read_to_end(&mut Vec::new()).await.unwrap(), 1);
}

#[tokio::test]
async fn an_impossible_carrier_is_refused() {
    let dir = Dir::new("a");
    let node = client(&dir).await;
    let refused = node.attach(Carrier::packets(1), tokio::io::empty()).await;
    assert!(matches!(refused, Err(tom::Error::Carrier(_))));
}

fn start(dir: &Dir, carrier: &str) -> Node {
    Node::start(dir, &[&QUIET[..], &["--carrier", carrier]].concat())
}

fn send(from: &Dir, to: &Dir, text: &str) {
    let address = status(to)["address"].take();
    let (code, _, err) = from.run(&["send", "--wait", "60", address.as_str().unwrap(), text]);
    assert_eq!(code, 0, "{err}");
    let (_, out, err) = to.run(&["--json", "listen", "--count", "1"]);
    let message: Value = serde_json::from_str(&out).expect(&err);
    assert_eq!(message["text"], text);
    assert_eq!(message["protection"], "hybrid");
}

/// Two pseudo-terminals that are wired to each other until this is dropped.
struct Cable(std::process::Child);

impl Cable {
    /// The terminals keep their default settings, which would echo and change bytes, until a node opens them.
    const PROGRAM: &str = "
import os, select, sys
ends = [os.openpty() for _ in 'ab']
for path, (_, slave) in zip(sys.argv[1:], ends):
    if os.path.islink(path): os.unlink(path)
    os.symlink(os.ttyname(slave), path)
a, b = ends[0][0], ends[1][0]
while True:
    for master in select.select([a, b], [], [])[0]:
        os.write(a + b - master, os.read(master, 4096))
";

    fn plug(ends: [&str; 2]) -> Self {
        let mut python = std::process::Command::new("python3");
        Self(
            python
                .args(["-c", Self::PROGRAM])
                .args(ends)
                .spawn()
                .unwrap(),
        )
    }
}

impl Drop for Cable {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn nodes_wait_for_a_serial_line_and_open_it_again() {
    let [ann, ben] = ["ann", "ben"].map(Dir::new);
    let ends = [&ann, &ben].map(|dir| format!("{}/tty", dir.text()));
    let _ann = start(&ann, &format!("serial:{},460800", ends[0]));
    std::fs::create_dir_all(ben.path()).unwrap();
    let config = format!("carrier = ['serial:{},460800']", ends[1]);
    std::fs::write(ben.path().join("config.toml"), config).unwrap();
    let address = status(&ann)["address"].as_str().unwrap().to_owned();
    let alone = ben.run(&[
        "send",
        "--wait",
        "0",
        "--listen",
        "127.0.0.1:0",
        "--no-port-mapping",
        &address,
        "early",
    ]);
    assert!(alone.2.contains("only `tom node` opens the carrier"));
    let _ben = Node::start(&ben, &QUIET);
    assert!(ann.run(&["status"]).1.contains("is it plugged in?"));

    let cable = Cable::plug([&ends[0], &ends[1]]);
    send(&ann, &ben, &"long".repeat(5_000));
    assert!(ann.run(&["listen", "--count", "1"]).1.contains("early"));
    assert_eq!(status(&ben)["links"][0]["transport"], "carrier");
    assert!(ann.run(&["status"]).1.contains("460800 is open"));

    let third = Dir::new("cat");
    let cat = start(&third, &format!("serial:{},460800", ends[0]));
    assert_eq!(
        status(&third)["carriers"][0]["error"],
        "another program uses it"
    );
    drop(cat);

    // Without the names, no node opens a terminal of another test that gets the same number.
    ends.iter()
        .for_each(|end| std::fs::remove_file(end).unwrap());
    drop(cable);
    wait_for("the loss", || status(&ben)["links"] == json!([]));
    let _cable = Cable::plug([&ends[0], &ends[1]]);
    send(&ben, &ann, "again");
}

/// Starts two nodes on a cable, each with its options for the carrier.
fn on_a_cable(dirs: [&Dir; 2], options: [&str; 2]) -> ([Node; 2], Cable) {
    let ends = dirs.map(|dir| format!("{}/tty", dir.text()));
    let nodes = [0, 1].map(|at| start(dirs[at], &format!("serial:{},{}", ends[at], options[at])));
    (nodes, Cable::plug([&ends[0], &ends[1]]))
}

#[test]
fn the_status_shows_a_bus_and_its_guests() {
    let [ann, ben] = ["ann", "ben"].map(Dir::new);
    let options = ["460800,bus,gateway", "460800,bus"];
    let ([gateway, guest], _cable) = on_a_cable([&ann, &ben], options);
    let (code, _, err) = ben.run(&["send", "--wait", "60", gateway.address(), "hi"]);
    assert_eq!(code, 0, "{err}");
    wait_for("the guest", || {
        status(&ann)["bus"]["guests"] == json!([guest.address()])
    });
    assert!(ann.run(&["status"]).1.contains(guest.address()));
    assert!(status(&ben)["bus"]["heard"].as_u64().unwrap() > 0);
    // The message does not need the link, whose first packet may collide.
    wait_for("the link to the gateway", || {
        ben.run(&["status"]).1.contains("holds this node's mail")
    });
    let out = ben.run(&["status"]).1;
    assert!(out.contains("\nbus  "), "{out}");
    assert!(out.contains("\nlinks      1\n"), "{out}");
}

#[test]
fn the_end_that_names_a_wrong_peer_says_so() {
    let [ann, ben] = ["ann", "ben"].map(Dir::new);
    let wrong = format!("460800,peer={SOMEBODY}");
    let ends = [&ann, &ben].map(|dir| format!("{}/tty", dir.text()));
    let log = format!("{}/stderr", ben.text());
    let other = start(&ben, &format!("serial:{},460800", ends[1]));
    let mut command = crate::common::tom();
    command.stderr(std::fs::File::create(&log).unwrap());
    let carrier = format!("serial:{},{wrong}", ends[0]);
    let _ann = Node::spawn(
        command,
        &ann,
        &[&QUIET[..], &["--carrier", &carrier]].concat(),
    );
    let _cable = Cable::plug([&ends[0], &ends[1]]);
    let hint = "does not answer to the address given as `peer`";
    wait_for("the warning", || {
        std::fs::read_to_string(&log).unwrap().contains(hint)
    });
    wait_for("the reason", || {
        let error = status(&ann)["carriers"][0]["error"].take();
        error.as_str().is_some_and(|why| why.contains(hint))
    });
    assert!(ann.run(&["status"]).1.contains(hint));
    let (_, _, err) = ann.run(&["send", "--wait", "1", other.address(), "hi"]);
    assert!(err.contains(hint), "{err}");
    assert_eq!(status(&ben)["carriers"][0]["error"], Value::Null);
}

fn program(dir: &Dir, words: &str) -> String {
    format!(
        "exec:'{}' --data '{}' {words}",
        env!("CARGO_BIN_EXE_tom"),
        dir.text()
    )
}

#[test]
fn a_node_on_stdio_is_started_again_and_ends_with_its_input() {
    let [near, far] = ["near", "far"].map(Dir::new);
    let words = format!("node {} --carrier stdio", QUIET.join(" "));
    let node = start(&near, &program(&far, &words));
    wait_for_link(&near);
    send(&near, &far, "there");
    assert_eq!(far.run(&["stop"]).0, 0);
    wait_for("the program's return", || far.run(&["status"]).0 == 0);
    send(&far, &near, "and back");
    drop(node);
    wait_for("the far node's end", || {
        !far.path().join("control").exists()
    });
}

#[test]
fn a_node_on_stdio_prints_nothing_else_there() {
    let dir = Dir::new("stdio");
    let (code, out, err) = {
        let mut node = crate::common::tom();
        node.args(["--data", dir.text(), "node", "--carrier", "stdio"]);
        let ended = node.args(QUIET).output().unwrap();
        (ended.status.code(), ended.stdout, ended.stderr)
    };
    assert_eq!(code, Some(0));
    assert!(String::from_utf8_lossy(&err).contains("listening on"));
    assert!(!String::from_utf8_lossy(&out).contains("listening on"));
}

#[test]
fn attach_links_a_node_that_runs_already() {
    let [near, far] = ["near", "far"].map(Dir::new);
    let node = start(&near, &program(&far, "attach"));
    wait_for("the reason", || {
        let error = status(&near)["carriers"][0]["error"].take();
        error == "the program has ended (exit status: 1)"
    });
    let _far = Node::start(&far, &QUIET);
    send(&near, &far, "there");
    drop(node);
    wait_for("the link's end", || status(&far)["links"] == json!([]));
}

#[test]
fn what_follows_a_refused_attach_is_no_request() {
    use std::io::Write;

    let dir = Dir::new("refused");
    let _node = Node::start(&dir, &QUIET);
    let mut api = std::os::unix::net::UnixStream::connect(dir.path().join("control")).unwrap();
    let lines = "{\"do\":\"attach\",\"metered\":true}\n{\"do\":\"version\"}\n";
    api.write_all(lines.as_bytes()).unwrap();
    api.shutdown(std::net::Shutdown::Write).unwrap();
    let answer: Value = serde_json::from_reader(api).unwrap();
    assert!(
        answer["error"].as_str().unwrap().contains("speed"),
        "{answer}"
    );
}

#[test]
fn a_node_does_not_start_with_carriers_that_cannot_work() {
    let dir = Dir::new("wrong");
    let known = format!("serial:tty,9600,peer={SOMEBODY}");
    for (carriers, code, hint) in [
        (&["serial:tty"][..], 2, "baud rate"),
        (&[&known, "serial:tty,9600"], 2, "given twice"),
        (&["serial:a,9600,bus", "serial:b,9600,bus"], 2, "one bus"),
        (&["exec:/no/such/program"], 1, "no such program"),
    ] {
        let mut words = [&["node"][..], &QUIET].concat();
        words.extend(carriers.iter().flat_map(|carrier| ["--carrier", carrier]));
        let (exit, _, err) = dir.run(&words);
        assert!(exit == code && err.contains(hint), "{exit}: {err}");
    }
}
