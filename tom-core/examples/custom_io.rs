//! Two cores over two pipes. This link has no authentication or repair: for those, see the example `own_transport`.
//! `cargo run -p tom-core --example custom_io`; exits with 0 only if both messages were proven.
#![expect(clippy::disallowed_methods, reason = "a driver reads the clock")]
#![expect(clippy::wildcard_enum_match_arm, reason = "it needs no other output")]

use std::io::{BufReader, PipeReader, PipeWriter, Read, Write, pipe};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, UNIX_EPOCH};
use tom_core::api::{Event, MessageState::Delivered, Output};
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::time::{Instant, UnixTime};
use tom_core::{Node, Settings, api, entropy, storage};
use tom_framing::{Deframer, Step, encoded};
type Failure = Box<dyn std::error::Error + Send + Sync>;

/// Datagrams off a pipe, each in a frame as on a serial line, until the other side closes.
fn listen(line: PipeReader) -> Receiver<Vec<u8>> {
    let (tx, rx) = channel();
    std::thread::spawn(move || -> Option<()> {
        let (mut deframer, mut buf) = (Deframer::new(), [0; 65_535]);
        for byte in BufReader::new(line).bytes() {
            if let Step::Frame(bytes) = deframer.feed(byte.ok()?, &mut buf) {
                tx.send(bytes.to_vec()).ok()?;
            }
        }
        None
    });
    rx
}

/// Runs a node until it received a message and its own is proven delivered.
fn run(me: u8, to: PublicKey, line: PipeReader, mut out: PipeWriter) -> Result<(), Failure> {
    let (link, inbox, start) = (api::LinkId(1), listen(line), std::time::Instant::now());
    let now = || Instant::from_millis(start.elapsed().as_millis() as u64);
    let keys = SoftKeys::from_seed([me; 32]); // for an example only: draw yours at random
    let seed = entropy::Seed::new([me + 9; 32]);
    let tables = storage::Heap::with_capacities(storage::Capacities::desktop());
    let mut node = Node::with_settings(tables, keys, Settings::default(), seed, now())?;
    node.clock(now(), UnixTime::from_secs(UNIX_EPOCH.elapsed()?.as_secs()));
    // Nobody else can hold the pipe: that proves who is at its other end.
    node.link_up(now(), link, to, me == 1)?;
    node.send_message(now(), api::Outgoing::new(to, b"hello"))?;
    let (mut buf, mut received, mut proven) = (vec![0; node.max_output()], false, false);
    let mut wait = 0;
    while !(received && proven) {
        match inbox.recv_timeout(Duration::from_millis(wait)) {
            Ok(mut bytes) => drop(node.datagram(now(), link, &mut bytes)),
            Err(RecvTimeoutError::Timeout) => node.tick(now()),
            Err(error) => return Err(error.into()),
        }
        while let Some(output) = node.poll_output(&mut buf)? {
            match output {
                Output::Transmit(transmit) => {
                    out.write_all(&encoded(transmit.bytes).collect::<Vec<_>>())?;
                }
                Output::Deliver(delivery) => {
                    let (id, text) = (delivery.id, String::from_utf8_lossy(delivery.payload));
                    println!("{me} received: {text}");
                    received = true;
                    node.confirm(now(), id)?;
                }
                Output::Notify(Event::Message { state, .. }) => proven |= state == Delivered,
                _ => {}
            }
        }
        let due = node.next_deadline();
        wait = due.map_or(60_000, |due| due.at.since(now()).as_millis());
    }
    Ok(())
}

pub(crate) fn main() -> Result<(), Failure> {
    let ((a_in, b_out), (b_in, a_out)) = (pipe()?, pipe()?);
    let [a, b] = [1, 2].map(|n| *SoftKeys::from_seed([n; 32]).public());
    let other = std::thread::spawn(move || run(2, a, b_in, b_out));
    run(1, b, a_in, a_out)?;
    other.join().map_err(|_| "the other thread panicked")??;
    println!("both messages are proven delivered");
    Ok(())
}
