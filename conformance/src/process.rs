//! Runs a port as a subprocess. Each request must get one line back in time. Spec CNF-1.

mod group;

use std::io::{BufRead, BufReader, Read, Write};
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, TryRecvError, sync_channel};
use std::time::Duration;

use jsonschema::Validator;
use serde_json::{Map, Value};

pub(crate) use group::Group;

/// The longest line a port may write, in bytes.
const LONGEST: u64 = 4 << 20;
/// How many unread lines are buffered. A correct port never has more than one.
const WAITING: usize = 16;

/// A failure of the port's process, as opposed to a wrong reply.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Fault {
    /// It could not be started.
    #[error("the port does not start: {0}")]
    Start(String),
    /// No answer in time.
    #[error("the port did not answer within {} ms", .0.as_millis())]
    Hang(Duration),
    /// It is gone.
    #[error("the port ended ({0})")]
    Crash(String),
    /// It wrote without being asked, or wrote too long a line.
    #[error("the port writes without being asked, or a line of over {LONGEST} bytes")]
    Flood,
    /// Its output is not a valid reply.
    #[error("the port wrote no answer: {0}")]
    Rubbish(String),
    /// Its reply to `hello` claims nothing that the suite can test.
    #[error("the port claims {0}")]
    Claim(String),
}

/// A running port.
#[derive(Debug)]
pub(crate) struct Process {
    group: Group,
    /// A separate thread writes these, so a port that does not read cannot block the runner.
    requests: Option<SyncSender<String>>,
    lines: Receiver<Vec<u8>>,
    schema: Validator,
    patience: Duration,
    next: u64,
    /// Whether each request so far got one line with its `id`.
    in_step: bool,
}

/// The schema of replies.
const REPLY: &str = include_str!("../schema/reply.json");

impl Process {
    /// Starts a port. `command` is split into words as a shell would.
    ///
    /// # Errors
    /// It does not start.
    pub(crate) fn start(command: &str, patience: Duration) -> Result<Self, Fault> {
        let fault = |error: &dyn std::fmt::Display| Fault::Start(error.to_string());
        let words = shell_words::split(command).map_err(|error| fault(&error))?;
        let (program, arguments) = words
            .split_first()
            .ok_or_else(|| Fault::Start("the command is empty".to_owned()))?;
        let schema: Value = serde_json::from_str(REPLY).map_err(|error| fault(&error))?;
        let schema = jsonschema::validator_for(&schema).map_err(|error| fault(&error))?;
        let mut command = Command::new(program);
        command
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let mut group =
            Group::spawn(&mut command).map_err(|error| fault(&format!("{program}: {error}")))?;
        let stdout = group.child.stdout.take();
        let requests = group.child.stdin.take().map(|mut stdin| {
            let (requests, waiting) = sync_channel::<String>(1);
            std::thread::spawn(move || {
                for line in waiting {
                    if stdin.write_all(line.as_bytes()).is_err() || stdin.flush().is_err() {
                        break;
                    }
                }
            });
            requests
        });
        let (sender, lines) = sync_channel(WAITING);
        std::thread::spawn(move || {
            let Some(stdout) = stdout else {
                return;
            };
            let mut stdout = BufReader::new(stdout);
            loop {
                let mut line = Vec::new();
                let read = (&mut stdout).take(LONGEST + 1).read_until(b'\n', &mut line);
                if !matches!(read, Ok(1..)) || sender.send(line).is_err() {
                    break;
                }
            }
        });
        Ok(Self {
            group,
            requests,
            lines,
            schema,
            patience,
            next: 1,
            in_step: true,
        })
    }

    /// Sends a request and waits for the reply. After a fault the process may be unusable.
    ///
    /// # Errors
    /// No valid reply came in time.
    pub(crate) fn ask(&mut self, request: &Map<String, Value>) -> Result<Value, Fault> {
        let mut request = request.clone();
        self.in_step = false;
        match self.lines.try_recv() {
            Ok(_) => return Err(Fault::Flood),
            Err(TryRecvError::Empty) => {}
            Err(TryRecvError::Disconnected) => return Err(self.ended()),
        }
        let id = self.next;
        self.next += 1;
        request.insert("id".to_owned(), id.into());
        let mut line = Value::Object(request).to_string();
        line.push('\n');
        let given = self
            .requests
            .as_ref()
            .map(|requests| requests.try_send(line));
        if !matches!(given, Some(Ok(()))) {
            return Err(self.ended());
        }
        let line = match self.lines.recv_timeout(self.patience) {
            Ok(line) => line,
            Err(RecvTimeoutError::Timeout) => return Err(Fault::Hang(self.patience)),
            Err(RecvTimeoutError::Disconnected) => return Err(self.ended()),
        };
        if line.len() as u64 > LONGEST {
            return Err(Fault::Flood);
        }
        let mut reply: Value = serde_json::from_slice(&line).map_err(|error| {
            let shown: String = String::from_utf8_lossy(&line).chars().take(80).collect();
            Fault::Rubbish(format!("{error}: `{}`", shown.trim_end()))
        })?;
        if reply["id"] != id {
            return Err(Fault::Rubbish(format!("`id` is {}, not {id}", reply["id"])));
        }
        self.in_step = true;
        if let Some(fields) = reply.as_object_mut() {
            // `null` stands for an absent value.
            fields.retain(|_, value| !value.is_null());
            // A port may notice only while it writes a reply that it has none.
            let ends = ["unsupported", "error"];
            if let Some(end) = ends.into_iter().find(|end| fields.contains_key(*end)) {
                fields.retain(|name, _| name == end || name == "id");
            }
        }
        match self.malformed(&reply) {
            Some(why) => Err(Fault::Rubbish(why)),
            None => Ok(reply),
        }
    }

    /// Whether it can be asked again. It can after a reply that was only malformed.
    pub(crate) const fn is_usable(&self) -> bool {
        self.in_step
    }

    /// Why a reply does not match the schema, with the name of the field.
    fn malformed(&self, reply: &Value) -> Option<String> {
        if self.schema.is_valid(reply) {
            return None;
        }
        for error in self.schema.iter_errors(reply) {
            let path = error.instance_path().to_string();
            if let Some(field) = path.strip_prefix('/') {
                return Some(format!("`{}`: {error}", field.replace('/', ".")));
            }
        }
        let fields = reply
            .as_object()
            .map(|fields| Vec::from_iter(fields.keys()));
        Some(format!(
            "the fields {:?} do not make exactly one kind of reply; that to a step needs `verdict` and `out`, \
             and that to `hello` needs `name`, `version`, `language`, `spec` and `profiles`",
            fields.unwrap_or_default()
        ))
    }

    fn ended(&mut self) -> Fault {
        // Its output is closed. Wait briefly for the exit status.
        for _ in 0..300 {
            if let Ok(Some(status)) = self.group.child.try_wait() {
                return Fault::Crash(status.to_string());
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        Fault::Crash("it closed its output and runs on".to_owned())
    }
}

/// Gives the port a moment to end by itself, before its group is killed.
impl Drop for Process {
    fn drop(&mut self) {
        drop(self.requests.take());
        for _ in 0..20 {
            if matches!(self.group.child.try_wait(), Ok(Some(_))) {
                return;
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}
