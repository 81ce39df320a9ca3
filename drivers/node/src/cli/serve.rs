//! The running node's side of the control socket.

mod streams;

use std::fs::Permissions;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, anyhow};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::unix::OwnedWriteHalf;
use tokio::net::{UnixListener, UnixSocket, UnixStream};
use tokio::sync::watch;
use tom::adversary::{Adversary, Mischief};
use tom::{Address, Client, DeliveryId, MessageId, MessagePath, Outgoing};

use super::control::{Request, socket};
use super::{WrongInput, say};
use streams::{events, follow, listen};

/// A request longer than this is refused.
const MAX_REQUEST: usize = 256 << 10;
/// Connections that wait to be accepted.
const BACKLOG: u32 = 128;
/// The pause after a failed accept.
const ACCEPT_AGAIN: Duration = Duration::from_secs(1);
/// How long shutdown waits for a reader to confirm its message.
const READS: Duration = Duration::from_secs(2);

/// The socket file, removed when the node ends.
#[derive(Debug)]
pub(crate) struct Control {
    path: PathBuf,
    task: tokio::task::AbortHandle,
    ends: Ends,
}

/// True closes the connections that stream messages. Only those subscribe.
type Ends = Arc<watch::Sender<bool>>;

impl Control {
    /// Stops streaming and waits for pending confirmations, so that no message is delivered again.
    pub(crate) async fn end(self) {
        self.ends.send_replace(true);
        let _who_hangs_gets_it_again = tokio::time::timeout(READS, self.ends.closed()).await;
    }
}

impl Drop for Control {
    fn drop(&mut self) {
        self.ends.send_replace(true);
        self.task.abort();
        let _ = std::fs::remove_file(&self.path);
    }
}

/// Locks the data directory. Fails if another node uses it.
pub(crate) fn claim(dir: &Path) -> anyhow::Result<UnixListener> {
    tom::private_dir(dir).with_context(|| format!("cannot make {}", dir.display()))?;
    let path = socket(dir);
    let bind = || {
        let socket = UnixSocket::new_stream()?;
        socket.bind(&path)?;
        // The directory may be open to others. Nobody connects before `listen`.
        std::fs::set_permissions(&path, Permissions::from_mode(0o600))?;
        socket.listen(BACKLOG)
    };
    let listener = match bind() {
        Err(error) if error.kind() == io::ErrorKind::AddrInUse => {
            if std::os::unix::net::UnixStream::connect(&path).is_ok() {
                return Err(anyhow!(
                    "a node runs with the files in {} already; use it (`tom status`), end it, or \
                     give --data another directory",
                    dir.display()
                ));
            }
            // Left behind by a node that was killed.
            std::fs::remove_file(&path)?;
            bind()
        }
        other => other,
    };
    listener.with_context(|| {
        format!(
            "cannot make the control socket {}; a shorter --data may help",
            path.display()
        )
    })
}

/// Accepts the next connection. Errors such as too many open files are temporary.
pub(crate) async fn accepted<T, F: Future<Output = io::Result<T>>>(accept: impl Fn() -> F) -> T {
    loop {
        match accept().await {
            Ok(connection) => return connection,
            Err(error) => tracing::warn!(%error, "cannot accept a connection now"),
        }
        tokio::time::sleep(ACCEPT_AGAIN).await;
    }
}

/// Answers requests until dropped.
pub(crate) fn serve(
    listener: UnixListener,
    dir: &Path,
    client: Client,
    adversary: Option<Adversary>,
) -> Control {
    let ends = Ends::new(watch::Sender::new(false));
    let running = ends.clone();
    let task = tokio::spawn(async move {
        loop {
            let (stream, _) = accepted(|| listener.accept()).await;
            let (client, adversary) = (client.clone(), adversary.clone());
            let running = running.clone();
            tokio::spawn(async move {
                if let Err(error) = converse(stream, &client, adversary.as_ref(), &running).await {
                    tracing::debug!("control: {error:#}");
                }
            });
        }
    });
    Control {
        path: socket(dir),
        task: task.abort_handle(),
        ends,
    }
}

async fn converse(
    stream: UnixStream,
    client: &Client,
    adversary: Option<&Adversary>,
    running: &Ends,
) -> anyhow::Result<()> {
    let (read, mut write) = stream.into_split();
    let mut lines = BufReader::new(read).lines();
    while let Some(line) = lines.next_line().await? {
        if line.len() > MAX_REQUEST {
            return Ok(());
        }
        let result = match serde_json::from_str(&line) {
            Ok(Request::Listen { from, confirm }) => {
                listen(
                    client,
                    from,
                    confirm,
                    running.subscribe(),
                    &mut lines,
                    &mut write,
                )
                .await
            }
            Ok(Request::Follow {
                to,
                hex,
                life_s,
                trace,
            }) => match outgoing(&to, &hex, life_s, trace) {
                Ok(message) => follow(client, message, &mut lines, &mut write).await,
                Err(error) => Err(error),
            },
            Ok(Request::Events) => events(client, &mut write).await,
            Ok(request) => answer(client, adversary, request, &mut write).await,
            Err(error) => Err(WrongInput(format!("not a request: {error}")).into()),
        };
        if let Err(error) = result {
            let input = super::is_input(&error);
            put(
                &mut write,
                &json!({ "error": format!("{error:#}"), "input": input }),
            )
            .await?;
        }
    }
    Ok(())
}

