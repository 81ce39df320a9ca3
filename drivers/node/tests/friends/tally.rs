//! What was written, what its sender was told, and what was read.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::friend::End;

/// How long a writer waits for the proof before it writes the next message.
const PROOF_MS: u64 = 5_000;
/// What was read is written down by then: a node that is killed earlier hands it out again, under the same id.
const TAKEN: Duration = Duration::from_secs(2);

#[derive(Debug)]
struct Written {
    from: usize,
    to: usize,
    id: String,
    begun: Instant,
    proven: Option<Instant>,
    read: Vec<(Instant, String)>,
}

/// A node that went on from a backup.
#[derive(Debug)]
struct PutBack {
    at: usize,
    copied: Instant,
    stopped: Instant,
}

#[derive(Debug, Default)]
struct All {
    messages: BTreeMap<String, Written>,
    put_back: Vec<PutBack>,
    killed: Vec<(usize, Instant)>,
    stopped: BTreeMap<usize, Instant>,
    copied: BTreeMap<usize, Instant>,
    count: u64,
}

#[derive(Debug)]
pub(crate) struct Tally {
    pub(crate) begin: Instant,
    all: Mutex<All>,
}

impl Tally {
    pub(crate) fn new() -> Self {
        Self {
            begin: Instant::now(),
            all: Mutex::default(),
        }
    }

    pub(crate) fn note(&self, at: usize, what: &str) {
        eprintln!(
            "{:8.3} node {at}: {what}",
            self.begin.elapsed().as_secs_f64()
        );
    }

    /// Writes a message as `tom send` does, if a node runs there: the command would become one.
    pub(crate) fn write(&self, dir: &Path, (from, to): (usize, usize), person: &str) {
        let Ok(mut node) = UnixStream::connect(dir.join("control")) else {
            return;
        };
        let begun = Instant::now();
        let text = {
            let mut all = self.all.lock().unwrap();
            all.count += 1;
            format!("{} from {from} to {to}", all.count)
        };
        let hex: String = text.bytes().map(|byte| format!("{byte:02x}")).collect();
        let request = json!({ "do": "send", "to": person, "hex": hex, "wait_ms": PROOF_MS });
        if node.write_all(format!("{request}\n").as_bytes()).is_err() {
            return;
        }
        let mut answers = BufReader::new(node).lines().map_while(Result::ok);
        // A node that ends in between may have accepted it or not.
        let Some(accepted) = answers.next() else {
            return;
        };
        let accepted: Value = serde_json::from_str(&accepted).unwrap();
        let Some(id) = accepted["id"].as_str() else {
            eprintln!("{text}: {accepted}");
            return;
        };
        let written = || Written {
            from,
            to,
            id: id.to_owned(),
            begun,
            proven: None,
            read: Vec::new(),
        };
        {
            let mut all = self.all.lock().unwrap();
            let message = all.messages.entry(text.clone()).or_insert_with(written);
            message.id = id.to_owned();
            message.begun = begun;
        }
        let last = answers.next();
        let last: Option<Value> = last.map(|it| serde_json::from_str(&it).unwrap());
        if last.is_some_and(|it| it["delivered"] == true) {
            let mut all = self.all.lock().unwrap();
            all.messages.get_mut(&text).unwrap().proven = Some(Instant::now());
        }
    }

    pub(crate) fn read(&self, at: usize, message: &Value) {
        let field = |name: &str| message[name].as_str().unwrap().to_owned();
        let mut all = self.all.lock().unwrap();
        let now = Instant::now();
        let text = field("text");
        let from = text.split(' ').nth(2).unwrap().parse().unwrap();
        // It may be read before its sender is told that it is accepted, or without that.
        let written = || Written {
            from,
            to: at,
            id: String::new(),
            begun: now,
            proven: None,
            read: Vec::new(),
        };
        let written = all.messages.entry(text).or_insert_with(written);
        written.read.push((now, field("id")));
    }

