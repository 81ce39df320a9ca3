//! The command under test, directories of its own, and processes that end with the test.
#![cfg_attr(
    not(target_os = "linux"),
    allow(dead_code, reason = "some tests need Linux")
)]

pub(crate) mod clock;
pub(crate) mod lab;
#[path = "../../../quinn/tests/common/timed.rs"]
pub(crate) mod timed;

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use serde_json::Value;

/// The address of a node that never runs.
pub(crate) const SOMEBODY: &str = "tom1qp6jtp6720jy6hdrp5k0yjagx66p80uzpp2h3vlezpva9fz7lzkdy50y87f";
/// Options for a node on loopback.
pub(crate) const LOCAL: [&str; 2] = ["--listen", "127.0.0.1:0"];

/// Says why a test cannot run here. In the gate, which sets `TOM_GATE=1`, that fails it.
#[track_caller]
pub(crate) fn skip(why: &str) {
    use std::io::Write;

    let is_gate = std::env::var_os("TOM_GATE").is_some_and(|value| value == "1");
    assert!(!is_gate, "the gate skips no test, and this one {why}");
    let thread = std::thread::current();
    let test = thread.name().unwrap_or("a test");
    // The harness would swallow what `eprintln!` says in a test that passes.
    let _ = writeln!(std::io::stderr(), "\nSKIPPED: {test} {why}");
}

/// The command, without the environment's own settings.
pub(crate) fn tom() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_tom"));
    command.env_remove("TOM_DATA").env_remove("TOM_API_FILE");
    command.stdin(Stdio::null());
    command
}

/// Runs the command to its end: exit code, stdout, stderr.
pub(crate) fn run(args: &[&str]) -> (i32, String, String) {
    let Output {
        status,
        stdout,
        stderr,
    } = tom().args(args).output().unwrap();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    (status.code().unwrap_or(-1), text(stdout), text(stderr))
}

/// A directory that is removed at the end.
pub(crate) struct Dir(PathBuf);

impl Dir {
    pub(crate) fn new(name: &str) -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let (process, count) = (std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        let dir = std::env::temp_dir().join(format!("tom-test-{process}-{count}-{name}"));
        let _ = std::fs::remove_dir_all(&dir);
        Self(dir)
    }

    /// Runs the command with this data directory.
    pub(crate) fn run(&self, args: &[&str]) -> (i32, String, String) {
        run(&[&["--data", self.text()], args].concat())
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    pub(crate) fn text(&self) -> &str {
        self.0.to_str().unwrap()
    }
}

impl Drop for Dir {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

/// A `tom node` that is killed with this.
pub(crate) struct Node {
    pub(crate) process: Child,
    pub(crate) peer: String,
    pub(crate) listen: String,
    /// All that it said when it was ready.
    pub(crate) ready: Value,
}

impl Node {
    /// User and system time of its process so far, in hundredths of a second. Linux only.
    pub(crate) fn cpu_ticks(&self) -> f64 {
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", self.process.id())).unwrap();
        // The name in brackets may hold anything; behind it the times are fields 12 and 13.
        let fields = stat.rsplit(')').next().unwrap().split_whitespace();
        fields
            .skip(11)
            .take(2)
            .map(|it| it.parse::<f64>().unwrap())
            .sum()
    }

    pub(crate) fn start(dir: &Dir, args: &[&str]) -> Self {
        Self::start_on(None, dir, args)
    }

    /// Starts it on a machine of a lab, or here.
    pub(crate) fn start_on(machine: Option<&str>, dir: &Dir, args: &[&str]) -> Self {
        let mut command = tom();
        if let Some(machine) = machine {
            // It becomes the node: no process stands between.
            command = Command::new("ip");
            command.args(["netns", "exec", machine, env!("CARGO_BIN_EXE_tom")]);
        }
        Self::spawn(command, dir, args)
    }

    /// Starts it with these in its environment.
    pub(crate) fn start_with<'a>(
        env: impl Iterator<Item = (&'a str, &'a str)>,
        dir: &Dir,
        args: &[&str],
    ) -> Self {
        let mut command = tom();
        command.envs(env);
        Self::spawn(command, dir, args)
    }

