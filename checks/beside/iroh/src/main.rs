//! Two iroh endpoints on a direct link, without relays or discovery. `checks/beside/nodes.py` has the line protocol.
//!
//! `MODE sink`, or `MODE source ID@ADDRESS`. A request has 200 bytes, and its acknowledgement 4. In the mode `streams`
//! each request has a stream of its own. In `frames` all share one, and whatever is ready goes into one write.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::net::SocketAddr;

use anyhow::{Context, Result, bail, ensure};
use futures_util::future::try_join_all;
use iroh::endpoint::{Connection, RecvStream, SendStream, VarInt, presets};
use iroh::{Endpoint, EndpointAddr, RelayMode};
use tokio::io::{AsyncBufReadExt, BufReader, Lines, Stdin};

const LEN: usize = 200;
const STREAMS: &[u8] = b"streams";
const FRAMES: &[u8] = b"frames";

async fn bind() -> Result<Endpoint> {
    // The default of 100 streams would cap the window.
    let transport = iroh::endpoint::QuicTransportConfig::builder()
        .max_concurrent_bidi_streams(VarInt::from_u32(1024))
        .build();
    let builder = Endpoint::builder(presets::Minimal)
        .relay_mode(RelayMode::Disabled)
        .clear_ip_transports()
        .bind_addr(SocketAddr::from(([127, 0, 0, 1], 0)))?
        .transport_config(transport)
        .alpns(vec![STREAMS.to_vec(), FRAMES.to_vec()]);
    Ok(builder.bind().await?)
}

fn requests() -> Lines<BufReader<Stdin>> {
    BufReader::new(tokio::io::stdin()).lines()
}

fn request(number: u32) -> [u8; LEN] {
    let mut bytes = [0; LEN];
    bytes[..4].copy_from_slice(&number.to_le_bytes());
    bytes
}

async fn serve(endpoint: &Endpoint, seen: &RefCell<BTreeSet<u32>>) -> Result<()> {
    let note = |bytes: &[u8]| {
        let number = u32::from_le_bytes(bytes[..4].try_into()?);
        ensure!(
            seen.borrow_mut().insert(number),
            "message {number} came twice"
        );
        Ok(())
    };
    let connection = endpoint.accept().await.context("closed")?.await?;
    if connection.alpn() == STREAMS {
        loop {
            let (mut send, mut recv) = connection.accept_bi().await?;
            let bytes = recv.read_to_end(LEN).await?;
            note(&bytes)?;
            send.write_all(&bytes[..4]).await?;
            send.finish()?;
        }
    }
    let (mut send, mut recv) = connection.accept_bi().await?;
    let (mut buffer, mut filled, mut acks) = (vec![0; 1 << 16], 0, Vec::new());
    loop {
        filled += recv.read(&mut buffer[filled..]).await?.context("ended")?;
        let whole = filled - filled % LEN;
        for frame in buffer[..whole].chunks(LEN) {
            note(frame)?;
            acks.extend_from_slice(&frame[..4]);
        }
        buffer.copy_within(whole..filled, 0);
        filled -= whole;
        send.write_all(&acks).await?;
        acks.clear();
    }
}

async fn sink() -> Result<()> {
    let endpoint = bind().await?;
    println!("{}@{}", endpoint.id(), endpoint.bound_sockets()[0]);
    let seen = RefCell::default();
    let answer = async {
        let mut requests = requests();
        while requests.next_line().await?.is_some() {
            println!("{}", RefCell::<BTreeSet<u32>>::borrow(&seen).len());
        }
        Ok(())
    };
    tokio::select! { end = serve(&endpoint, &seen) => end, end = answer => end }
}

async fn by_streams(connection: &Connection, next: &Cell<u32>, end: u32) -> Result<()> {
    while next.get() < end {
        let bytes = request(next.replace(next.get() + 1));
        let (mut send, mut recv) = connection.open_bi().await?;
        send.write_all(&bytes).await?;
        send.finish()?;
        ensure!(
            recv.read_to_end(4).await? == bytes[..4],
            "a wrong acknowledgement"
        );
    }
    Ok(())
}

async fn by_frames(
    (send, recv): &mut (SendStream, RecvStream),
    window: u32,
    next: &Cell<u32>,
    end: u32,
) -> Result<()> {
    let (mut acked, mut out) = (next.get(), Vec::new());
    let (mut buffer, mut filled) = ([0; 4096], 0);
    while acked < end {
        while next.get() < end.min(acked + window) {
            out.extend_from_slice(&request(next.replace(next.get() + 1)));
        }
        send.write_all(&out).await?;
        out.clear();
        filled += recv.read(&mut buffer[filled..]).await?.context("ended")?;
        let whole = filled - filled % 4;
        for ack in buffer[..whole].chunks(4) {
            ensure!(ack == acked.to_le_bytes(), "a wrong acknowledgement");
            acked += 1;
        }
        buffer.copy_within(whole..filled, 0);
        filled -= whole;
    }
    Ok(())
}

async fn source(mode: &[u8], to: &str) -> Result<()> {
    let (id, address) = to.split_once('@').context("ID@ADDRESS")?;
    let endpoint = bind().await?;
    let to = EndpointAddr::new(id.parse()?).with_ip_addr(address.parse()?);
    let connection = endpoint.connect(to, mode).await?;
    let mut shared = if mode == FRAMES {
        Some(connection.open_bi().await?)
    } else {
        None
    };
    println!("ready");
    let (mut requests, next) = (requests(), Cell::new(0));
    while let Some(line) = requests.next_line().await? {
        let (window, count) = line.split_once(' ').context("WINDOW COUNT")?;
        let (window, end) = (window.parse()?, next.get() + count.parse::<u32>()?);
        if let Some(stream) = &mut shared {
            by_frames(stream, window, &next, end).await?;
        } else {
            try_join_all((0..window).map(|_| by_streams(&connection, &next, end))).await?;
        }
        println!("{count}");
    }
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    match args[..] {
        [_, "sink"] => sink().await,
        [mode, "source", to] => source(mode.as_bytes(), to).await,
        _ => bail!("streams or frames, and then sink, or source ID@ADDRESS"),
    }
}
