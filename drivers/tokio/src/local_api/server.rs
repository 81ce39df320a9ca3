//! The running node's side of the local API.

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, anyhow, bail, ensure};
use futures_util::FutureExt;
use serde_json::json;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_util::either::Either;
use tom_engine::api::{self, Code, Hex, Recipient};

use super::clients::{Activity, Seat};
use super::connection::Connection;
use super::json::status;
use super::owned::Owned;
use super::streams::{broadcasts, events, follow, listen, send};
use super::{
    Access, Failure, Listener, Request, WrongInput, carrier, multiplex, pipeline, socket, tcp,
};
use crate::adversary::{Adversary, Mischief};
use crate::flavour::ROUTER;
use crate::{Address, Client, Outgoing, Port};

/// The pause after a failed accept.
const ACCEPT_AGAIN: Duration = Duration::from_secs(1);
/// How long shutdown waits for a reader to confirm its message.
const READS: Duration = Duration::from_secs(2);
const NEEDS_CONFIRM: &str =
    r#"`listen` needs "confirm":true; add that, and send {"do":"taken"} after each message"#;

/// The listeners and their files, removed when the node ends.
#[derive(Debug)]
pub struct Control {
    dir: PathBuf,
    listeners: JoinSet<()>,
    server: Server,
}

/// What all connections share.
#[derive(Clone, Debug)]
pub(super) struct Server {
    client: Client,
    adversary: Option<Adversary>,
    /// True closes the connections that stream messages. Only those subscribe.
    ends: Arc<watch::Sender<bool>>,
    /// Only a process that exists for its node subscribes.
    shutdown: Arc<watch::Sender<()>>,
}

impl Control {
    /// Serves a loopback address too, and returns it with its port.
    pub fn open_tcp(&mut self, address: SocketAddr) -> anyhow::Result<SocketAddr> {
        let port = tcp::Port::open(address, &Access::file(&self.dir))?;
        let address = port.access.address;
        self.listeners.spawn(port.run(self.server.clone()).boxed());
        Ok(address)
    }

    /// Waits for the request `shutdown`. That is refused unless somebody has called this.
    pub fn shutdown_requested(&self) -> impl Future<Output = ()> + use<> {
        let mut requests = self.server.shutdown.subscribe();
        async move { _ = requests.changed().await }
    }

