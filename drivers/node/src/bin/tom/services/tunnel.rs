//! `tom expose` and `tom connect`: each TCP connection is one stream.

use std::cell::Cell;
use std::ffi::OsString;
use std::io::{self, IsTerminal};
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use clap::Args;
use futures_util::StreamExt;
use serde_json::json;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout};
use tom::api::{Code, request};
use tom::local_api::Failure;
use tom_engine::wire::grant::PUBLISH;

use super::ALL_RIGHTS;
use super::channel::Channels;
use super::offer::{Caller, Offer, OfferArgs};
use super::places::Places;
use super::programs::{self, Program, Programs};
use super::stream::Stream;
use super::target::{PROVIDER_IS_SILENT, TargetArgs};
use crate::shared::control::patience;
use crate::shared::host::{restart, wait_for_node};
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::system::listener::connections;
use crate::shared::system::open_files;
use crate::shared::{Common, DONE, WrongInput};

/// As many as a node has streams.
const MAX_CONNECTIONS: usize = 4_096;
/// The open files that the command needs besides its TCP connections.
const OTHER_FILES: usize = 16;
/// So many connections to the server are being made at a time, so that a burst does not overflow its backlog.
const MAX_DIALS: usize = 4;
/// A listed provider gives its server this long, so that the caller has time left for the next provider.
const DIAL_PATIENCE: Duration = Duration::from_secs(4);
/// The connections that wait to be accepted.
const BACKLOG: u32 = 4_096;
/// For so long the node tries to open a stream, and longer over a slow carrier.
const CONNECT_PATIENCE_MS: u32 = 10_000;

#[derive(Debug, Args)]
pub(crate) struct ExposeArgs {
    /// The TCP server; a port alone is on localhost
    #[arg(value_name = "PORT|HOST:PORT", value_parser = server, required_unless_present = "command")]
    server: Option<(String, u16)>,
    /// The service's name: lower-case letters, digits, `.`, `_` and `-`
    #[arg(long = "as", value_name = "SERVICE[@OWNER]")]
    name: String,
    /// Who may connect, besides those with a grant
    #[arg(long, value_name = "WHO", num_args = 1..)]
    allow: Vec<String>,
    #[command(flatten)]
    offer: OfferArgs,
    /// Instead of a port, a program that is started for each connection and speaks on stdin and stdout. It runs as
    /// you, and TOM_CALLER has the caller's address
    #[arg(last = true, conflicts_with = "server")]
    command: Vec<OsString>,
}

#[derive(Debug, Args)]
pub(crate) struct ConnectArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Accept TCP connections here; a port alone is on 127.0.0.1, and 0 is any free one
    #[arg(long, value_name = "PORT|IP:PORT", value_parser = local)]
    listen: Option<SocketAddr>,
    /// Allow --listen beyond loopback: whoever reaches that port uses the service in your name
    #[arg(long, requires = "listen")]
    anybody: bool,
}

fn server(text: &str) -> Result<(String, u16), &'static str> {
    let (host, port) = text.rsplit_once(':').unwrap_or(("localhost", text));
    match (host.trim_matches(['[', ']']), port.parse()) {
        (host, Ok(port @ 1..)) if !host.is_empty() => Ok((host.to_owned(), port)),
        _ => Err("write a port from 1 to 65535, or HOST:PORT"),
    }
}

pub(crate) fn local(text: &str) -> Result<SocketAddr, &'static str> {
    let on_loopback = text
        .parse()
        .map(|port: u16| (Ipv4Addr::LOCALHOST, port).into());
    on_loopback
        .or(text.parse())
        .or(Err("write a port, or IP:PORT"))
}

/// How many TCP connections this process can carry at a time.
fn capacity() -> usize {
    let files = open_files::raise_limit().saturating_sub(OTHER_FILES);
    files.clamp(1, MAX_CONNECTIONS)
}

pub(super) async fn expose(common: &Common, args: ExposeArgs) -> anyhow::Result<u8> {
    let mut allow = Vec::new();
    for text in &args.allow {
        let who = who::entitled(common, text, "to connect")?;
        allow.push(who.address.into());
    }
    let offer = args.offer.open(common, &args.name, &allow).await?;
    match &args.server {
        Some((host, port)) => expose_port(&args, &offer, host, *port).await,
        None => expose_program(&args, &offer).await,
    }
}

