//! `tom listen` and who reads it: each message is read once, whatever becomes of its readers.
#![cfg(target_os = "linux")]

use std::fs::File;
use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixStream;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use crate::common::timed::allowed_secs;
use crate::common::{
    Dir, Node, SOMEBODY, run, status, tom, wait_for, wait_for_link, wait_for_listener,
};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

/// Somebody who writes, and somebody whose messages wait.
struct Two {
    from: Dir,
    dir: Dir,
    sender: Node,
    node: Node,
}

impl Two {
    fn start(name: &str) -> Self {
        let (from, dir) = (Dir::new(&format!("{name}-from")), Dir::new(name));
        let node = Node::start(&dir, &["--listen", "127.0.0.1:0"]);
        let sender = Node::start(&from, &["--listen", "127.0.0.1:0", "--peer", &node.peer]);
        wait_for_link(&from);
        Self {
            from,
            dir,
            sender,
            node,
        }
    }

    /// Has messages wait; returns the id that `send` prints for the last one.
    fn write(&self, texts: &[&str]) -> String {
        let mut id = String::new();
        for text in texts {
            let args = ["--data", self.from.text(), "--json", "send", "--wait", "60"];
            let (code, out, err) = run(&[&args[..], &[self.node.address(), text]].concat());
            assert_eq!(code, 0, "{out}{err}");
            let sent: Value = serde_json::from_str(&out).unwrap();
            id = sent["id"].as_str().unwrap().to_owned();
        }
        id
    }

    fn listen(&self, args: &[&str], stdout: impl Into<Stdio>) -> Child {
        let mut command = tom();
        command.args(["--data", self.dir.text(), "listen"]);
        let command = command.args(args).stdout(stdout).stderr(Stdio::piped());
        command.spawn().unwrap()
    }

    /// All that waits, in its order.
    fn rest(&self) -> Vec<String> {
        let count = status(&self.dir)["waiting"].to_string();
        let (code, out, err) = self.dir.run(&["listen", "--count", &count]);
        assert_eq!(code, 0, "{err}");
        let texts = out.lines().map(|line| line.rsplit(": ").next().unwrap());
        texts.map(str::to_owned).collect()
    }
}

fn text(mut pipe: impl Read) -> String {
    let mut text = String::new();
    pipe.read_to_string(&mut text).unwrap();
    text
}

/// Waits until its stdout holds something, and leaves that unread.
fn has_printed(child: &Child) {
    let pipe = child.stdout.as_ref().unwrap();
    wait_for("a line", || rustix::io::ioctl_fionread(pipe).unwrap() > 0);
}

/// Its exit code and what it said on stderr.
fn end(mut child: Child) -> (Option<i32>, String) {
    let said = text(child.stderr.take().unwrap());
    (child.wait().unwrap().code(), said)
}

#[test]
fn readers_of_one_line_each_lose_nothing() {
    let two = Two::start("head");
    let texts = ["one", "two", "three", "four", "five", "six"];
    two.write(&texts);
    for text in &texts[..4] {
        let mut listen = two.listen(&[], Stdio::piped());
        let mut head = Command::new("head");
        head.arg("-1").stdin(listen.stdout.take().unwrap());
        let line = String::from_utf8(head.output().unwrap().stdout).unwrap();
        // It has the pipe for as long as it could be run again.
        drop(head);
        assert!(line.ends_with(&format!(": {text}\n")), "{text}: {line}");
        assert_eq!(end(listen), (Some(0), String::new()));
    }
    assert_eq!(two.rest(), texts[4..]);
}

#[test]
fn what_nobody_reads_out_of_a_pipe_waits_for_the_next_reader() {
    let two = Two::start("unread");
    two.write(&["one", "two", "three"]);
    let first = two.listen(&[], Stdio::piped());
    has_printed(&first);
    // Whoever comes second is told, and gets what the first one does not hold.
    let mut second = two.listen(&[], Stdio::piped());
    let mut said = String::new();
    let mut stderr = BufReader::new(second.stderr.take().unwrap());
    stderr.read_line(&mut said).unwrap();
    assert!(said.contains("somebody else listens"), "{said}");
    has_printed(&second);
    assert_eq!(status(&two.dir)["waiting"], 3);
    for mut child in [first, second] {
        child.kill().unwrap();
        child.wait().unwrap();
    }
    assert_eq!(two.rest(), ["one", "two", "three"]);
}