    pub(crate) fn stopped(&self, at: usize, how: End, when: Instant) {
        let mut all = self.all.lock().unwrap();
        all.stopped.insert(at, when);
        if how == End::Killed {
            all.killed.push((at, when));
        }
    }

    pub(crate) fn backed_up(&self, at: usize) {
        let mut all = self.all.lock().unwrap();
        let when = all.stopped[&at];
        all.copied.insert(at, when);
    }

    pub(crate) fn put_back(&self, at: usize) {
        let mut all = self.all.lock().unwrap();
        let (copied, stopped) = (all.copied[&at], all.stopped[&at]);
        all.put_back.push(PutBack {
            at,
            copied,
            stopped,
        });
    }

    /// Whether something accepted has not been read and may still be.
    pub(crate) fn waits(&self) -> bool {
        let all = self.all.lock().unwrap();
        all.messages
            .values()
            .any(|it| it.read.is_empty() && !all.went_with_records(it))
    }

    /// Counts what cannot but go or come again, and fails with the rest.
    pub(crate) fn judge(&self) {
        let all = self.all.lock().unwrap();
        let (mut faults, mut gone, mut restored, mut killed) = (Vec::new(), 0, 0, 0);
        for (text, it) in &all.messages {
            if it.read.is_empty() {
                if all.went_with_records(it) {
                    gone += 1;
                } else {
                    faults.push(self.tell("never read", text, it));
                }
            }
            for pair in it.read.windows(2) {
                let [(first, id), (second, other)] = pair else {
                    continue;
                };
                if id == other && all.was_put_back(it.to, *first, *second) {
                    restored += 1;
                } else if id == other && all.was_killed(it.to, *first) {
                    killed += 1;
                } else {
                    faults.push(self.tell("read twice", text, it));
                }
            }
        }
        eprintln!(
            "{} messages; {gone} went with records that were replaced; again, under the same id, came {restored} \
             to nodes put back and {killed} to nodes killed while they were read",
            all.messages.len()
        );
        let (count, faults) = (faults.len(), faults.join("\n"));
        assert!(count == 0, "{count} faults:\n{faults}");
    }

    /// What became of a message, by the seconds of the notes.
    fn tell(&self, what: &str, text: &str, it: &Written) -> String {
        let at = |when: Instant| when.duration_since(self.begin).as_secs_f32();
        let read = it.read.iter().map(|(when, _)| at(*when));
        let (begun, proven, read) = (at(it.begun), it.proven.map(at), read.collect::<Vec<_>>());
        let id = &it.id;
        format!(
            "{what}: `{text}`, {id}: written at {begun}, proven at {proven:?}, read at {read:?}"
        )
    }
}

impl All {
    /// Whether a node went on from a copy that does not know of the first reading. If the message was in it, unread,
    /// or has a sender who has no proof, it comes again.
    fn was_put_back(&self, node: usize, first: Instant, second: Instant) -> bool {
        self.put_back.iter().any(|back| {
            let copied_before = back.copied < first + TAKEN;
            back.at == node
                && copied_before
                && first < back.stopped + TAKEN
                && back.stopped < second
        })
    }

    /// Whether a node was killed before it could write down that the message was read.
    fn was_killed(&self, node: usize, first: Instant) -> bool {
        let mut killed = self.killed.iter().filter(|(at, _)| *at == node);
        killed.any(|(_, when)| first < *when + TAKEN && *when < first + TAKEN)
    }

    /// Whether the only records of an unread message were replaced by older ones: those of its recipient, who had
    /// it already, or, if nothing proves that, those of its sender.
    fn went_with_records(&self, it: &Written) -> bool {
        self.put_back.iter().any(|back| {
            let had_it = back.at == it.to && it.proven.is_none_or(|proven| back.copied < proven);
            let wrote_it = back.at == it.from && it.proven.is_none() && back.copied < it.begun;
            it.begun < back.stopped && (had_it || wrote_it)
        })
    }
}
