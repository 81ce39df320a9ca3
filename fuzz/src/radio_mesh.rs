//! Three radios in a row, the last a gateway, and a jammer that all of them hear. It sends packets of its own, and
//! changed copies of theirs. Nobody gets a message that was not sent, and nothing is proven that has not arrived.

use tom_core::Node;
use tom_core::api::{Command, Event, Input, MessageState, Outgoing, Output};
use tom_core::config::{CARRIED_BY_ALL, Settings};
use tom_core::entropy::Seed;
use tom_core::identity::SoftKeys;
use tom_core::radio::{Mesh, MeshSettings};
use tom_core::storage::{Capacities, Heap};
use tom_core::time::{Instant, Span, UnixTime};

use crate::{Numbers, Reader};

const STATIONS: usize = 3;
/// Bounds the time that one input takes.
const MAX_STEPS: usize = 400;
const FILLER: u8 = 0x5A;

struct Station {
    keys: SoftKeys,
    node: Node<Heap>,
    mesh: Mesh<16, 2_560, 4>,
}

#[derive(Default)]
struct Tally {
    arrived: u64,
    proven: u64,
}

impl Station {
    fn new(number: usize) -> Self {
        let (now, byte) = (Instant::ZERO, number as u8 + 1);
        let (keys, seed) = (|| SoftKeys::from_seed([byte; 32]), || Seed::new([byte; 32]));
        let (heap, settings) = (
            Heap::on_demand(Capacities::sim_full()),
            Settings::default().max_envelope(CARRIED_BY_ALL),
        );
        let mut node = Node::with_settings(heap, keys(), settings, seed(), now).unwrap();
        let mut settings = MeshSettings::lora(7);
        settings.gateway = number == STATIONS - 1;
        let mut mesh = Mesh::new(node.public(), settings, &seed(), now).unwrap();
        let unix = UnixTime::from_secs(1_800_000_000);
        node.clock(now, unix);
        mesh.clock(now, unix);
        Self {
            keys: keys(),
            node,
            mesh,
        }
    }

    /// Returns the packet that it sends now.
    fn step(&mut self, now: Instant, tally: &mut Tally) -> Option<Vec<u8>> {
        let mut buf = vec![0; self.node.max_output()];
        self.node.tick(now);
        self.mesh.tick(now);
        loop {
            while let Some(output) = self.node.poll_output(&mut buf).unwrap() {
                match output {
                    Output::Transmit(transmit) => {
                        self.mesh.transmit(now, transmit.link, transmit.bytes)
                    }
                    Output::Close(link) => self.mesh.close(now, link),
                    Output::Deliver(message) => {
                        assert!(message.payload.iter().all(|byte| *byte == FILLER));
                        tally.arrived += 1;
                        self.node.handle_input(now, Input::Taken(message.id));
                    }
                    Output::Notify(Event::Message {
                        state: MessageState::Delivered,
                        ..
                    }) => tally.proven += 1,
                    _ => {}
                }
            }
            let Some(input) = self.mesh.poll_input(&mut buf) else {
                break;
            };
            self.node.handle_input(now, input);
        }
        assert!(self.node.stats().bugs == 0 && tally.proven <= tally.arrived);
        self.mesh
            .poll_packet(now, &mut [0; 255])
            .map(<[u8]>::to_vec)
    }

    fn hear(&mut self, now: Instant, packet: &[u8]) {
        let _may_be_dropped = self.mesh.receive(now, &self.keys, packet, 0);
    }
}

/// Each step is a byte, and what that takes: a message, a packet, a change of the last packet, or a pause.
pub fn run(bytes: &[u8]) -> u64 {
    let mut stations: [Station; STATIONS] = core::array::from_fn(Station::new);
    let (mut script, mut now, mut tally, mut last) =
        (Reader(bytes), Instant::ZERO, Tally::default(), Vec::new());
    for _ in 0..MAX_STEPS {
        for from in 0..STATIONS {
            if let Some(packet) = stations[from].step(now, &mut tally) {
                let neighbours = stations
                    .iter_mut()
                    .enumerate()
                    .filter(|(to, _)| to.abs_diff(from) == 1);
                neighbours.for_each(|(_, station)| station.hear(now, &packet));
                last = packet;
            }
        }
        if script.is_empty() {
            break;
        }
        let step = usize::from(script.u8());
        match step % 8 {
            0 => {
                let to = *stations[step / 32 % STATIONS].node.public();
                let payload = vec![FILLER; 4 * usize::from(script.u8())];
                let send = Input::Command(Command::Send(Outgoing::new(to, &payload)));
                stations[step / 8 % STATIONS].node.handle_input(now, send);
                continue;
            }
            1 => last = (0..script.u8()).map(|_| script.u8()).collect(),
            2 => {
                if let Some(byte) = last.get_mut(usize::from(script.u8())) {
                    *byte ^= script.u8();
                }
            }
            _ => {
                now = now.plus(Span::from_millis(100 << (step / 16)));
                continue;
            }
        }
        stations
            .iter_mut()
            .for_each(|station| station.hear(now, &last));
    }
    tally.proven
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let talk = |seed: u64| {
        let mut numbers = Numbers::new(seed);
        let mut script = Vec::new();
        for _ in 0..3 {
            script.extend([8 * numbers.below(16) as u8, numbers.below(100) as u8]);
            script.extend((0..80).map(|_| 16 * numbers.below(5) as u8 + 3));
            script.extend([2, numbers.below(20) as u8, 1]);
        }
        (format!("talk-{seed}"), script)
    };
    (0..6).map(talk).collect()
}
