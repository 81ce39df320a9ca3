//! A node and the reader of its messages, over all their lives.

use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use super::tally::Tally;
use crate::common::lab::Lab;
use crate::common::timed::assert_within;
use crate::common::{Dir, Node, status, wait_for_listener};

/// For a reader to see that its node has gone.
const ENDS: Duration = Duration::from_secs(10);
const HANGS: Duration = Duration::from_secs(60);

/// How a node ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum End {
    /// As with a power cut.
    Killed,
    /// As with a shutdown.
    Told,
}

pub(crate) struct Friend {
    at: usize,
    pub(crate) dir: Dir,
    backup: PathBuf,
    backed_up: bool,
    machine: String,
    pub(crate) address: String,
    node: Option<Node>,
    reader: Option<(Child, JoinHandle<()>)>,
    /// When it said that it is ready.
    pub(crate) began: Instant,
    /// When it comes back, if it is off.
    back: Option<Instant>,
    clock: PathBuf,
    /// Seconds that its clock is wrong.
    pub(crate) ahead: i64,
    shim: Option<PathBuf>,
    tally: Arc<Tally>,
}

impl Friend {
    pub(crate) fn new(
        lab: &Lab,
        at: usize,
        tools: &Dir,
        shim: Option<&Path>,
        tally: Arc<Tally>,
    ) -> Self {
        let machine = lab.machine(at as u8);
        let clock = tools.path().join(format!("clock-{at}"));
        fs::write(&clock, 0_i64.to_ne_bytes()).unwrap();
        Self {
            at,
            dir: Dir::new(&machine),
            backup: tools.path().join(format!("backup-{at}")),
            backed_up: false,
            machine,
            address: String::new(),
            node: None,
            reader: None,
            began: Instant::now(),
            back: None,
            clock,
            ahead: 0,
            shim: shim.map(Path::to_owned),
            tally,
        }
    }

    /// The program on this friend's machine, by its clock.
    fn tom(&self) -> Command {
        let mut command = Command::new("ip");
        command
            .args(["netns", "exec", &self.machine])
            .arg(env!("CARGO_BIN_EXE_tom"))
            .env_remove("TOM_DATA")
            .stdin(Stdio::null());
        if let Some(shim) = &self.shim {
            command.env("LD_PRELOAD", shim).env("CLOCK", &self.clock);
        }
        command
    }

    pub(crate) fn start(&mut self, args: &[&str]) {
        let mut command = self.tom();
        let mut args = args.to_vec();
        let tape;
        if let Ok(dir) = std::env::var("TOM_CHAOS_LOG") {
            let log = Path::new(&dir).join(format!("{}.log", self.at));
            let log = File::options().create(true).append(true).open(log).unwrap();
            command.stderr(log);
            let life = self.tally.begin.elapsed().as_secs();
            tape = format!("{dir}/{}-{life}.tape", self.at);
            args.extend(["--log", "debug", "--tape", &tape, "--tape-size", "67108864"]);
        }
        let node = Node::spawn(command, &self.dir, &args);
        self.address = node.address().to_owned();
        self.node = Some(node);
        self.began = Instant::now();
        let mut reader = self
            .tom()
            .args(["--json", "--data", self.dir.text(), "listen"])
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let lines = BufReader::new(reader.stdout.take().unwrap()).lines();
        let (at, tally) = (self.at, self.tally.clone());
        let reads = std::thread::spawn(move || {
            for line in lines.map_while(Result::ok) {
                let message: Value = serde_json::from_str(&line).unwrap();
                tally.read(at, &message);
            }
        });
        self.reader = Some((reader, reads));
        wait_for_listener(&self.dir);
    }

    pub(crate) fn stop(&mut self, how: End) {
        let mut node = self.node.take().unwrap();
        if how == End::Told {
            let pid = Pid::from_child(&node.process);
            kill_process(pid, Signal::TERM).unwrap();
            node.process.wait().unwrap();
        }
        let when = Instant::now();
        drop(node);
        let (mut reader, reads) = self.reader.take().unwrap();
        while reader.try_wait().unwrap().is_none() {
            assert!(when.elapsed() < HANGS, "a reader goes on without its node");
            std::thread::sleep(Duration::from_millis(10));
        }
        assert_within("a reader ends", when.elapsed(), ENDS);
        reads.join().unwrap();
        self.tally.stopped(self.at, how, when);
    }

    pub(crate) fn is_off(&self) -> bool {
        self.back.is_some()
    }

    /// Starts it if its time has come.
    pub(crate) fn wake(&mut self) {
        if self.back.is_some_and(|back| back <= Instant::now()) {
            self.back = None;
            self.start(&[]);
        }
    }

    pub(crate) fn leave(&mut self, how: End, off: Duration) {
        self.tally
            .note(self.at, &format!("{how:?}, off for {off:?}"));
        self.stop(how);
        self.back = Some(Instant::now() + off);
    }

    /// Copies the data folder, or puts the last copy in its place.
    pub(crate) fn back_up_or_put_back(&mut self, off: Duration) {
        let what = if self.backed_up {
            "put back"
        } else {
            "backed up"
        };
        self.tally.note(self.at, what);
        self.leave(End::Told, off);
        if self.backed_up {
            fs::remove_dir_all(self.dir.path()).unwrap();
            copy(&self.backup, self.dir.path());
            fs::remove_dir_all(&self.backup).unwrap();
            self.tally.put_back(self.at);
        } else {
            copy(self.dir.path(), &self.backup);
            self.tally.backed_up(self.at);
        }
        self.backed_up = !self.backed_up;
    }

    /// Sets the clock while all goes on.
    pub(crate) fn set_clock(&mut self, ahead: i64) {
        self.tally.note(self.at, &format!("clock {ahead} s ahead"));
        // In place: the processes that run see it.
        let clock = File::options().write(true).open(&self.clock).unwrap();
        std::os::unix::fs::FileExt::write_all_at(&clock, &ahead.to_ne_bytes(), 0).unwrap();
        self.ahead = ahead;
    }

    pub(crate) fn invite(&self) -> String {
        let (code, out, err) = self.dir.run(&["invite"]);
        assert_eq!(code, 0, "{err}");
        out.trim().to_owned()
    }

    /// Writes beside its log what it says of itself.
    pub(crate) fn tell(&self) {
        let Ok(dir) = std::env::var("TOM_CHAOS_LOG") else {
            return;
        };
        for what in ["status", "outbox"] {
            let (_, out, err) = self.dir.run(&["--json", what]);
            fs::write(format!("{dir}/{}.{what}", self.at), out + &err).unwrap();
        }
    }

    /// With whom it is linked.
    pub(crate) fn links(&self) -> Vec<String> {
        let links = status(&self.dir)["links"].clone();
        let links = links.as_array().unwrap().iter();
        links
            .map(|it| it["peer"].as_str().unwrap().to_owned())
            .collect()
    }
}

fn copy(from: &Path, to: &Path) {
    let copied = Command::new("cp").arg("-a").arg(from).arg(to).status();
    assert!(copied.unwrap().success());
}
