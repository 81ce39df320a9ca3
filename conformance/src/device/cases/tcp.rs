//! The link over TCP and WebSocket. Spec: link-noise, "Where UDP is blocked".

use std::io::Write;
use std::net::TcpStream;

use anyhow::{Context, Result, bail, ensure};

use super::frames::unknown_frame;
use super::{Case, NotOffered, case, second_identity};
use crate::craft::*;
use crate::device::probe::Probe;
use crate::device::wire::{Closed, LONGEST_PACKET, Wire};

pub(super) const CASES: &[Case] = &[
    case("tcp/framing", "NLK-25", framing),
    case("tcp/web-socket", "NLK-33 NLK-34", web_socket),
    case("tcp/too-long", "NLK-35", too_long),
    case("tcp/second-peer", "NLK-36", second_peer),
    case("tcp/source-port", "NLK-38", source_port),
];

fn connect(probe: &Probe<'_>) -> Result<TcpStream> {
    let options = &probe.target.options;
    let mut place = probe.target.place;
    place.set_port(options.tcp_port.ok_or(NotOffered("it needs --tcp"))?);
    let stream = TcpStream::connect_timeout(&place, options.patience).context(place)?;
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(options.patience))?;
    stream.set_write_timeout(Some(options.patience))?;
    Ok(stream)
}

fn link_over<'a>(probe: &Probe<'a>, wire: Wire) -> Result<Probe<'a>> {
    let mut link = Probe::new(probe.target, second_identity(probe)?, wire);
    link.handshake()?;
    link.greet(0)?;
    Ok(link)
}

fn or_closed(outcome: Result<()>) -> Result<()> {
    match outcome {
        Err(error) if error.is::<Closed>() => Ok(()),
        other => other,
    }
}

fn framing(probe: &mut Probe<'_>) -> Result<()> {
    let mut stream = connect(probe)?;
    let mut link = link_over(probe, Wire::tcp(stream.try_clone()?)?)?;
    let (nothing, empty_packet, count_past_the_end) = ([0], [1, 0], [9, 1, 0]);
    stream.write_all(&cat![nothing, empty_packet, count_past_the_end])?;
    let nonce = link.nonce();
    link.send(&cat![unknown_frame(1_000), ping(nonce)])?;
    link.await_pong(nonce, "a PING after bytes that are no packet")
}

fn web_socket(probe: &mut Probe<'_>) -> Result<()> {
    let mut link = link_over(probe, Wire::web_socket(connect(probe)?, "/any/path")?)?;
    if let Wire::WebSocket(socket) = &mut link.wire {
        socket.send("text".into())?;
    }
    link.round_trip().context("after a text message")
}

fn too_long(probe: &mut Probe<'_>) -> Result<()> {
    const DATA_OVERHEAD: usize = 25;
    let mut link = link_over(probe, Wire::tcp(connect(probe)?)?)?;
    let nonce = link.nonce();
    let filling = unknown_frame(LONGEST_PACKET + 1 - DATA_OVERHEAD - ping(nonce).len());
    or_closed(link.send(&cat![ping(nonce), filling]))?;
    or_closed(link.ignored(nonce, "a packet of 65,564 bytes"))
}

fn second_peer(probe: &mut Probe<'_>) -> Result<()> {
    let mut link = link_over(probe, Wire::tcp(connect(probe)?)?)?;
    link.me = second_identity(probe)?;
    let Ok(session) = link.offer(link.init()?) else {
        bail!(NotOffered("it answers no second peer on a connection"));
    };
    or_closed(link.confirm(session))?;
    or_closed(link.wait("end of the connection", |_| None))
}

fn source_port(probe: &mut Probe<'_>) -> Result<()> {
    let stream = connect(probe)?;
    let port = stream.local_addr()?.port();
    let mut link = link_over(probe, Wire::tcp(stream)?)?;
    link.round_trip()?;
    for list in link.decoded(CANDIDATES) {
        ensure!(
            list["candidates"][0]["port"] != port,
            "it reported the connection's source port"
        );
    }
    Ok(())
}
