//! Two engines over a transport that ToM does not know, and that has no IP addresses.
//!
//! ```sh
//! cargo run -p tom-host --example own_transport
//! ```
//!
//! The transport here is a pair of channels. Anything that carries whole packets in order will do, such as a Bluetooth
//! channel. On a byte stream, `tom-framing` marks where they end. A [`StreamLink`] authenticates the peer and encrypts.

use std::error::Error;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::Duration;

use tom_core::api::{LinkId, MessageState, Outgoing};
use tom_core::identity::PublicKey;
use tom_core::link::{Gate, GateConfig};
use tom_core::time::Span;
use tom_engine::api::Event;
use tom_engine::noise::StreamLink;
use tom_engine::{Engine, Link, LinkEvent, Output, Setup};
use tom_host::{Identity, clock, seed};

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

/// Each new connection needs a new number.
const LINK: LinkId = LinkId(1);
/// How many bytes are worth bundling into one packet. A single frame may be longer.
const MTU: u32 = 1_200;
const PATIENCE: Span = Span::from_secs(30);

/// One end of the transport.
struct Wire {
    sender: Sender<Vec<u8>>,
    receiver: Receiver<Vec<u8>>,
}

struct Node {
    engine: Engine<Identity>,
    wire: Wire,
    gate: Gate,
    link: StreamLink<Identity>,
    dials: bool,
}

impl Node {
    /// One end names the `peer` that it dials. The other accepts anybody.
    fn new(identity: Identity, wire: Wire, peer: Option<PublicKey>) -> Result<Self> {
        let now = clock::now();
        let unix_ms = clock::unix_ms();
        let mut setup = Setup::volatile();
        // There is no UDP socket.
        setup.config.noise = None;
        setup.settings.traversal = None;
        let own = identity.address().to_x();
        Ok(Self {
            engine: setup.start(identity.clone(), &seed()?, now, unix_ms)?,
            wire,
            gate: Gate::new(&own, GateConfig::COMPUTER, &seed()?, now),
            link: StreamLink::new(identity, peer, &seed()?, now, unix_ms)?,
            dials: peer.is_some(),
        })
    }

    /// Runs until a message is proven. An error ends the connection: report `LinkEvent::Cut`, and connect again.
    fn run(&mut self) -> Result<()> {
        let give_up = clock::now().plus(PATIENCE);
        while clock::now() < give_up {
            if self.drain()? {
                return Ok(());
            }
            let deadline = self.engine.deadline().unwrap_or(give_up);
            let wait = deadline.min(self.link.deadline()).since(clock::now());
            let wait = Duration::from_millis(wait.as_millis());
            if let Ok(mut packet) = self.wire.receiver.recv_timeout(wait) {
                self.receive(&mut packet)?;
            }
            self.link.tick(clock::now())?;
            self.engine.tick(clock::now());
        }
        Err("no proof has come".into())
    }

    fn receive(&mut self, packet: &mut [u8]) -> Result<()> {
        let now = clock::now();
        // The gate limits the handshakes of each source. Here there is only one.
        let admitted = self.gate.admit(now, b"wire", packet);
        let datagram = self.link.receive(now, admitted)?;
        if let Some(peer) = self.link.peer()
            && self.engine.link(LINK).is_none()
        {
            let link = Link::without_address(peer, self.dials, MTU);
            self.engine.link_event(now, LinkEvent::Up(LINK, link));
        }
        if let Some(datagram) = datagram {
            self.engine.datagram(now, LINK, datagram);
        }
        Ok(())
    }

    /// Returns whether a proof has come.
    #[expect(clippy::wildcard_enum_match_arm, reason = "a driver may ignore them")]
    fn drain(&mut self) -> Result<bool> {
        let now = clock::now();
        let mut is_proven = false;
        while let Some(output) = self.engine.poll() {
            match output {
                Output::Transmit(transmit) => self.link.send(now, &transmit.bytes),
                Output::Close(_) => return Err("the engine has closed the link".into()),
                Output::Message(message) => {
                    let length = message.payload.len();
                    println!("Ben has received {length} bytes from {}", message.from);
                    self.engine.confirm(now, message.id)?;
                }
                Output::Event(Event::Message { state, .. }) => {
                    is_proven |= state == MessageState::Delivered.into();
                }
                _ => {}
            }
        }
        while let Some(packet) = self.link.poll_packet() {
            self.wire.sender.send(packet)?;
        }
        Ok(is_proven)
    }
}

pub(crate) fn main() -> Result<()> {
    let (to_ben, from_ann) = channel();
    let (to_ann, from_ben) = channel();
    let anns_wire = Wire {
        sender: to_ben,
        receiver: from_ben,
    };
    let bens_wire = Wire {
        sender: to_ann,
        receiver: from_ann,
    };
    let bens_identity = Identity::generate()?;
    let bens_address = bens_identity.address();
    let mut ben = Node::new(bens_identity, bens_wire, None)?;
    thread::spawn(move || ben.run());

    let mut ann = Node::new(Identity::generate()?, anns_wire, Some(bens_address))?;
    let message = Outgoing::new(bens_address, &[7; 30_000]);
    ann.engine.send(clock::now(), message)?;
    println!("Ann writes to Ben over a pair of channels, without a socket or an IP address");
    ann.run()?;
    println!("Ann has the proof: her message is delivered");
    Ok(())
}