#[test]
fn a_message_that_cannot_be_printed_is_not_lost() {
    let two = Two::start("full");
    two.write(&["one", "two"]);
    let full = || File::options().write(true).open("/dev/full").unwrap();
    let (code, said) = end(two.listen(&[], full()));
    assert_eq!(code, Some(1));
    assert!(said.contains("cannot write to stdout"), "{said}");
    let closed = format!(
        "exec {} --data {} listen --count 1 >&-",
        env!("CARGO_BIN_EXE_tom"),
        two.dir.text()
    );
    let closed = Command::new("sh").args(["-c", &closed]).output().unwrap();
    assert_eq!(closed.status.code(), Some(1));
    assert!(text(&*closed.stderr).contains("stdout is closed"));
    // Other commands have nothing to lose, and say so too.
    let help = tom().arg("--help").stdout(full()).output().unwrap();
    assert_eq!(help.status.code(), Some(1));
    let mut id = tom();
    let id = id.args(["--data", two.dir.text(), "--json", "id"]);
    let id = id.stdout(full()).stderr(Stdio::piped()).spawn().unwrap();
    let (code, said) = end(id);
    assert_eq!(code, Some(1));
    let said: Value = serde_json::from_str(&said).unwrap();
    assert!(said["error"].as_str().unwrap().contains("cannot write"));
    assert_eq!(two.rest(), ["one", "two"]);
}

#[test]
fn what_is_read_while_the_node_is_told_to_end_does_not_come_again() {
    let mut two = Two::start("told");
    two.write(&["one", "two"]);
    let mut listen = two.listen(&[], Stdio::piped());
    has_printed(&listen);
    let node = Pid::from_child(&two.node.process);
    // An idle listener's stream ends as soon as the node has noticed the signal.
    let mut idle = UnixStream::connect(two.dir.path().join("control")).unwrap();
    writeln!(
        idle,
        r#"{{"do":"listen","from":"{SOMEBODY}","confirm":true}}"#
    )
    .unwrap();
    let mut idle = BufReader::new(idle);
    assert_eq!(answer(&mut idle)["listening"], true);
    kill_process(node, Signal::TERM).unwrap();
    assert_eq!(text(idle), "");
    // A node that does not wait for its reader would be gone by now.
    std::thread::sleep(Duration::from_millis(200));
    let mut lines = BufReader::new(listen.stdout.take().unwrap()).lines();
    assert!(lines.next().unwrap().unwrap().ends_with(": one"));
    assert!(lines.next().is_none());
    assert_eq!(end(listen).0, Some(1));
    assert!(two.node.process.wait().unwrap().success());
    two.node = Node::start(&two.dir, &["--listen", "127.0.0.1:0"]);
    assert_eq!(two.rest(), ["two"]);
}

#[test]
fn what_was_read_does_not_come_again_after_a_crash() {
    let mut two = Two::start("crash");
    two.write(&["one", "two", "three"]);
    let (code, out, _) = two.dir.run(&["listen", "--count", "2"]);
    assert_eq!((code, out.lines().count()), (0, 2));
    two.node.process.kill().unwrap();
    two.node.process.wait().unwrap();
    // A node of its own hands over in the same way: killed before it was read, the message is still there.
    let mut own = two.listen(&["--listen", "127.0.0.1:0"], Stdio::piped());
    has_printed(&own);
    own.kill().unwrap();
    own.wait().unwrap();
    let args = ["--listen", "127.0.0.1:0", "--count", "1"];
    let own = two
        .listen(&args, Stdio::piped())
        .wait_with_output()
        .unwrap();
    assert!(text(&*own.stdout).ends_with(": three\n"));
    assert_eq!(own.status.code(), Some(0));
}

#[test]
fn listeners_are_told_that_the_node_has_stopped() {
    let mut two = Two::start("stopped");
    let listen = two.listen(&[], Stdio::piped());
    wait_for_listener(&two.dir);
    // The end of its stdin ends this node in good order.
    drop(two.node.process.stdin.take());
    let (code, said) = end(listen);
    assert_eq!(code, Some(1));
    assert!(said.contains("the node has stopped"), "{said}");
}

#[test]
fn a_message_has_one_id_a_time_and_your_name_for_its_sender() {
    let two = Two::start("told");
    let (_, address, _) = two.from.run(&["id"]);
    two.dir.run(&["name", "Ann", address.trim()]);
    let before = jiff::Timestamp::now();
    let id = two.write(&["hello"]);
    let listen = ["--data", two.dir.text(), "--json", "listen", "--count", "1"];
    let message: Value = serde_json::from_str(&run(&listen).1).unwrap();
    assert_eq!(message["id"], *id);
    assert_eq!(message["name"], "Ann");
    let time: jiff::Timestamp = message["time"].as_str().unwrap().parse().unwrap();
    let off = time.duration_since(before).as_secs();
    let took = jiff::Timestamp::now().duration_since(before).as_secs();
    assert!((-2..=took + 2).contains(&off), "{off} s off");
    // The node knows its own handle, so it does not compare the second half of an id.
    let away = Dir::new("told-away");
    let (_, away, _) = away.run(&["id"]);
    let send = ["--data", two.from.text(), "send", "--no-wait", away.trim()];
    run(&[&send[..], &["later"]].concat());
    let (_, waiting, _) = two.from.run(&["--json", "outbox"]);
    let waiting: Value = serde_json::from_str(&waiting).unwrap();
    let half = &waiting["id"].as_str().unwrap()[..16];
    let other = format!("{half}0123456789abcdef");
    let (code, _, err) = two.from.run(&["recall", &other]);
    assert_eq!(code, 0, "{err}");
}

