//! What JavaScript tells the node.

use std::net::SocketAddr;

use serde::Deserialize;
use tom_core::api::{LinkId, SocketId};
use tom_core::time::{Instant, Span};
use tom_engine::api::{Address, Hex, Id, RequestId};
use tom_engine::web::{PageEvent, Report};
use tom_engine::{FileAnswer, FileError, FileKind, Found, Peer, StoreKey};

use crate::node::{Kind, Node, Options};

/// The comments name the body.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Input {
    /// The identity's secret, and a fresh seed.
    Start(Options),
    /// With wall time.
    Tick(u64),
    Clock(u64),
    AnnounceStop,
    /// The record.
    Restore(Hex, u32),
    Stored(Hex, u32, bool),
    StoreFails(bool),
    /// Its JSON.
    Request(u64),
    Cancel(u64),
    Confirm(Address, Id),
    /// A packet, or an SDP.
    Carrier(u32, Happened),
    Page(Page),
    /// The packet.
    Packet(String),
    Advertise(Vec<String>),
    Resolved(String, Vec<String>),
    /// What the scans have found, and what they have left out. The body is what was read.
    FileDone(u64, Vec<Entry>, Vec<String>),
    /// Without a text, a file has changed.
    FileFailed(u64, Option<String>),
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Happened {
    Described,
    Opened,
    Received,
    Full,
    Writable,
    Closed,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Page {
    Online,
    Offline,
    Shown,
    Hidden,
}

fn text(error: impl ToString) -> String {
    error.to_string()
}

fn store_key(Hex(bytes): Hex) -> Result<StoreKey, String> {
    Ok(StoreKey(
        bytes.try_into().map_err(|_| "not a record's key")?,
    ))
}

fn address(text: &str) -> Option<SocketAddr> {
    let mut addr: SocketAddr = text.parse().ok()?;
    addr.set_ip(addr.ip().to_canonical());
    Some(addr)
}

fn addresses(texts: &[String]) -> Vec<SocketAddr> {
    texts.iter().filter_map(|text| address(text)).collect()
}

/// The path, kind, size, version and mode of what a scan has found, and its time in microseconds.
type Entry = (String, u8, u64, u64, u16, Option<i64>);

fn found((path, kind, size, version, mode, modified): Entry) -> Found {
    let kind = match kind {
        0 => FileKind::Folder,
        1 => FileKind::File,
        _ => FileKind::Executable,
    };
    let mut found = Found::new(path, kind, size, version);
    found.mode = mode;
    found.modified_ns =
        modified.and_then(|micros| micros.checked_mul(crate::output::NANOS_PER_MICRO));
    found
}

pub fn take(node: &mut Option<Node>, now: u64, head: &[u8], body: &mut [u8]) -> Result<(), String> {
    // The engine reads JSON as text, and a parser for bytes would be a second copy of the code.
    let head = str::from_utf8(head).map_err(text)?;
    let (now, input) = (
        Instant::from_millis(now),
        serde_json::from_str(head).map_err(text)?,
    );
    match (input, node) {
        (Input::Start(options), node) => {
            let ([secret, seed], []) = body.as_chunks() else {
                return Err("a secret has 32 bytes".into());
            };
            *node = Some(Node::new(options, *secret, *seed, now)?);
            body.fill(0);
            Ok(())
        }
        (input, Some(node)) => feed(node, now, input, body),
        (_, None) => Err("the node has not started".into()),
    }
}

fn feed(node: &mut Node, now: Instant, input: Input, body: &mut [u8]) -> Result<(), String> {
    let engine = node.engine();
    match input {
        Input::Start(_) => {}
        Input::Clock(unix_ms) => engine.clock(now, unix_ms),
        Input::AnnounceStop => engine.announce_stop(now),
        Input::Tick(unix_ms) => {
            // A tab's monotonic clock may stand still while the machine sleeps.
            if engine.clock_has_jumped(now, unix_ms) {
                engine.clock(now, unix_ms);
            }
            node.tick(now);
        }
        Input::Restore(key, version) => {
            let _damaged_or_expired =
                engine.restore(now, store_key(key)?, version, body, Span::ZERO);
        }
        Input::Stored(key, version, ok) => engine
            .stored(now, store_key(key)?, version, ok)
            .map_err(text)?,
        Input::StoreFails(fails) => engine.set_store_fails(fails),
        Input::Request(number) => {
            let id = engine.request_json(now, body).map_err(text)?;
            node.requests.insert(id.0, number);
        }
        Input::Cancel(number) => {
            if let Some((&id, _)) = node.requests.iter().find(|(_, it)| **it == number) {
                node.requests.remove(&id);
                node.engine().cancel(RequestId(id));
            }
        }
        Input::Confirm(Address(from), id) => {
            let id = id.of_sender(from).map_err(text)?;
            let _confirmed_already = engine.confirm(now, id);
        }
        Input::Carrier(id, happened) => {
            if let Kind::Tab(tab) = &mut node.kind {
                tab.report(now, LinkId(id), report(happened, body));
            }
        }
        Input::Page(page) => {
            let event = match page {
                Page::Online => PageEvent::Online,
                Page::Offline => PageEvent::Offline,
                Page::Shown => PageEvent::Shown,
                Page::Hidden => PageEvent::Hidden,
            };
            if let Kind::Tab(tab) = &mut node.kind {
                tab.page_event(now, event);
            }
        }
        Input::Packet(from) => {
            if let Some(from) = address(&from) {
                let _lost_if_busy = engine.packet(now, SocketId::LISTENER, from.into(), body);
            }
        }
        Input::Advertise(addrs) => engine.advertise(now, &addresses(&addrs)),
        Input::Resolved(peer, addrs) => {
            engine.resolved(now, &Peer::parse(&peer).map_err(text)?, &addresses(&addrs))
        }
        Input::FileDone(ticket, all, skipped) => {
            let mut answer = FileAnswer::default();
            (answer.bytes, answer.found) = (body.into(), all.into_iter().map(found).collect());
            answer.skipped = skipped;
            engine.file_job_done(now, ticket, Ok(answer));
        }
        Input::FileFailed(ticket, why) => {
            engine.file_job_done(
                now,
                ticket,
                Err(why.map_or(FileError::Changed, FileError::Other)),
            );
        }
    }
    Ok(())
}

fn report(happened: Happened, body: &mut [u8]) -> Report<'_> {
    match happened {
        Happened::Described => Report::Described(str::from_utf8(body).unwrap_or_default()),
        Happened::Opened => Report::Opened,
        Happened::Received => Report::Received(body),
        Happened::Full => Report::Full,
        Happened::Writable => Report::Writable,
        Happened::Closed => Report::Closed,
    }
}
