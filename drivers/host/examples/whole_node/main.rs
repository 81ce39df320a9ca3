//! A whole node around `tom-engine`: a UDP socket, a folder as its store, files, and the open network.
//!
//! ```sh
//! cargo run -p tom-host --example whole_node -- FOLDER 127.0.0.1:4433
//! ```
//!
//! It reads one request per line, as JSON, and prints its replies, events and messages. Try `{"do":"invite"}`, and give the
//! invite to another node with `{"do":"join","invite":"tom://..."}`. It ends with its input.

mod driver;
mod folder;

use std::error::Error;
use std::net::UdpSocket;
use std::path::Path;
use std::{env, io, thread};

use driver::{Driver, Input, News};
use tom_engine::api::{Request, to_json};
use tom_host::Identity;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [folder, listen] = &arguments[..] else {
        return Err("usage: whole_node FOLDER ADDRESS:PORT".into());
    };
    let folder = Path::new(folder);
    let identity = Identity::load_or_create(&folder.join("identity"))?;
    let socket = UdpSocket::bind(listen)?;
    let driver = Driver::start(identity, &folder.join("records"), socket)?;

    let inputs = driver.inputs();
    thread::spawn(move || {
        for line in io::stdin().lines().map_while(Result::ok) {
            match Request::parse(line.as_bytes()) {
                Ok(request) => _ = inputs.send(Input::Request(request)),
                Err(error) => eprintln!("{error}"),
            }
        }
        let _has_stopped = inputs.send(Input::Stop);
    });
    driver.run(|news| match news {
        News::Reply(result) => println!("{}", to_json(&result)),
        News::Event(event) => println!("{}", event.to_json()),
        // The debug format escapes what could control a terminal.
        News::Message(message) => {
            let text = String::from_utf8_lossy(&message.payload);
            println!("{} says {text:?}", message.from);
        }
    });
    Ok(())
}