#[test]
fn the_first_read_receipt_starts_no_second_handshake() {
    let two = Two::start("receipt");
    two.write(&["hello"]);
    assert_eq!(two.dir.run(&["listen", "--read", "--count", "1"]).0, 0);
    assert_eq!(
        two.dir
            .run(&["send", "--wait", "60", two.sender.address(), "back"])
            .0,
        0
    );
    // These are the two halves of the key for hybrid encryption.
    assert_eq!(status(&two.from)["counters"]["seals_opened"], 2);
}

#[test]
fn a_trace_before_the_last_counted_message_loses_nothing() {
    let two = Two::start("counted");
    let file = two.dir.path().join("heard");
    let listen = two.listen(&["--count", "2"], File::create(&file).unwrap());
    two.write(&["one"]);
    wait_for("a line", || status(&two.dir)["waiting"] == 0);
    // So the trace and the second message come in one batch.
    kill_process(Pid::from_child(&listen), Signal::STOP).unwrap();
    assert_eq!(
        two.from
            .run(&["trace", "--wait", "60", two.node.address()])
            .0,
        0
    );
    two.write(&["two"]);
    kill_process(Pid::from_child(&listen), Signal::CONT).unwrap();
    two.write(&["three"]);
    assert_eq!(end(listen).0, Some(0));
    assert!(text(File::open(file).unwrap()).ends_with(": two\n"));
    assert_eq!(two.rest(), ["three"]);
}

#[test]
fn nobody_sees_an_old_trace() {
    let two = Two::start("traced");
    let trace = ["--data", two.from.text(), "trace", two.node.address()];
    let wait = allowed_secs(6).to_string();
    let (code, _, err) = run(&[&trace[..], &["--wait", &wait]].concat());
    assert_eq!(code, 0, "{err}");
    wait_for("its end", || status(&two.dir)["waiting"] == 0);
    two.write(&["hello"]);
    assert_eq!(two.rest(), ["hello"]);
}

/// One line of the control socket.
fn answer(lines: &mut impl BufRead) -> Value {
    let mut line = String::new();
    lines.read_line(&mut line).unwrap();
    serde_json::from_str(&line).unwrap()
}

#[test]
fn the_control_socket_is_for_its_owner_and_survives_too_many_open_files() {
    let dir = Dir::new("files");
    std::fs::create_dir_all(dir.path()).unwrap();
    std::fs::set_permissions(dir.path(), PermissionsExt::from_mode(0o770)).unwrap();
    let node = format!(
        "ulimit -n 30; exec {} --data {} node --with-parent --listen 127.0.0.1:0 --metrics 127.0.0.1:0",
        env!("CARGO_BIN_EXE_tom"),
        dir.text()
    );
    let mut node = Command::new("sh")
        .args(["-c", &node])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let ready = BufReader::new(node.stdout.take().unwrap()).lines();
    let metrics = ready
        .map_while(Result::ok)
        .find_map(|line| Some(line.strip_prefix("metrics at http://")?.to_owned()));
    let metrics = metrics.unwrap().replace("/metrics", "");
    let control = dir.path().join("control");
    let mode = std::fs::metadata(&control).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
    let connect = |_| UnixStream::connect(&control).unwrap();
    let many: Vec<UnixStream> = (0..60).map(connect).collect();
    // Its counters find no room either.
    let waits = std::net::TcpStream::connect(&metrics).unwrap();
    let mut said = BufReader::new(node.stderr.take().unwrap()).lines();
    let refused = said.find(|line| line.as_ref().unwrap().contains("cannot accept"));
    assert!(refused.is_some());
    drop((many, waits));
    assert_eq!(status(&dir)["counters"]["bugs"], 0);
    let mut stream = std::net::TcpStream::connect(&metrics).unwrap();
    write!(stream, "GET /metrics HTTP/1.1\r\n\r\n").unwrap();
    assert!(text(stream).starts_with("HTTP/1.1 200 OK"));
    drop(node.stdin.take());
    assert_eq!(node.wait().unwrap().code(), Some(0));
}
