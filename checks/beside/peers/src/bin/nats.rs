//! A or B as a client of NATS JetStream: `sink SERVER`, or `source SERVER SINK`.
//!
//! A message counts when the server has acknowledged it. It stays in a work queue on disk until B has.

use std::io::Write;
use std::net::TcpStream;

use beside_peers::{Lines, sink, source};

type Server = Lines<TcpStream>;

/// The next message's reply subject and payload.
fn receive(server: &mut Server) -> (String, String) {
    loop {
        let line = server.line();
        if line.starts_with("MSG") {
            let reply = line.split(' ').nth(3).unwrap().to_owned();
            return (reply, server.line().to_owned());
        } else if line == "PING" {
            write!(server.output, "PONG\r\n").unwrap();
        }
    }
}

fn publish(server: &mut Server, subject: &str, reply: &str, text: &str) {
    write!(
        server.output,
        "PUB {subject} {reply} {}\r\n{text}\r\n",
        text.len()
    )
    .unwrap();
}

fn await_success(server: &mut Server) {
    let (_, answer) = receive(server);
    assert!(
        answer.contains("stream") && !answer.contains("error"),
        "{answer}"
    );
}

fn main() {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let socket = TcpStream::connect(&args[1]).unwrap();
    socket.set_nodelay(true).unwrap();
    let (mut server, role) = (Lines::new(socket.try_clone().unwrap(), socket), &args[0]);
    write!(
        server.output,
        "CONNECT {{\"verbose\":false}}\r\nSUB {role} 1\r\n"
    )
    .unwrap();
    if role == "source" {
        return source(
            &mut server,
            |server, _, text| publish(server, "mail", role, text),
            await_success,
        );
    }
    for (request, config) in [
        (
            "STREAM.CREATE.mail",
            r#"{"name":"mail","subjects":["mail"],"storage":"file","retention":"workqueue"}"#,
        ),
        (
            "CONSUMER.DURABLE.CREATE.mail.b",
            r#"{"stream_name":"mail","config":{"durable_name":"b","deliver_subject":"sink","ack_policy":"explicit"}}"#,
        ),
    ] {
        publish(&mut server, &format!("$JS.API.{request}"), role, config);
        await_success(&mut server);
    }
    sink("mail", move || {
        let (reply, text) = receive(&mut server);
        publish(&mut server, &reply, "", "");
        text
    });
}
