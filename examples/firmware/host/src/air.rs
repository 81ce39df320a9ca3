//! The serial line as a radio channel. On it are the board, a gateway, and a stranger who writes to the board.

use std::error::Error;
use std::ffi::OsStr;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tom_core::api::{Event, MessageState, Outgoing, Output};
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::radio::{LargeMesh, Lora, Medium, MeshSettings};
use tom_core::storage::{Capacities, Heap};
use tom_core::time::{Instant, UnixTime};
use tom_core::{Node, Settings};

use crate::board::Board;
use crate::peer::{Seen, random};

/// The board's modulation, from which the mesh takes its times.
const CHANNEL: MeshSettings = MeshSettings::lora(7)
    .medium(Medium::Lora(Lora::sf(7).bandwidth(500_000)))
    .relay(false);

struct Station {
    keys: SoftKeys,
    node: Node<Heap>,
    mesh: Box<LargeMesh>,
}

impl Station {
    fn new(settings: MeshSettings) -> Result<Self, Box<dyn Error>> {
        let (secret, seed, now) = (random()?, Seed::new(random()?), Instant::ZERO);
        let keys = || SoftKeys::from_seed(secret);
        let mut mesh = Box::new(LargeMesh::new(keys().public(), settings, &seed, now)?);
        let tables = Heap::with_capacities(Capacities::sim_full());
        let mut node = Node::with_settings(tables, keys(), Settings::relay_mcu(), seed, now)?;
        let unix = UnixTime::from_secs(SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs());
        node.clock(now, unix);
        mesh.clock(now, unix);
        let keys = keys();
        Ok(Self { keys, node, mesh })
    }

    /// Does what is due, and returns the packet to transmit.
    fn step(&mut self, now: Instant, seen: &mut Vec<Seen>) -> Option<Vec<u8>> {
        let mut buf = vec![0; self.node.max_output()];
        self.node.tick(now);
        self.mesh.tick(now);
        loop {
            match self.node.poll_output(&mut buf).ok()? {
                Some(Output::Transmit(it)) => self.mesh.transmit(now, it.link, it.bytes),
                Some(Output::Deliver(it)) => {
                    seen.push(Seen::Received {
                        payload: it.payload.to_vec(),
                        in_session: it.in_session,
                    });
                    self.node.confirm(now, it.id).ok()?;
                }
                Some(Output::Notify(Event::Message {
                    state: MessageState::Delivered,
                    ..
                })) => seen.push(Seen::Delivered),
                Some(_) => {}
                None => match self.mesh.poll_input(&mut buf) {
                    Some(input) => drop(self.node.handle_input(now, input)),
                    None => return self.mesh.poll_packet(now, &mut [0; 255]).map(Vec::from),
                },
            }
        }
    }
}

/// Runs the board to its end, and checks that it joined, that both its readings arrived, and that it proved the
/// stranger's message. A first message takes more of its stack than anything that it sends.
pub(crate) fn run(image: &OsStr, patience: Duration) -> Result<Board, Box<dyn Error>> {
    let mut stations = [
        Station::new(CHANNEL.gateway(true).relay(true))?,
        Station::new(CHANNEL)?,
    ];
    let gateway = *stations[0].keys.public();
    let mut board = Board::start(image, &gateway, &gateway)?;
    let (start, mut seen) = (std::time::Instant::now(), Vec::new());
    let mut guest: Option<PublicKey> = None;
    while !board.has_ended()? {
        if start.elapsed() > patience {
            return Err(format!("only this was seen in time: {seen:?}\n{}", board.kill()).into());
        }
        // A line that breaks says that the board has ended, or is about to.
        let heard = board.receive(Duration::from_millis(10)).unwrap_or_default();
        let now = Instant::from_millis(start.elapsed().as_millis().try_into()?);
        for at in [0, 1] {
            let station = stations.get_mut(at).ok_or("no station")?;
            for packet in &heard {
                let _noise = station.mesh.receive(now, &station.keys, packet, 0);
            }
            if let Some(packet) = station.step(now, &mut seen) {
                let _ended = board.send(&packet);
                let other = stations.get_mut(1 - at).ok_or("no station")?;
                let _noise = other.mesh.receive(now, &other.keys, &packet, 0);
            }
        }
        let [gateway, stranger] = &mut stations;
        if let (None, Some(key)) = (guest, gateway.mesh.guests().next()) {
            stranger
                .node
                .send_message(now, Outgoing::new(*key, b"hello"))?;
            guest = Some(*key);
        }
    }
    let reading = |payload: &[u8], in_session| Seen::Received {
        payload: payload.into(),
        in_session,
    };
    let expected = [
        reading(b"a first reading", false),
        reading(b"and one in session", true),
        Seen::Delivered,
    ];
    match expected.iter().find(|step| !seen.contains(step)) {
        Some(step) => Err(format!("{step:?} is missing in {seen:?}\n{}", board.kill()).into()),
        None => Ok(board),
    }
}
