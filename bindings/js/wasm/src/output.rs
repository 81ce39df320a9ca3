//! What the node tells JavaScript.

use serde::Serialize;
use tom_engine::api::reply::Relay;
use tom_engine::api::{Address, Hex, Id, to_json};
use tom_engine::web::{Order, Polled};
use tom_engine::{FileStep, Message, Output};

use crate::node::Node;

/// The comments name the body.
#[derive(Serialize)]
#[serde(tag = "is", rename_all = "snake_case")]
enum Head {
    /// The payload.
    Message {
        id: Id,
        from: Address,
        port: Option<String>,
        late: bool,
        protection: &'static str,
        written: u64,
        neighbour: Address,
        relays: Vec<Relay>,
    },
    /// Its JSON.
    Event,
    /// The payload.
    Broadcast {
        neighbour: Address,
    },
    /// Its JSON.
    Reply {
        number: u64,
        ok: bool,
    },
    /// The record.
    Store {
        key: Hex,
        version: u32,
        expires: Option<u64>,
    },
    Forget {
        key: Hex,
    },
    /// What the steps write.
    File {
        ticket: u64,
        steps: Vec<Step>,
    },
    /// The packet.
    Packet {
        host: String,
        port: u16,
    },
    Resolve {
        peer: String,
        hosts: Vec<(String, u16)>,
    },
    /// The hashes.
    WebTransport {
        carrier: u32,
        url: String,
    },
    WebSocket {
        carrier: u32,
        url: String,
    },
    Channel {
        carrier: u32,
        stun: Vec<String>,
        offer: Option<String>,
    },
    Accept {
        carrier: u32,
        answer: String,
    },
    /// The packet.
    Send {
        carrier: u32,
    },
    Close {
        carrier: u32,
    },
}

pub const NANOS_PER_MICRO: i64 = 1_000;

#[derive(Serialize)]
#[serde(tag = "do", rename_all = "snake_case")]
enum Step {
    Scan {
        path: String,
    },
    Read {
        path: String,
        size: u64,
        version: u64,
        offset: u64,
        len: usize,
    },
    Write {
        path: String,
        executable: bool,
        offset: u64,
        len: usize,
    },
    MakeFolder {
        path: String,
    },
    Sync {
        path: String,
    },
    ExpectFree {
        path: String,
    },
    Rename {
        path: String,
        to: String,
    },
    RemoveFolder {
        path: String,
    },
    MarkReceived {
        path: String,
    },
    SetAttributes {
        path: String,
        mode: u16,
        /// In microseconds, which a JavaScript number holds exactly.
        modified: Option<i64>,
    },
    Unknown,
}

/// Writes the next output, and returns the length of its head.
pub fn next(node: &mut Node, into: &mut Vec<u8>) -> Option<usize> {
    let (head, body) = loop {
        // Packets that wait leave first, so that links seldom block.
        if let Some(batch) = node.engine().packets() {
            let packet = packet(batch.path.remote, batch.bytes.clone());
            node.engine().packets_sent();
            break packet;
        }
        let found = match node.poll() {
            Some(Polled::Order(id, it)) => Some(order(id.0, it)),
            Some(Polled::Output(it)) => output(node, it),
            None => node.engine().packets().map(|_| None)?,
        };
        if let Some(found) = found {
            break found;
        }
    };
    serde_json::to_vec(&head).ok()?.clone_into(into);
    let head_len = into.len();
    into.extend(body);
    Some(head_len)
}

fn packet(to: std::net::SocketAddr, bytes: Vec<u8>) -> (Head, Vec<u8>) {
    (
        Head::Packet {
            host: to.ip().to_string(),
            port: to.port(),
        },
        bytes,
    )
}

