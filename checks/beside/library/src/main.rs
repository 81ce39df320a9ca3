//! A, the relay or B with the library inside the program. `checks/beside/nodes.py` says what is asked of it.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::{Context, Result, bail, ensure};
use futures_util::future::try_join_all;
use tokio::io::{AsyncBufReadExt, BufReader, Lines, Stdin};
use tom::{Address, Builder, Client, Connectivity, Peer};

const MESSAGE_LEN: usize = 200;

/// With this as its first argument, the node has a store.
const STORED: &str = "stored";

fn on_loopback() -> Builder {
    let mut builder = Client::builder();
    if std::env::args().any(|word| word == STORED) {
        let homes = PathBuf::from(std::env::var_os("BESIDE").unwrap_or_default());
        let data = homes.join(std::process::id().to_string());
        builder = builder.store(data.join("store")).data(data);
    }
    builder
        .listen(SocketAddr::from(([127, 0, 0, 1], 0)))
        .connectivity(Connectivity::default().port_mapping(false))
        .lan(false)
        .lan_when_alone(false)
        .open(true)
}

/// It advertises no address, which keeps its messages on the relay.
async fn start_behind(relay: &str) -> Result<Client> {
    let builder = on_loopback().seed(relay.parse()?).advertise(Vec::new());
    Ok(builder.start().await?)
}

fn requests() -> Lines<BufReader<Stdin>> {
    BufReader::new(tokio::io::stdin()).lines()
}

fn with_socket(node: &Client) -> String {
    format!("{}@{}", node.address(), node.local_addr())
}

fn address_alone(node: &Client) -> String {
    node.address().to_string()
}

async fn relay() -> Result<()> {
    let node = on_loopback().start().await?;
    println!("{}", with_socket(&node));
    requests().next_line().await?;
    Ok(())
}

/// `name` is what the source needs to reach it.
async fn sink(node: Client, name: fn(&Client) -> String) -> Result<()> {
    println!("{}", name(&node));
    let mut requests = requests();
    let mut messages = node.messages();
    let mut seen = BTreeSet::new();
    loop {
        tokio::select! {
            Some(message) = messages.next() => {
                ensure!(message.bytes.len() == MESSAGE_LEN);
                let number = u32::from_le_bytes(message.bytes[..4].try_into()?);
                ensure!(seen.insert(number), "message {number} came twice");
            }
            request = requests.next_line() => match request? {
                Some(_) => println!("{}", seen.len()),
                None => return Ok(()),
            },
        }
    }
}

async fn source(node: Client, to: Address) -> Result<()> {
    println!("ready");
    let mut requests = requests();
    let next = Cell::new(0);
    while let Some(request) = requests.next_line().await? {
        let (window, count) = request.split_once(' ').context("WINDOW COUNT")?;
        let end = next.get() + count.parse::<u32>()?;
        let senders = (0..window.parse()?).map(|_| send_until(&node, to, &next, end));
        try_join_all(senders).await?;
        let links = node.report().await?.links;
        ensure!(links.len() == 1, "there is a way past the relay");
        println!("{count}");
    }
    Ok(())
}

async fn send_until(node: &Client, to: Address, next: &Cell<u32>, end: u32) -> Result<()> {
    let mut bytes = [0; MESSAGE_LEN];
    while next.get() < end {
        let number = next.replace(next.get() + 1);
        bytes[..4].copy_from_slice(&number.to_le_bytes());
        let delivery = node.send(to, bytes).await?;
        ensure!(delivery.is_delivered(), "message {number} has no proof");
    }
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    match args.strip_prefix(&[STORED]).unwrap_or(&args)[..] {
        ["relay"] => relay().await,
        ["sink", relay] => sink(start_behind(relay).await?, address_alone).await,
        ["source", relay, to] => source(start_behind(relay).await?, to.parse()?).await,
        ["sink"] => sink(on_loopback().start().await?, with_socket).await,
        ["source", sink] => source(start_behind(sink).await?, sink.parse::<Peer>()?.address).await,
        _ => bail!("[stored] relay, sink [RELAY] or source [RELAY] SINK"),
    }
}
