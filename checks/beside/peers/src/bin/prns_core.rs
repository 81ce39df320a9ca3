//! Prints how many packets of 256 bytes `prns-core` forwards in a CPU-second, from one neighbour to another.

use beside_peers::cpu;
use prns_core::engine::test_support::{
    RNS_1_4_2_RATCHETED_ANNOUNCE, RNS_1_4_2_SEALED_TO_RATCHET_VIA_TRANSPORT, TEST_TRANSPORT_ID,
    bytes_from_hex, pin_transport_id, routable_descriptor,
};
use prns_core::engine::{Directive, EngineReaction, EngineState, IngestIo, InstantMillis};
use prns_core::interfaces::{AttachedInterfaces, InboundPacket, InterfaceDescriptor, InterfaceId};
use prns_core::routing::links::resources::ResourceOffer;
use prns_core::storage::GrowableHeap;

const ROUND: u64 = 200_000;

struct Relay {
    engine: EngineState<GrowableHeap>,
    interfaces: [InterfaceDescriptor; 2],
    out: [u8; 1_024],
    forwarded: u64,
}

impl Relay {
    fn feed(&mut self, from: usize, millis: u64, bytes: &mut [u8]) {
        let now = InstantMillis(millis);
        let packet = InboundPacket {
            arrived_at: now,
            source_interface: self.interfaces[from].id,
            bytes,
        };
        let io = IngestIo {
            interfaces: AttachedInterfaces::new(&self.interfaces),
            now,
            fill_entropy: &mut |_: &mut [u8]| {},
            should_prove: &mut |_: &_| false,
            should_accept_resource: &mut |_: &ResourceOffer| false,
            sink: &mut |reaction: EngineReaction<'_>| {
                if let EngineReaction::Directive(Directive::EmitFrame { fill, .. }) = reaction {
                    self.forwarded += u64::from(fill(&mut self.out).is_some());
                }
            },
        };
        let _no_timers = self.engine.ingest_packet_into(packet, io);
    }
}

fn main() {
    let mut relay = Relay {
        engine: EngineState::default(),
        interfaces: [0xA1, 0xB2].map(|id| routable_descriptor(InterfaceId::new([id; 8]))),
        out: [0; 1_024],
        forwarded: 0,
    };
    pin_transport_id(&mut relay.engine, TEST_TRANSPORT_ID);
    relay.feed(1, 500, &mut bytes_from_hex(RNS_1_4_2_RATCHETED_ANNOUNCE));
    let mut packet = bytes_from_hex(RNS_1_4_2_SEALED_TO_RATCHET_VIA_TRANSPORT);
    packet.resize(256, 0);
    let mut rates = [0, 1, 2, 3, 4].map(|round| {
        let (before, begin) = (relay.forwarded, cpu());
        for number in round * ROUND..(round + 1) * ROUND {
            packet[248..].copy_from_slice(&number.to_le_bytes());
            relay.feed(0, 1_000 + number / 2_048, &mut packet);
        }
        assert_eq!(relay.forwarded - before, ROUND);
        ROUND as f64 / (cpu() - begin)
    });
    rates.sort_by(f64::total_cmp);
    println!("{:.0}", rates[2]);
}
