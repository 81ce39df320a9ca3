//! One process of the demo.

use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, anyhow};
use serde::Deserialize;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child as Process, Command};
use tom::Address;
use tom::api::reply::Counters;
use tom::api::{Hex, Id, request};
use tom::local_api::answers::Delivery;
use tom::local_api::status::Status;

use super::ears::{Ears, States};
use super::{PATIENCE, Stage};
use crate::shared::control::{Answer, Call, Connection, Request};
use crate::shared::output::say;

/// A running `tom node`. Dropping it kills the process, by its id.
#[derive(Debug)]
pub(crate) struct Child {
    pub(crate) name: String,
    pub(crate) dir: PathBuf,
    pub(crate) address: Address,
    /// `ADDRESS@HOST:PORT` for others.
    pub(crate) peer: String,
    process: Process,
    /// The node ends when this is closed.
    _stdin: std::io::PipeWriter,
}

/// The first line of `tom --json node`.
#[derive(Deserialize)]
struct FirstLine {
    ready: Ready,
}

#[derive(Deserialize)]
struct Ready {
    address: tom::api::Address,
    peer: String,
}

/// The outcome of a child's message.
#[derive(Clone, Debug)]
pub(crate) struct Sent {
    pub(crate) id: String,
    pub(crate) state: String,
    pub(crate) delivered: bool,
    /// By the sender's own clock.
    pub(crate) took: Duration,
}

impl Child {
    /// Starts a node with these arguments and waits until it says that it is ready.
    pub(crate) async fn start(stage: &Stage, name: &str, args: &[&str]) -> anyhow::Result<Self> {
        Self::launch(stage, name, &["--log", "trace", "node", "--closed"], args).await
    }

    /// The same for a node of the open network. It finds no node but the seeds in its arguments.
    pub(crate) async fn start_open(
        stage: &Stage,
        name: &str,
        args: &[&str],
    ) -> anyhow::Result<Self> {
        let command = ["node", "--no-lan", "--no-port-mapping"];
        Self::launch(stage, name, &command, args).await
    }

    async fn launch(
        stage: &Stage,
        name: &str,
        command: &[&str],
        args: &[&str],
    ) -> anyhow::Result<Self> {
        let dir = stage.root.join(name);
        tom::private_dir(&dir)?;
        let log = std::fs::File::create(dir.join("log"))?;
        let (its_stdin, stdin) = std::io::pipe()?;
        let mut process = Command::new(&stage.exe)
            .arg("--data")
            .arg(&dir)
            .arg("--json")
            .args(command)
            .args(["--with-parent", "--listen", "127.0.0.1:0"])
            .args(args)
            .env_remove("TOM_DATA")
            .env_remove("TOM_NO_STORE")
            .stdin(its_stdin)
            .stdout(Stdio::piped())
            .stderr(log)
            .kill_on_drop(true)
            .spawn()
            .context("cannot start a process")?;
        let line = first_line(&mut process, name).await?;
        let FirstLine { ready } =
            serde_json::from_str(&line).with_context(|| format!("{name} printed no address"))?;
        Ok(Self {
            name: name.into(),
            dir,
            address: ready.address.0,
            peer: ready.peer,
            process,
            _stdin: stdin,
        })
    }

    /// Its process id.
    pub(crate) fn pid(&self) -> u32 {
        self.process.id().unwrap_or(0)
    }

    /// Where it listens, as `HOST:PORT`.
    pub(crate) fn place(&self) -> &str {
        self.peer.split_once('@').map_or("", |(_, place)| place)
    }

    /// Opens a control connection.
    pub(crate) async fn open(&self) -> anyhow::Result<Connection> {
        Connection::open(&self.dir)
            .await?
            .ok_or_else(|| anyhow!("{} does not answer on its control socket", self.name))
    }

    /// Makes one request of the engine's vocabulary.
    pub(crate) async fn call<R: Call>(&self, request: R) -> anyhow::Result<R::Reply> {
        self.in_time(self.open().await?.call(request)).await
    }

    /// Tells a relay that was started with `--adversary` how to misbehave.
    pub(crate) async fn misbehave(&self, how: &str) -> anyhow::Result<()> {
        let request = Request::Misbehave { how: how.into() };
        self.in_time(self.open().await?.tell(&request)).await
    }

    pub(crate) async fn status(&self) -> anyhow::Result<Status> {
        self.in_time(self.open().await?.status()).await
    }

    async fn in_time<T>(
        &self,
        answer: impl Future<Output = anyhow::Result<T>>,
    ) -> anyhow::Result<T> {
        let answer = tokio::time::timeout(PATIENCE, answer).await;
        answer.map_err(|_| anyhow!("{} does not answer", self.name))?
    }

    /// Has it send a text, and waits for the proof for at most `wait`.
    pub(crate) async fn send(
        &self,
        to: Address,
        text: &str,
        wait: Duration,
    ) -> anyhow::Result<Sent> {
        let mut connection = self.open().await?;
        send_over(&mut connection, to, text, wait).await
    }

    /// Has it send a text, without waiting for the proof. Without a `life` the message gets the longest.
    pub(crate) async fn submit(
        &self,
        to: Address,
        text: &str,
        life: Option<Duration>,
    ) -> anyhow::Result<Id> {
        let life_s = life.map(|life| life.as_secs());
        let submit = request::Submit::new(to.into(), Hex(text.into())).life_s(life_s);
        Ok(self.call(submit).await?.id)
    }

