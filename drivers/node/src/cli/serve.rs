//! The running node's side of the local API.

mod connection;
mod streams;
mod tcp;

use std::fs::Permissions;
use std::io;
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use serde_json::{Value, json};
use tokio::net::{UnixListener, UnixSocket};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tom::adversary::{Adversary, Mischief};
use tom::{Address, Client, DeliveryId, MessageId, MessagePath, Outgoing};

use super::control::{Access, Request, Stream, VERSION, socket};
use super::{WrongInput, say};
use connection::{Connection, MAX_REQUEST};
use streams::{events, follow, listen, send};

/// Connections that wait to be accepted.
const BACKLOG: u32 = 128;
/// The pause after a failed accept.
const ACCEPT_AGAIN: Duration = Duration::from_secs(1);
/// How long shutdown waits for a reader to confirm its message.
const READS: Duration = Duration::from_secs(2);

/// The listeners and their files, removed when the node ends.
#[derive(Debug)]
pub(crate) struct Control {
    dir: PathBuf,
    listeners: JoinSet<()>,
    server: Server,
}

/// What all connections share.
#[derive(Clone, Debug)]
struct Server {
    client: Client,
    adversary: Option<Adversary>,
    /// True closes the connections that stream messages. Only those subscribe.
    ends: Arc<watch::Sender<bool>>,
}

impl Control {
    /// Serves a loopback address too, and returns it with its port.
    pub(crate) async fn open_tcp(&mut self, address: SocketAddr) -> anyhow::Result<SocketAddr> {
        let port = tcp::Port::open(address, &Access::file(&self.dir)).await?;
        let address = port.access.address;
        self.listeners.spawn(port.run(self.server.clone()));
        Ok(address)
    }

    /// Stops streaming and waits for pending confirmations, so that no message is delivered again.
    pub(crate) async fn end(self) {
        self.server.ends.send_replace(true);
        let _who_hangs_gets_it_again = tokio::time::timeout(READS, self.server.ends.closed()).await;
    }
}

impl Drop for Control {
    fn drop(&mut self) {
        self.server.ends.send_replace(true);
        let _ = std::fs::remove_file(Access::file(&self.dir));
        let _ = std::fs::remove_file(socket(&self.dir));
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
    // A node that was killed leaves its file behind.
    let _ = std::fs::remove_file(Access::file(dir));
    let server = Server {
        client,
        adversary,
        ends: Arc::new(watch::Sender::new(false)),
    };
    let mut control = Control {
        dir: dir.to_owned(),
        listeners: JoinSet::new(),
        server: server.clone(),
    };
    control.listeners.spawn(async move {
        loop {
            let (stream, _) = accepted(|| listener.accept()).await;
            let connection = Connection::new(Stream::Left(stream), MAX_REQUEST);
            spawn(server.clone().converse(connection));
        }
    });
    control
}

fn spawn(connection: impl Future<Output = anyhow::Result<()>> + Send + 'static) {
    tokio::spawn(async move {
        if let Err(error) = connection.await {
            tracing::debug!("control: {error:#}");
        }
    });
}

impl Server {
    async fn converse(self, mut connection: Connection) -> anyhow::Result<()> {
        while let Some(line) = connection.next_line().await? {
            let result = match serde_json::from_str(&line) {
                Ok(request) => answer(&self, request, &mut connection).await,
                Err(error) => Err(WrongInput(format!("not a request: {error}")).into()),
            };
            if let Err(error) = result {
                connection.put_error(error).await?;
            }
        }
        Ok(())
    }
}

async fn answer(server: &Server, request: Request, out: &mut Connection) -> anyhow::Result<()> {
    let client = &server.client;
    let ok = |()| json!({ "ok": true });
    let value = match request {
        Request::Auth { .. } => bail!(WrongInput("this connection needs no token".into())),
        Request::Version => json!({ "api": VERSION, "release": env!("CARGO_PKG_VERSION") }),
        Request::Status => super::status::to_json(&client.report().await?),
        Request::Outbox => super::outbox::to_json(&client.outbox().await?),
        Request::Peers => super::peers::to_json(&client.known_peers().await?),
        Request::Anchor { of } => super::anchor::read(client, of).await?,
        Request::SetAnchor { hex } => super::anchor::set(client, &hex).await?,
        Request::LookUp { handle } => client.look_up(parse_handle(&handle)?).await.map(ok)?,
        Request::Send { to, hex, wait_ms } => {
            let wait = Duration::from_millis(wait_ms);
            return send(client, outgoing(&to, &hex, None, false)?, wait, out).await;
        }
        Request::Follow {
            to,
            hex,
            life_s,
            trace,
        } => return follow(client, outgoing(&to, &hex, life_s, trace)?, out).await,
        Request::Listen { from, confirm } => {
            return listen(client, from, confirm, server.ends.subscribe(), out).await;
        }
        Request::Taken | Request::Stop => return Ok(()),
        Request::Events => return events(client, out).await,
        Request::Read { from, id } => {
            let from = address(&from)?;
            let id = DeliveryId {
                sender: from.handle(),
                reference: say::reference(&id)?,
            };
            client.read(from, id).await.map(ok)?
        }
        Request::Recall { id } => client.recall(sent(&id)?).await.map(ok)?,
        Request::Path { id } => client
            .message_path(sent(&id)?)
            .await?
            .map_or(Value::Null, |report| path(&report)),
        Request::Keep { peer } => client.keep(&parse_peer(&peer)?).await.map(ok)?,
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
            server
                .adversary
                .as_ref()
                .ok_or_else(|| anyhow!("this node is honest"))?
                .set(mischief);
            json!({ "ok": true })
        }
    };
    Ok(out.put(&value).await?)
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