async fn put(write: &mut OwnedWriteHalf, value: &Value) -> io::Result<()> {
    write.write_all(format!("{value}\n").as_bytes()).await
}

async fn answer(
    client: &Client,
    adversary: Option<&Adversary>,
    request: Request,
    write: &mut OwnedWriteHalf,
) -> anyhow::Result<()> {
    let value = match request {
        Request::Status => super::status::to_json(&client.report().await?),
        Request::Outbox => super::outbox::to_json(&client.outbox().await?),
        Request::Peers => super::peers::to_json(&client.known_peers().await?),
        Request::Anchor { of } => super::anchor::read(client, of).await?,
        Request::SetAnchor { hex } => super::anchor::set(client, &hex).await?,
        Request::LookUp { handle } => {
            client.look_up(parse_handle(&handle)?).await?;
            json!({ "ok": true })
        }
        Request::Send { to, hex, wait_ms } => {
            let to = address(&to)?;
            let bytes = say::unhex(&hex).map_err(WrongInput)?;
            let mut sending = client.submit(Outgoing::new(to, bytes)).await?;
            put(write, &say::delivery(&sending.now())).await?;
            say::delivery(&sending.wait(Duration::from_millis(wait_ms)).await)
        }
        Request::Read { from, id } => {
            let from = address(&from)?;
            let id = DeliveryId {
                sender: from.handle(),
                reference: say::reference(&id)?,
            };
            client.read(from, id).await?;
            json!({ "ok": true })
        }
        Request::Recall { id } => {
            client.recall(sent(&id)?).await?;
            json!({ "ok": true })
        }
        Request::Path { id } => client
            .message_path(sent(&id)?)
            .await?
            .map_or(Value::Null, |report| path(&report)),
        Request::Keep { peer } => {
            client.keep(&parse_peer(&peer)?).await?;
            json!({ "ok": true })
        }
        Request::Dial { peer, retry: true } => {
            let invite = tom::Invite::new(parse_peer(&peer)?, None);
            client.join(invite.clone()).await?;
            json!({ "ok": super::invited::unanswered(client, vec![invite]).await.is_empty() })
        }
        Request::Dial { peer, .. } => {
            json!({ "ok": client.dial(&parse_peer(&peer)?).await? })
        }
        Request::Misbehave { how } => {
            let mischief = mischief(&how)?;
            adversary
                .ok_or_else(|| anyhow!("this node is honest"))?
                .set(mischief);
            json!({ "ok": true })
        }
        Request::Taken
        | Request::Stop
        | Request::Listen { .. }
        | Request::Follow { .. }
        | Request::Events => {
            return Ok(());
        }
    };
    put(write, &value).await?;
    Ok(())
}

/// Parses an address from a request.
pub(crate) fn address(text: &str) -> anyhow::Result<Address> {
    text.parse().map_err(|error| {
        WrongInput(format!(
            "`{text}` is no address: {error}; copy all of it, as `tom id` prints it"
        ))
        .into()
    })
}

fn parse_handle(text: &str) -> Result<tom::Handle, WrongInput> {
    let bytes = say::unhex(text).ok().and_then(|it| it.try_into().ok());
    bytes
        .map(tom::Handle)
        .ok_or(WrongInput("not a handle of 16 digits".into()))
}

fn parse_peer(text: &str) -> Result<tom::Peer, WrongInput> {
    tom::Peer::parse(text).map_err(|error| WrongInput(error.to_string()))
}

fn mischief(how: &str) -> Result<Mischief, WrongInput> {
    match how {
        "swallow" => Ok(Mischief::Swallow),
        "tamper" => Ok(Mischief::Tamper),
        "not" => Ok(Mischief::None),
        _ => Err(WrongInput(format!("`{how}` is no way to misbehave"))),
    }
}

type Lines = tokio::io::Lines<BufReader<tokio::net::unix::OwnedReadHalf>>;

fn outgoing(to: &str, hex: &str, life_s: Option<u64>, trace: bool) -> anyhow::Result<Outgoing> {
    let bytes = say::unhex(hex).map_err(WrongInput)?;
    let mut message = Outgoing::new(address(to)?, bytes);
    if let Some(life) = life_s {
        message = message.lifetime(Duration::from_secs(life));
    }
    Ok(if trace { message.trace() } else { message })
}

/// Finds an outgoing message's id by its first half.
fn sent(id: &str) -> Result<MessageId, WrongInput> {
    let mut bytes = [0; 16];
    let half = say::reference(id)?.0;
    bytes[..half.len()].copy_from_slice(&half);
    Ok(MessageId(bytes))
}

fn path(report: &MessagePath) -> Value {
    let attempts = report.attempts().iter().map(|attempt| {
        json!({
            "neighbour": attempt.neighbour.to_string(),
            "direct": attempt.direct,
            "taken_ms": attempt.taken.map(|span| span.as_millis()),
            "passed_ms": attempt.passed.map(|span| span.as_millis()),
        })
    });
    let relays = report
        .relays()
        .map(|relay| json!({ "relay": say::hex(&relay.handle), "held_ms": relay.ms }));
    json!({
        "id": say::id(report.id.reference()),
        "state": report.state.name(),
        "age_ms": report.age.as_millis(),
        "sends": report.sends,
        "in_session": report.in_session,
        "attempts": attempts.collect::<Vec<_>>(),
        "declared": relays.collect::<Vec<_>>(),
        "backups": report.backups().iter().map(ToString::to_string).collect::<Vec<_>>(),
    })
}
