//! `tom expose` and `tom connect`: each TCP connection is one stream.

use std::io::{self, IsTerminal};
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use anyhow::{Context, ensure};
use clap::Args;
use futures_util::{StreamExt, stream};
use serde_json::json;
use tokio::net::{TcpListener, TcpStream};

use super::offer::OfferArgs;
use super::stream::Stream;
use super::target::{Target, TargetArgs};
use super::{ALL_RIGHTS, RIGHT_TO_PUBLISH};
use crate::{Common, DONE, WrongInput, say, who};

/// Each takes two connections to the node, which allows 128 over TCP.
const MAX_CONNECTIONS: usize = 48;
/// The pause after a failed accept.
const ACCEPT_AGAIN: Duration = Duration::from_millis(100);

#[derive(Debug, Args)]
pub(crate) struct ExposeArgs {
    /// The TCP server; a port alone is on localhost
    #[arg(value_name = "PORT|HOST:PORT", value_parser = server)]
    server: (String, u16),
    /// The service's name: lower-case letters, digits, `.`, `_` and `-`
    #[arg(long = "as", value_name = "SERVICE[@OWNER]")]
    name: String,
    /// Who may connect, besides those with a grant
    #[arg(long, value_name = "WHO", num_args = 1..)]
    allow: Vec<String>,
    #[command(flatten)]
    offer: OfferArgs,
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

pub(super) async fn expose(common: &Common, args: ExposeArgs) -> anyhow::Result<u8> {
    let mut allow = Vec::new();
    for text in &args.allow {
        let who = who::entitled(common, text, "to connect")?;
        allow.push(who.address.into());
    }
    let (host, port) = &args.server;
    let offer = args.offer.open(common, &args.name, &allow).await?;
    let serving = offer.run(MAX_CONNECTIONS, async |caller, stream| {
        // A port gives no right a meaning, so these were given for something else.
        ensure!(
            args.offer.anybody || caller.rights & ALL_RIGHTS & !RIGHT_TO_PUBLISH != 0,
            "the grant is only for publishing in a topic, or for listing a provider"
        );
        let socket = TcpStream::connect((&**host, *port)).await;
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
    let target = args.target.resolve(common).await?;
    if let Some(at) = args.listen {
        return listen(common, &target, at).await;
    }
    let mut stream = Stream::connect(common, &target).await?;
    let result = through_stdio(&mut stream).await;
    stream.close(common).await;
    result.map(|()| DONE)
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

async fn listen(common: &Common, target: &Target, at: SocketAddr) -> anyhow::Result<u8> {
    // Without a node, every connection would fail later.
    super::own_address(common).await?;
    let listener = TcpListener::bind(at)
        .await
        .with_context(|| format!("cannot listen on {at}"))?;
    let at = listener.local_addr()?;
    say::never_wait();
    if common.json {
        say::line(json!({ "listening": at }));
    } else {
        say::line(format_args!("listening on {at}; end with Ctrl-C"));
    }
    let serving =
        connections(listener).for_each_concurrent(MAX_CONNECTIONS, |mut socket| async move {
            if let Err(error) = forward(common, target, &mut socket).await {
                reset(&socket);
                say::error(common.json, &error);
            }
        });
    tokio::select! {
        () = serving => {}
        () = crate::ending::requested(false) => {}
    }
    Ok(DONE)
}

pub(crate) fn connections(listener: TcpListener) -> impl futures_util::Stream<Item = TcpStream> {
    stream::unfold(listener, async |listener| {
        loop {
            match listener.accept().await {
                Ok((socket, _)) => return Some((socket, listener)),
                // A lack of file descriptors passes.
                Err(_) => tokio::time::sleep(ACCEPT_AGAIN).await,
            }
        }
    })
}

async fn forward(common: &Common, target: &Target, socket: &mut TcpStream) -> anyhow::Result<()> {
    let mut stream = Stream::connect(common, target).await?;
    let result = carry(&mut stream, socket).await;
    stream.close(common).await;
    result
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
