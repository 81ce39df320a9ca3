//! A or B as a client of `tom node`: `sink SOCKET`, or `source SOCKET SINK`.

use std::io::Write;
use std::os::unix::net::UnixStream;

use beside_peers::{Lines, sink, source};
use serde::Deserialize;

type Node = Lines<UnixStream>;

#[derive(Deserialize)]
struct Progress {
    tag: u32,
    delivered: bool,
}

#[derive(Deserialize)]
struct Incoming {
    message: Message,
}

#[derive(Deserialize)]
struct Message {
    text: String,
}

fn main() {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let socket = UnixStream::connect(&args[1]).unwrap();
    let mut node = Lines::new(socket.try_clone().unwrap(), socket);
    if let Some(to) = args.get(2) {
        let send = |(node, _): &mut (Node, _), tag, text: &str| {
            let hex = hex::encode(text);
            writeln!(
                node.output,
                r#"{{"do":"send","to":"{to}","hex":"{hex}","wait_ms":30000,"tag":{tag}}}"#
            )
            .unwrap();
        };
        let await_proof = |(node, accepted): &mut (Node, std::collections::BTreeSet<u32>)| loop {
            let Progress { tag, delivered } = serde_json::from_str(node.line()).unwrap();
            if accepted.remove(&tag) {
                return assert!(delivered, "message {tag}");
            }
            accepted.insert(tag);
        };
        return source(&mut (node, Default::default()), send, await_proof);
    }
    writeln!(
        node.output,
        r#"{{"do":"listen","confirm":true,"window":256}}"#
    )
    .unwrap();
    node.line();
    let mut count = 0;
    sink("ready", move || {
        if count > 0 && !node.has_line() {
            writeln!(
                node.output,
                r#"{{"do":"taken","count":{},"handled":true}}"#,
                std::mem::take(&mut count)
            )
            .unwrap();
        }
        count += 1;
        serde_json::from_str::<Incoming>(node.line())
            .unwrap()
            .message
            .text
    });
}