/// A port gives no right a meaning, so these two were given for something else.
async fn check_rights(
    args: &ExposeArgs,
    caller: &Caller,
    stream: &mut Stream,
) -> anyhow::Result<()> {
    if args.offer.anybody || caller.rights & ALL_RIGHTS & !PUBLISH != 0 {
        return Ok(());
    }
    // A refusal would blame the server.
    stream.admit().await?;
    bail!("the grant is only for publishing in a topic, or for listing a provider")
}

async fn expose_program(args: &ExposeArgs, offer: &Offer<'_>) -> anyhow::Result<u8> {
    let programs = Programs::new(&args.command);
    let serving = offer.run(programs::MAX_STREAMS, async |caller, stream| {
        check_rights(args, caller, stream).await?;
        ensure!(
            programs.has_room_for(caller),
            "too many connections are open"
        );
        let mut program = programs.start(caller).await?;
        through_program(stream, &mut program).await
    });
    let result = serving.await;
    programs.finish().await;
    result
}

async fn through_program(stream: &mut Stream, program: &mut Program) -> anyhow::Result<()> {
    let mut stdin = program.stdin.take().context("the server has no pipes")?;
    let inward = async {
        while let Some(bytes) = stream.reader.next().await? {
            // Its output still counts if it does not read all.
            let _or_closed = stdin.write_all(&bytes).await;
        }
        drop(stdin);
        anyhow::Ok(())
    };
    let outward = async {
        stream.writer.write_from(&mut program.stdout).await?;
        // A proper end tells the caller that all went well, so it waits for the exit status.
        let status = program.process.reap().await?;
        if !status.success() {
            stream.writer.flush().await?;
            bail!("the program has failed ({status})");
        }
        stream.writer.end().await
    };
    tokio::try_join!(inward, outward).map(drop)
}

async fn expose_port(
    args: &ExposeArgs,
    offer: &Offer<'_>,
    host: &str,
    port: u16,
) -> anyhow::Result<u8> {
    let capacity = capacity();
    let places = Places::new(capacity);
    let dials = Semaphore::new(MAX_DIALS);
    // A stream that waits for a place takes no file.
    let serving = offer.run(MAX_CONNECTIONS, async |caller, stream| {
        check_rights(args, caller, stream).await?;
        let _place = match places.try_take(&caller.address) {
            Some(place) => place,
            None => {
                let why = format!("waits, having used its share of {capacity} connections; `ulimit -n` may allow more");
                offer.note(caller, &why);
                stream.admit().await?;
                places.take(&caller.address).await
            }
        };
        let dial = dials.acquire().await?;
        let dialling = TcpStream::connect((host, port));
        let socket = if args.offer.list {
            let in_time = timeout(DIAL_PATIENCE, dialling).await;
            in_time.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
        } else {
            dialling.await
        };
        drop(dial);
        let mut socket = socket.with_context(|| format!("cannot reach {host}:{port}"))?;
        carry(stream, &mut socket)
            .await
            .inspect_err(|_| reset(&socket))
    });
    serving.await
}

pub(super) async fn connect(common: &Common, args: ConnectArgs) -> anyhow::Result<u8> {
    ensure!(
        args.anybody || args.listen.is_none_or(|at| at.ip().is_loopback()),
        WrongInput("others could use the service in your name there; listen on 127.0.0.1, or add --anybody".into())
    );
    if let Some(at) = args.listen {
        return listen(common, &args.target, at).await;
    }
    let mut stream = Stream::connect(common, &args.target).await?;
    let result = match through_stdio(&mut stream).await {
        Ok(()) => Ok(DONE),
        Err(error) if Failure::of(&error).code == Code::Aborted => {
            Err(error.context("the service has failed"))
        }
        Err(error) => Err(restart::with_cause(common, error).await),
    };
    stream.close(common).await;
    result
}

async fn through_stdio(Stream { reader, writer }: &mut Stream) -> anyhow::Result<()> {
    let up = async {
        writer.copy_from(tokio::io::stdin()).await?;
        writer.wait().await
    };
    let down = async {
        reader.print().await?;
        close_stdout()
    };
    tokio::pin!(up, down);
    tokio::select! {
        sent = &mut up => down.await.and(sent),
        printed = &mut down => match printed {
            // A program may have more to send. A person would not see that the other side has ended.
            Ok(()) if !io::stdin().is_terminal() => up.await,
            printed => printed,
        },
    }
}

/// Shows the end to a program that keeps stdin open, as ssh does.
fn close_stdout() -> anyhow::Result<()> {
    #[cfg(unix)]
    rustix::stdio::dup2_stdout(std::fs::File::create("/dev/null")?)?;
    Ok(())
}

