//! The commands for services, and MCP, between real nodes. `.ci/steps/mcp` adds the official clients and the NAT lab.

mod bridge;
mod bytes;
mod calls;
mod clients;
mod git;
mod providers;
mod restarts;
mod server;
mod tunnel;

use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::Duration;

use serde_json::{Value, json};
use tom::api::Hex;

use crate::common::{Dir, LOCAL, Node, tom, wait_for_link};
use crate::local_api::Api;

const PATIENCE: Duration = Duration::from_secs(60);

pub(crate) struct Person {
    pub(crate) node: Node,
    pub(crate) dir: Dir,
}

/// Ann and Ben, who are linked and have names for each other.
pub(crate) fn pair() -> (Person, Person) {
    let ann = Person::new("ann", &[]);
    let ben = Person::new("ben", &["--seed", &ann.node.peer]);
    wait_for_link(&ben.dir);
    ann.ok(&["name", "ben", ben.node.address()]);
    ben.ok(&["name", "ann", ann.node.address()]);
    (ann, ben)
}

impl Person {
    pub(crate) fn new(name: &str, flags: &[&str]) -> Self {
        let dir = Dir::new(name);
        let node = Node::start(&dir, &[&LOCAL, &["--no-lan"][..], flags].concat());
        Self { node, dir }
    }

    pub(crate) fn ok(&self, args: &[&str]) -> String {
        let (code, out, err) = self.dir.run(args);
        assert_eq!(code, 0, "{args:?}: {err}");
        out.trim_end().to_owned()
    }

    /// Sends these messages, and waits for their proofs.
    pub(crate) fn sends(&self, to: &Self, messages: impl IntoIterator<Item = impl Into<Vec<u8>>>) {
        let mut api = Api::unix(&self.dir);
        for bytes in messages {
            let hex = Hex(bytes.into());
            let answer = api.ask(json!({ "do": "submit", "to": to.node.address(), "hex": hex }));
            assert!(answer["error"].is_null(), "{answer}");
        }
        crate::common::wait_for("their proofs", || {
            api.ask(json!({ "do": "outbox" })) == json!([])
        });
    }

    /// Takes so many messages out of the inbox, and returns their texts.
    pub(crate) fn takes(&self, count: usize) -> Vec<String> {
        let listen = self.start(&["listen", "--count", &count.to_string()]);
        let text = |message: Value| message["text"].as_str().unwrap().to_owned();
        std::iter::from_fn(|| listen.next()).map(text).collect()
    }

    /// Runs a command that has to fail with this code and these words.
    pub(crate) fn fails(&self, args: &[&str], code: i32, words: &str) {
        let (found, out, err) = self.dir.run(args);
        assert!(
            found == code && err.contains(words),
            "{args:?}: {found}: {out}{err}"
        );
    }

    pub(crate) fn start(&self, args: &[&str]) -> Running {
        Running::start(&self.dir, args)
    }

    /// Starts a command, and waits for its first line.
    fn ready(&self, args: &[&str]) -> (Running, Value) {
        let command = self.start(args);
        let first = command.next().unwrap();
        (command, first)
    }

    /// Offers a service through the local API. It answers each call with its request, and hangs up on `quit`.
    fn echo(&self, mut serve: Value) {
        let control = self.dir.path().join("control");
        let connect = move || UnixStream::connect(&control).ok();
        let ask = |mut node: &UnixStream, request: Value| {
            writeln!(node, "{request}").ok()?;
            serde_json::from_str::<Value>(&BufReader::new(node).lines().next()?.ok()?).ok()
        };
        let holder = connect().unwrap();
        serve["do"] = "serve".into();
        assert_eq!(ask(&holder, serve.clone()).unwrap()["ok"], true);
        std::thread::spawn(move || {
            let _holder = holder;
            while let Some(node) = connect()
                && let Some(call) = ask(
                    &node,
                    json!({ "do": "accept", "service": serve["service"] }),
                )
            {
                if call["request"] != Hex(b"quit".into()).to_string() {
                    ask(
                        &node,
                        json!({ "do": "reply", "stream": call["stream"], "hex": call["request"] }),
                    );
                }
            }
        });
    }
}

/// A command that speaks JSON in lines, and is killed with this.
pub(crate) struct Running {
    process: Child,
    lines: Receiver<String>,
}

impl Running {
    pub(crate) fn start(dir: &Dir, args: &[&str]) -> Self {
        Self::spawn(tom(), dir, args)
    }