    /// Whether it calls one of its messages delivered. That is never taken back, so false means "not so far".
    pub(crate) async fn calls_delivered(&self, id: Id) -> anyhow::Result<bool> {
        let path = self.call(request::Path::new(id)).await?;
        let path = path.with_context(|| format!("{} has forgotten its message", self.name))?;
        let state = path.state.to_string();
        Ok(state == "delivered" || state == "read")
    }

    /// Starts receiving its messages.
    pub(crate) async fn ears(&self) -> anyhow::Result<Ears> {
        Ears::open(self.open().await?).await
    }

    /// Starts recording the states of its messages.
    pub(crate) async fn states(&self) -> anyhow::Result<States> {
        States::open(self.open().await?).await
    }

    /// What it has counted so far.
    pub(crate) async fn counters(&self) -> anyhow::Result<Counters> {
        Ok(self.status().await?.counters)
    }

    /// How often it has counted the drop with this number.
    pub(crate) async fn drops(&self, number: u8) -> anyhow::Result<u64> {
        let status = self.status().await?;
        let counted = status.drops.iter().find(|drop| drop.number == number);
        Ok(counted.map_or(0, |drop| drop.count))
    }

    /// The addresses it has links with now.
    pub(crate) async fn neighbours(&self) -> anyhow::Result<Vec<String>> {
        let links = self.status().await?.links;
        Ok(links.into_iter().map(|link| link.peer).collect())
    }

    /// Waits until it has links with `count` others.
    pub(crate) async fn linked(&self, count: usize) -> anyhow::Result<()> {
        let what = format!("{} getting {count} links", self.name);
        super::until(&what, || async {
            let mut peers = self.neighbours().await?;
            peers.sort();
            peers.dedup();
            Ok((peers.len() >= count).then_some(()))
        })
        .await
    }

    /// Suspends it.
    pub(crate) fn stop(&self) -> anyhow::Result<()> {
        self.suspend(true)
    }

    /// Resumes it.
    pub(crate) fn go_on(&self) -> anyhow::Result<()> {
        self.suspend(false)
    }

    /// Shuts it down, and waits until its process has ended.
    pub(crate) async fn leave(mut self) -> anyhow::Result<()> {
        let mut connection = self.open().await?;
        self.in_time(connection.tell(&Request::Shutdown)).await?;
        let ended = tokio::time::timeout(PATIENCE, self.process.wait()).await;
        ended.map_err(|_| anyhow!("{} does not end", self.name))??;
        Ok(())
    }

    /// Kills it without a shutdown.
    pub(crate) async fn kill(&mut self) -> anyhow::Result<()> {
        self.process
            .kill()
            .await
            .with_context(|| format!("cannot kill {}", self.name))
    }

    #[cfg(not(unix))]
    fn suspend(&self, suspend: bool) -> anyhow::Result<()> {
        let byte = if suspend {
            crate::shared::system::ending::SUSPEND
        } else {
            0
        };
        std::io::Write::write_all(&mut &self._stdin, &[byte])?;
        // Nothing tells when the node has read it.
        std::thread::sleep(Duration::from_millis(50));
        Ok(())
    }

    #[cfg(unix)]
    fn suspend(&self, suspend: bool) -> anyhow::Result<()> {
        use rustix::process::{Pid, Signal};
        let signal = if suspend { Signal::STOP } else { Signal::CONT };
        let pid = i32::try_from(self.pid()).ok().and_then(Pid::from_raw);
        let pid = pid.ok_or_else(|| anyhow!("{} has ended", self.name))?;
        rustix::process::kill_process(pid, signal)
            .with_context(|| format!("cannot signal {}", self.name))
    }
}

/// Sends a text through a control connection.
pub(crate) async fn send_over(
    connection: &mut Connection,
    to: Address,
    text: &str,
    wait: Duration,
) -> anyhow::Result<Sent> {
    let wait_ms = u64::try_from(wait.as_millis()).unwrap_or(u64::MAX);
    let request = Request::Send {
        port: None,
        life_s: None,
        require_hybrid: false,
        trace: false,
        quiet: false,
        automatic: false,
        tag: None,
        to: to.to_string(),
        hex: say::hex(text.as_bytes()),
        wait_ms,
    };
    connection.put(&request).await?;
    let _accepted = next_delivery(connection, wait).await?;
    let last = next_delivery(connection, wait).await?.typed;
    Ok(Sent {
        id: last.id,
        state: last.state,
        delivered: last.delivered,
        took: Duration::from_micros(last.us),
    })
}

async fn next_delivery(
    connection: &mut Connection,
    wait: Duration,
) -> anyhow::Result<Answer<Delivery>> {
    let answer = tokio::time::timeout(wait + PATIENCE, connection.answer()).await;
    let answer = answer.map_err(|_| anyhow!("the sender does not answer"))??;
    answer.context("the sender hung up")
}

/// The first line a child prints.
pub(crate) async fn first_line(process: &mut Process, name: &str) -> anyhow::Result<String> {
    let out = process.stdout.take().context("a child has no stdout")?;
    let mut lines = BufReader::new(out).lines();
    let line = tokio::time::timeout(PATIENCE, lines.next_line())
        .await
        .map_err(|_| anyhow!("{name} does not get ready"))??;
    line.ok_or_else(|| anyhow!("{name} ended instead of getting ready"))
}