async fn listen(common: &Common, named: &TargetArgs, at: SocketAddr) -> anyhow::Result<u8> {
    let target = named.resolve(common).await?;
    // Without a node, every connection would fail later.
    let channels = Channels::shared(common).await?;
    let listener = bind(at).with_context(|| format!("cannot listen on {at}"))?;
    let at = listener.local_addr()?;
    say::never_wait();
    let text = format!("listening on {at}; end with Ctrl-C");
    common.report(json!({ "listening": at }), text);
    let tunnel = Tunnel {
        common,
        target,
        channels,
        capacity: capacity(),
        accepted: Cell::new(0),
        connected: Cell::new(0),
    };
    let serving =
        connections(listener).for_each_concurrent(tunnel.capacity, |socket| tunnel.serve(socket));
    tokio::select! {
        () = serving => {}
        () = follow_node(common, named) => {}
        () = crate::shared::system::ending::requested(false) => {}
    }
    Ok(DONE)
}

/// Says when the node stops and comes back. It never returns.
async fn follow_node(common: &Common, target: &TargetArgs) {
    let mut node = wait_for_node(common).await;
    loop {
        let _hung_up = node.answer_or_error().await;
        node = wait_for_node(common).await;
        // The new node has to be told where the maker of an invite is.
        if let Err(error) = target.resolve(common).await {
            say::error(&error);
        }
    }
}

fn bind(at: SocketAddr) -> io::Result<TcpListener> {
    let socket = match at {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => TcpSocket::new_v6()?,
    };
    // On Windows this option would let another program take the port.
    socket.set_reuseaddr(cfg!(unix))?;
    socket.bind(at)?;
    socket.listen(BACKLOG)
}

/// The caller's end of a tunnel.
struct Tunnel<'a> {
    common: &'a Common,
    target: request::Connect,
    channels: Channels<'a>,
    capacity: usize,
    /// The TCP connections that it has, and those among them that have their stream.
    accepted: Cell<usize>,
    connected: Cell<usize>,
}

impl Tunnel<'_> {
    async fn serve(&self, mut socket: TcpStream) {
        self.accepted.update(|count| count + 1);
        if self.accepted.get() == self.capacity {
            self.note_wait(&format!("{} are open, and no more fit", self.capacity));
        }
        if let Err(error) = self.forward(&mut socket).await {
            reset(&socket);
            say::error(&error);
        }
        self.accepted.update(|count| count - 1);
    }

    async fn forward(&self, socket: &mut TcpStream) -> anyhow::Result<()> {
        // Other connections show that the provider is there.
        let mut stream = if self.connected.get() == 0 {
            patience::explain(PROVIDER_IS_SILENT, self.connect()).await?
        } else {
            self.connect().await?
        };
        self.connected.update(|count| count + 1);
        let result = carry(&mut stream, socket).await;
        self.connected.update(|count| count - 1);
        stream.close(self.common).await;
        result
    }

    /// While other connections show that the provider is there, one that has run out of time goes on waiting for room.
    async fn connect(&self) -> anyhow::Result<Stream> {
        let mut has_told = false;
        loop {
            let began = Instant::now();
            let connect = self.target.clone();
            let error = match Stream::connect_over(&self.channels, connect).await {
                Ok(stream) => return Ok(stream),
                Err(error) => error,
            };
            // A refusal comes at once.
            let has_waited = began.elapsed().as_millis() > u128::from(CONNECT_PATIENCE_MS / 2);
            if !has_waited || self.connected.get() == 0 {
                return Err(error);
            }
            if !std::mem::replace(&mut has_told, true) {
                self.note_wait(&format!("{error:#}"));
            }
        }
    }

    fn note_wait(&self, why: &str) {
        let text = format!("new connections wait: {why}");
        let fields = json!({ "connections": self.connected.get() });
        say::note(fields, &text);
    }
}

async fn carry(
    Stream { reader, writer }: &mut Stream,
    socket: &mut TcpStream,
) -> anyhow::Result<()> {
    socket.set_nodelay(true)?;
    let (input, out) = socket.split();
    tokio::try_join!(writer.copy_from(input), reader.copy_to(out)).map(drop)
}

/// Makes closing the socket a reset, so that its program does not take a part for the whole.
fn reset(socket: &TcpStream) {
    let _or_closed_already = socket2::SockRef::from(socket).set_linger(Some(Duration::ZERO));
}