    pub(crate) fn spawn(mut command: Command, dir: &Dir, args: &[&str]) -> Self {
        command
            .env_remove("TOM_MCP_TOKEN")
            .args(["--json", "--data", dir.text()])
            .args(args);
        Self::of(command)
    }

    pub(crate) fn of(mut command: Command) -> Self {
        let mut process = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let out = BufReader::new(process.stdout.take().unwrap());
        let (sender, lines) = mpsc::channel();
        std::thread::spawn(move || {
            out.lines()
                .map_while(Result::ok)
                .try_for_each(|line| sender.send(line))
        });
        Self { process, lines }
    }

    /// `None` once stdout has ended.
    pub(crate) fn next(&self) -> Option<Value> {
        let line = self.lines.recv_timeout(PATIENCE);
        assert_ne!(line, Err(RecvTimeoutError::Timeout));
        line.ok().map(|line| serde_json::from_str(&line).unwrap())
    }

    /// Asks it to end, as a service manager does.
    pub(crate) fn terminate(&self) {
        terminate(&self.process);
    }

    pub(crate) fn put(&self, line: impl std::fmt::Display) {
        writeln!(self.process.stdin.as_ref().unwrap(), "{line}").unwrap();
    }

    fn request(&self, method: &str, params: Value) -> Value {
        self.put(json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }));
        self.next().unwrap()
    }

    fn initialize(&self) -> Value {
        let client = json!({ "name": "test", "version": "1" });
        self.request(
            "initialize",
            json!({ "protocolVersion": "2025-11-25", "capabilities": {}, "clientInfo": client }),
        )
    }

    pub(crate) fn initialized(self) -> Self {
        assert_eq!(self.initialize()["result"]["serverInfo"]["name"], "tom");
        self.put(json!({ "jsonrpc": "2.0", "method": "notifications/initialized" }));
        self
    }

    fn tools(&self) -> Vec<Value> {
        self.request("tools/list", json!({}))["result"]["tools"]
            .as_array()
            .unwrap()
            .clone()
    }

    fn tool_names(&self) -> Vec<String> {
        self.tools()
            .iter()
            .map(|tool| tool["name"].as_str().unwrap().to_owned())
            .collect()
    }

    pub(crate) fn call(&self, name: &str, arguments: Value) -> Value {
        self.request(
            "tools/call",
            json!({ "name": name, "arguments": arguments }),
        )
    }

    /// A tool's result, which has to fit its schema.
    pub(crate) fn result(&self, name: &str, arguments: Value) -> Value {
        let answer = self.call(name, arguments);
        assert_eq!(answer["result"]["isError"], false, "{answer}");
        let tool = self
            .tools()
            .into_iter()
            .find(|tool| tool["name"] == name)
            .unwrap();
        let result = &answer["result"]["structuredContent"];
        jsonschema::validate(&tool["outputSchema"], result).unwrap();
        result.clone()
    }

    pub(crate) fn exit_code(&mut self) -> Option<i32> {
        crate::common::wait_for("the command's end", || {
            self.process.try_wait().unwrap().is_some()
        });
        self.process.wait().unwrap().code()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn terminate(process: &Child) {
    let id = rustix::process::Pid::from_child(process);
    rustix::process::kill_process(id, rustix::process::Signal::TERM).unwrap();
}

/// A command whose stderr is kept.
struct Logged {
    command: Running,
    log: std::path::PathBuf,
}

impl Logged {
    fn start(dir: &Dir, name: &str, args: &[&str]) -> Self {
        std::fs::create_dir_all(dir.path()).unwrap();
        let log = dir.path().join(format!("{name}.log"));
        let mut command = tom();
        command.stderr(std::fs::File::create(&log).unwrap());
        let command = Running::spawn(command, dir, args);
        Self { command, log }
    }

    /// Waits until it has said these words so many times.
    fn wait_for(&self, words: &str, times: usize) {
        let what = format!("`{words}` in {}", self.log.display());
        crate::common::wait_for(&what, || {
            let log = std::fs::read_to_string(&self.log).unwrap();
            log.matches(words).count() >= times
        });
    }
}

pub(crate) fn is_running(process_id: &str) -> bool {
    let ps = Command::new("ps")
        .args(["-o", "stat=", "-p", process_id])
        .output();
    let state = ps.unwrap().stdout;
    state.trim_ascii().first().is_some_and(|it| *it != b'Z')
}