    /// Stops streaming and waits for pending confirmations, so that no message is delivered again.
    pub async fn end(self) {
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
pub fn claim(dir: &Path) -> anyhow::Result<Listener> {
    // A socket answers only on the machine that has made it.
    if socket(dir).exists() && !super::is_served(dir) && super::is_in_use(dir) {
        bail!(
            "a node that does not answer here has the files in {}, perhaps on another machine; end it there, or give \
             --data another directory",
            dir.display()
        );
    }
    claim_for_running_node(dir)
}

/// The same for the node that has the directory's identity already. [`claim`] would take its lock for another node's.
pub fn claim_for_running_node(dir: &Path) -> anyhow::Result<Listener> {
    crate::private_dir(dir).map_err(|error| {
        anyhow!(
            "cannot make {}: {error}; {}",
            dir.display(),
            tom_host::remedy(&error)
        )
    })?;
    let listener = Listener::bind(dir)?;
    if cfg!(unix) {
        // A node that was killed leaves its file behind.
        let _ = std::fs::remove_file(Access::file(dir));
    }
    Ok(listener)
}

pub(super) fn already_runs(dir: &Path) -> anyhow::Error {
    let text = format!(
        "a node runs with the files in {} already; use it (`tom status`), end it (`tom stop`), or give --data \
         another directory",
        dir.display()
    );
    super::Failure::new(tom_engine::api::Code::CannotStart, text).into()
}

/// Accepts the next connection. Errors such as too many open files are temporary.
pub async fn accepted<T, F: Future<Output = io::Result<T>>>(accept: impl Fn() -> F) -> T {
    loop {
        match accept().await {
            Ok(connection) => return connection,
            Err(error) => tracing::warn!(%error, "cannot accept a connection now"),
        }
        tokio::time::sleep(ACCEPT_AGAIN).await;
    }
}

/// Answers requests until dropped.
pub fn serve(
    listener: Listener,
    dir: &Path,
    client: Client,
    adversary: Option<Adversary>,
) -> Control {
    let server = Server {
        client,
        adversary,
        ends: Arc::new(watch::Sender::new(false)),
        shutdown: Arc::new(watch::Sender::new(())),
    };
    let mut control = Control {
        dir: dir.to_owned(),
        listeners: JoinSet::new(),
        server: server.clone(),
    };
    control.listeners.spawn(listener.run(server).boxed());
    control
}

impl Server {
    pub(super) async fn converse(
        self,
        mut connection: Connection,
        seat: Option<Seat>,
    ) -> anyhow::Result<()> {
        let begin = |activity| seat.iter().for_each(|seat| seat.begin(activity));
        let mut owned = Owned::default();
        let mut recipient = None;
        while let Some(line) = connection.next_line().await? {
            let mut request = parse(&line);
            if let Ok(Either::Left(Request::Send { tag: Some(_), .. })) = request {
                begin(Activity::Request);
                let Some(other) =
                    pipeline::run(&self.client, request, &mut recipient, &mut connection).await?
                else {
                    begin(Activity::Idle);
                    continue;
                };
                request = other;
            }
            begin(match request {
                Ok(Either::Left(Request::Listen { .. })) => Activity::Messages,
                Ok(Either::Left(Request::Events | Request::Broadcasts)) => Activity::Events,
                Ok(Either::Left(Request::Multiplex | Request::Attach(_))) => Activity::Multiplexing,
                _ => Activity::Request,
            });
            let is_last = matches!(request, Ok(Either::Left(Request::Attach(_))));
            if let Err(error) = answer(&self, request, &mut owned, &mut connection).await {
                connection.put_error(error).await?;
            }
            if is_last {
                break;
            }
            begin(Activity::Idle);
        }
        drop(owned);
        Ok(connection.flush().await?)
    }
}

/// The names of the variants of [`Request`].
const OWN_REQUESTS: [&str; 14] = [
    "attach",
    "auth",
    "broadcasts",
    "events",
    "follow",
    "listen",
    "meet",
    "misbehave",
    "multiplex",
    "send",
    "shutdown",
    "stop",
    "taken",
    "version",
];

pub(super) type Parsed = Result<Either<Request, api::Request>, Failure>;

/// Parses a line as a request about the connection, or else as one of the engine's.
pub(super) fn parse(line: &str) -> Parsed {
    #[derive(serde::Deserialize)]
    struct Named {
        r#do: String,
    }
    let as_own = match serde_json::from_str(line) {
        Ok(request) => return Ok(Either::Left(request)),
        Err(error) => error,
    };
    let as_engines = match api::Request::parse(line.as_bytes()) {
        Ok(request) => return Ok(Either::Right(request)),
        Err(error) => error,
    };
    let why = match serde_json::from_str::<Named>(line) {
        Ok(named) if api::Request::NAMES.contains(&&*named.r#do) => as_engines.to_string(),
        // Each error lists the names of its kind.
        Ok(named) if !OWN_REQUESTS.contains(&&*named.r#do) => format!("{as_engines}; {as_own}"),
        _ => format!("not a request: {as_own}"),
    };
    Err(Failure::input(as_engines.code(), why))
}

async fn answer(
    server: &Server,
    request: Parsed,
    owned: &mut Owned,
    out: &mut Connection,
) -> anyhow::Result<()> {
    let client = &server.client;
    let request = match request? {
        Either::Left(request) => request,
        Either::Right(request) => return call(client, request, owned, out).await,
    };
    let value = match request {
        Request::Auth { .. } => bail!(WrongInput("this connection needs no token".into())),
        Request::Version => json!(super::answers::Version {
            api: api::VERSION,
            release: env!("CARGO_PKG_VERSION").into(),
            embedded: server.shutdown.receiver_count() == 0,
        }),
        Request::Send { wait_ms, .. } => {
            let wait = Duration::from_millis(wait_ms);
            return send(client, outgoing(&request, recipient)?, wait, out).await;
        }
        Request::Follow { .. } => return follow(client, outgoing(&request, recipient)?, out).await,
        Request::Listen { confirm: false, .. } => bail!(WrongInput(NEEDS_CONFIRM.into())),
        Request::Listen {
            from, window, port, ..
        } => {
            let port = named_port(port.as_deref())?;
            let from = from.as_deref().map(address).transpose()?;
            let window = window.unwrap_or(1);
            return listen(client, (port, from), window, server.ends.subscribe(), out).await;
        }
        Request::Taken { .. } | Request::Stop => return Ok(()),
        Request::Events => return events(client, out).await,
        Request::Broadcasts => return broadcasts(client, out).await,
        Request::Multiplex if ROUTER => {
            bail!(Failure::new(Code::Unsupported, "this build has no streams"))
        }
        Request::Multiplex => return multiplex::run(client, owned, out).await,
        Request::Attach(_) if ROUTER => {
            bail!(Failure::new(
                Code::Unsupported,
                "this build has no `attach`"
            ))
        }
        Request::Attach(description) => return carrier::serve(client, &description, out).await,
        Request::Shutdown => {
            ensure!(
                server.shutdown.receiver_count() > 0,
                Failure::new(
                    Code::Unsupported,
                    "this node is part of another program; end that"
                )
            );
            // First, since the node may end before anything else is written.
            out.queue(&json!({ "ok": true }))?;
            out.flush().await?;
            server.shutdown.send_replace(());
            return Ok(());
        }
        #[cfg(feature = "dht")]
        Request::Meet => {
            let started = client.in_pump(|pump| pump.start_meeting(false)).await?;
            started.map_err(|why| WrongInput(why.to_string()))?;
            json!({ "ok": true })
        }
        #[cfg(not(feature = "dht"))]
        Request::Meet => bail!(Failure::new(Code::Unsupported, "this build has no DHT")),
        Request::Misbehave { how } => {
            let (mischief, adversary) = (mischief(&how)?, server.adversary.as_ref());
            adversary.context("this node is honest")?.set(mischief);
            json!({ "ok": true })
        }
    };
    Ok(out.put(&value).await?)
}

/// Answers a request of the engine's vocabulary.
async fn call(
    client: &Client,
    request: api::Request,
    owned: &mut Owned,
    out: &mut Connection,
) -> anyhow::Result<()> {
    if matches!(request, api::Request::Status(_)) {
        return Ok(out.put(&status(client).await?).await?);
    }
    let reply = if ROUTER {
        client.call(request).await?
    } else {
        owned.call(client, request, out).await?
    };
    Ok(out.put(&reply).await?)
}

pub(super) fn recipient(text: &str) -> Result<Recipient, crate::Error> {
    Ok(text.parse()?)
}

pub(super) fn address(text: &str) -> Result<Address, WrongInput> {
    text.parse()
        .map(|api::Address(address)| address)
        .map_err(WrongInput)
}

fn mischief(how: &str) -> Result<Mischief, WrongInput> {
    match how {
        "swallow" => Ok(Mischief::Swallow),
        "tamper" => Ok(Mischief::Tamper),
        "not" => Ok(Mischief::None),
        _ => Err(WrongInput(format!("`{how}` is no way to misbehave"))),
    }
}

fn named_port(name: Option<&str>) -> Result<Port, WrongInput> {
    let port = name.map(Port::named).transpose();
    port.map(Option::unwrap_or_default)
        .map_err(|error| WrongInput(error.to_string()))
}

/// The message of a `send` or a `follow`. `read_recipient` reads its field `to`.
pub(super) fn outgoing(
    request: &Request,
    read_recipient: impl FnOnce(&str) -> Result<Recipient, crate::Error>,
) -> anyhow::Result<Outgoing> {
    let (Request::Send {
        to,
        hex,
        life_s,
        port,
        trace,
        ..
    }
    | Request::Follow {
        to,
        hex,
        life_s,
        port,
        trace,
    }) = request
    else {
        bail!("this request has no message");
    };
    let to = read_recipient(to)?;
    let Hex(bytes) = hex.parse().map_err(WrongInput)?;
    let mut message = Outgoing::for_recipient(to, bytes).port(named_port(port.as_deref())?);
    (message.lifetime, message.trace) = (life_s.map(Duration::from_secs), *trace);
    if let Request::Send {
        require_hybrid,
        quiet,
        automatic,
        ..
    } = *request
    {
        message = message.require_hybrid(require_hybrid);
        message.manner = tom_engine::Manner {
            is_quiet: quiet,
            is_automatic: automatic,
        };
    }
    Ok(message)
}