fn order(carrier: u32, order: Order) -> (Head, Vec<u8>) {
    let head = match order {
        Order::Send(packet) => return (Head::Send { carrier }, packet),
        Order::WebTransport(url, hashes) => {
            return (Head::WebTransport { carrier, url }, hashes.concat());
        }
        Order::WebSocket(url) => Head::WebSocket { carrier, url },
        Order::Channel(stun, offer) => Head::Channel {
            carrier,
            stun,
            offer,
        },
        Order::Accept(answer) => Head::Accept { carrier, answer },
        Order::Close => Head::Close { carrier },
    };
    (head, Vec::new())
}

fn output(node: &mut Node, output: Output) -> Option<(Head, Vec<u8>)> {
    Some(match output {
        Output::Message(it) => message(node, it),
        Output::Event(event) => (Head::Event, event.to_json().into()),
        Output::Broadcast {
            payload, neighbour, ..
        } => (
            Head::Broadcast {
                neighbour: neighbour.into(),
            },
            payload,
        ),
        Output::Reply { id, result, .. } => {
            let (number, ok) = (node.requests.remove(&id.0).unwrap_or(0), result.is_ok());
            (Head::Reply { number, ok }, to_json(&result).into())
        }
        Output::Store {
            key,
            version,
            expires,
            bytes,
            ..
        } => {
            let (key, expires) = (Hex(key.0.into()), expires.map(|time| time.as_secs()));
            (
                Head::Store {
                    key,
                    version,
                    expires,
                },
                bytes.to_vec(),
            )
        }
        Output::Forget(key) => (
            Head::Forget {
                key: Hex(key.0.into()),
            },
            Vec::new(),
        ),
        Output::File(job) => {
            let (ticket, mut body) = (job.ticket, Vec::new());
            let steps = job.steps.into_iter().map(|it| step(it, &mut body));
            let steps = steps.collect();
            (Head::File { ticket, steps }, body)
        }
        Output::Check { remote, bytes, .. } => packet(remote, bytes),
        Output::Resolve(peer) => {
            let hosts = peer.hosts().map(|(host, port)| (host.into(), port));
            let (peer, hosts) = (peer.to_string(), hosts.collect());
            (Head::Resolve { peer, hosts }, Vec::new())
        }
        _ => return None,
    })
}

fn message(node: &mut Node, message: Message) -> (Head, Vec<u8>) {
    // A port may have been closed meanwhile.
    let port = node.engine().port_name(message.port).unwrap_or_default();
    let head = Head::Message {
        id: Id(message.id),
        from: message.from.into(),
        port: (message.port.number() != 0).then(|| port.into()),
        late: message.late,
        protection: message.protection.name(),
        written: message.written.as_secs(),
        neighbour: message.neighbour.into(),
        relays: message.relays.into_iter().map(Into::into).collect(),
    };
    (head, message.payload)
}

fn step(step: FileStep, body: &mut Vec<u8>) -> Step {
    match step {
        FileStep::Scan(path) => Step::Scan { path },
        FileStep::Read {
            file, offset, len, ..
        } => Step::Read {
            path: file.path,
            size: file.size,
            version: file.version,
            offset,
            len,
        },
        FileStep::Write {
            path,
            executable,
            offset,
            bytes,
            ..
        } => {
            body.extend(&bytes);
            Step::Write {
                path,
                executable,
                offset,
                len: bytes.len(),
            }
        }
        FileStep::MakeFolder(path) => Step::MakeFolder { path },
        FileStep::Sync(path) => Step::Sync { path },
        FileStep::ExpectFree(path) => Step::ExpectFree { path },
        FileStep::Rename(path, to) => Step::Rename { path, to },
        FileStep::RemoveFolder(path) => Step::RemoveFolder { path },
        FileStep::MarkReceived(path) => Step::MarkReceived { path },
        FileStep::SetAttributes {
            path,
            mode,
            modified_ns,
            ..
        } => Step::SetAttributes {
            path,
            mode,
            modified: modified_ns.map(|nanos| nanos / NANOS_PER_MICRO),
        },
        _ => Step::Unknown,
    }
}