    /// Starts it with a command that says how the program is reached, and in what surroundings.
    pub(crate) fn spawn(mut command: Command, dir: &Dir, args: &[&str]) -> Self {
        let mut process = command
            .args(["--json", "--data", dir.text(), "node", "--with-parent"])
            .args(args)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut line = String::new();
        BufReader::new(process.stdout.take().unwrap())
            .read_line(&mut line)
            .unwrap();
        let ready: Value = serde_json::from_str(&line).unwrap();
        let ready = ready["ready"].clone();
        let text = |name: &str| ready[name].as_str().unwrap().to_owned();
        Self {
            process,
            peer: text("peer"),
            listen: text("listen"),
            ready,
        }
    }
}

impl Node {
    /// Who it is.
    pub(crate) fn address(&self) -> &str {
        self.peer.split('@').next().unwrap()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// What a running node says of itself. Tests poll this, so it starts no process.
#[cfg(unix)]
pub(crate) fn status(dir: &Dir) -> Value {
    use std::io::Write;

    // The command also finds a node whose socket is elsewhere, and says why there is none.
    let Ok(mut node) = std::os::unix::net::UnixStream::connect(dir.path().join("control")) else {
        return status_by_command(dir);
    };
    writeln!(node, r#"{{"do":"status"}}"#).unwrap();
    let mut line = String::new();
    BufReader::new(node).read_line(&mut line).unwrap();
    let status: Value = serde_json::from_str(&line).unwrap();
    assert!(status["address"].is_string(), "{status}");
    status
}

#[cfg(not(unix))]
pub(crate) use status_by_command as status;

/// What `tom --json status` prints.
pub(crate) fn status_by_command(dir: &Dir) -> Value {
    let (code, out, err) = dir.run(&["--json", "status"]);
    assert_eq!(code, 0, "{err}");
    serde_json::from_str(&out).unwrap()
}

/// Whether a node has its two homes. It has more neighbours only once a stranger has dialled it.
pub(crate) fn has_joined(dir: &Dir) -> bool {
    status(dir)["network"]["homes"] == 2
}

/// Looks ten times a second, for a minute.
pub(crate) fn wait_for(what: &str, mut done: impl FnMut() -> bool) {
    let end = Instant::now() + Duration::from_secs(60);
    while !done() {
        assert!(Instant::now() < end, "{what}");
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Looks once a second, for ten minutes: for what takes several of the network's slow timers.
pub(crate) fn wait_long_for(what: &str, mut done: impl FnMut() -> bool) {
    let end = Instant::now() + Duration::from_secs(600);
    while !done() {
        assert!(Instant::now() < end, "{what}");
        std::thread::sleep(Duration::from_secs(1));
    }
}

/// An application that takes what a node gets, and counts it.
pub(crate) struct Ears {
    process: Child,
    pub(crate) heard: Arc<Mutex<BTreeMap<String, u32>>>,
}

impl Ears {
    pub(crate) fn open(dir: &Dir) -> Self {
        let mut process = tom()
            .args(["--json", "--data", dir.text(), "listen"])
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let out = BufReader::new(process.stdout.take().unwrap());
        let heard = Arc::new(Mutex::new(BTreeMap::new()));
        let into = heard.clone();
        std::thread::spawn(move || {
            for line in out.lines().map_while(Result::ok) {
                let message: Value = serde_json::from_str(&line).unwrap();
                let text = message["text"].as_str().unwrap().to_owned();
                *into.lock().unwrap().entry(text).or_default() += 1;
            }
        });
        Self { process, heard }
    }
}

impl Drop for Ears {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// A free address for a node that will restart. Its port is below the ephemeral ones, so that no other test is given
/// it meanwhile.
pub(crate) fn fixed_address() -> SocketAddr {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    // Under nextest each test is a process, and those that run at once must not start at the same port.
    let first = std::process::id() % 2_000 * 10;
    (0..1_000)
        .map(|_| 10_000 + (first + COUNT.fetch_add(1, Ordering::Relaxed)) % 20_000)
        .map(|port| SocketAddr::from(([127, 0, 0, 1], port as u16)))
        .find(|address| std::net::UdpSocket::bind(address).is_ok())
        .unwrap()
}

/// Starts a node at an address that this process has just closed. A child that another test is spawning holds a copy
/// of every socket until it runs its program, so the first tries may fail.
pub(crate) async fn rebind(builder: impl Fn() -> tom::Builder) -> tom::Client {
    for _ in 0..200 {
        if let Ok(client) = builder().start().await {
            return client;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    builder().start().await.unwrap()
}

/// In a timed run, asserts that something has not waited for a slow timer: those take 30 s or more.
/// Users can expect 10 s.
#[track_caller]
pub(crate) fn assert_soon(what: &str, took: Duration) {
    timed::assert_within(what, took, Duration::from_secs(10));
}

/// Waits until a running node has a link.
pub(crate) fn wait_for_link(dir: &Dir) {
    wait_for("a link", || status(dir)["links"][0].is_object());
}

/// Waits until a `tom listen` has reached the node. If the node ended before that, the command would become one.
#[cfg(unix)]
pub(crate) fn wait_for_listener(dir: &Dir) {
    use std::io::Write;

    wait_for("a listener", || {
        let mut node = std::os::unix::net::UnixStream::connect(dir.path().join("control")).unwrap();
        // It confirms nothing, so it takes no message.
        writeln!(node, r#"{{"do":"listen","from":null,"confirm":true}}"#).unwrap();
        node.shutdown(std::net::Shutdown::Write).unwrap();
        let answers = std::io::read_to_string(node).unwrap();
        let first: Value = serde_json::from_str(answers.lines().next().unwrap()).unwrap();
        first["others"].as_u64().unwrap() > 0
    });
}

/// Makes a node ask the ring for the peer record of a handle, and gives it half a second.
#[cfg(unix)]
pub(crate) fn look_up(dir: &Dir, handle: &Value) {
    use std::io::Write;

    let mut node = std::os::unix::net::UnixStream::connect(dir.path().join("control")).unwrap();
    writeln!(node, r#"{{"do":"look_up","handle":{handle}}}"#).unwrap();
    std::thread::sleep(Duration::from_millis(500));
}
