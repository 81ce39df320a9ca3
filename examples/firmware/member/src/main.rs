//! A member of the open network on a Cortex-M4 with Ethernet. It joins through its page's gateway, and prints a line of
//! JSON about itself every second.
#![no_std]
#![no_main]

mod board;
#[path = "../../src/clock.rs"]
mod clock;
mod ethernet;
#[expect(dead_code, reason = "the page names the peers")]
#[path = "../../src/host.rs"]
mod host;
#[path = "../../src/stack.rs"]
mod stack;

use core::net::{Ipv4Addr, SocketAddr, SocketAddrV4};

use cortex_m_rt::entry;
use cortex_m_semihosting::hprintln;
use embassy_futures::{join::join, poll_once, yield_now};
use embassy_net::udp::{PacketMetadata, UdpSocket};
use embassy_net::{Config, IpAddress, Ipv4Cidr, StackResources, StaticConfigV4};
use embassy_time::with_deadline;
use static_cell::{ConstStaticCell, StaticCell};
use tom_core::api::Incoming;
use tom_core::entropy::Seed;
use tom_core::error::TableName;
use tom_core::storage::Heap;
use tom_core::time::Span;
use tom_device::{Application, MAX_PACKET, Member, MemberSettings, Memory, Page, Start, Volatile};

const OWN: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::new(10, 0, 2, 15), 4_433);

type Device = tom_device::Device<'static, Heap, Member>;

struct Socket(UdpSocket<'static>);

impl Application for Socket {
    fn on_message(&mut self, _: &Incoming<'_>) {}

    fn transmit(&mut self, packet: &[u8], to: Option<SocketAddr>) {
        if let Some(SocketAddr::V4(to)) = to {
            let _lost_without_room = poll_once(self.0.send_to(packet, to));
        }
    }
}

#[entry]
fn main() -> ! {
    static RESOURCES: ConstStaticCell<StackResources<1>> =
        ConstStaticCell::new(StackResources::new());
    static HEADS: ConstStaticCell<[[PacketMetadata; 16]; 2]> =
        ConstStaticCell::new([[PacketMetadata::EMPTY; 16]; 2]);
    static BYTES: ConstStaticCell<[[u8; 4_096]; 2]> = ConstStaticCell::new([[0; 4_096]; 2]);
    let page = board::start().expect("a page from `tom provision`");
    let config = Config::ipv4_static(StaticConfigV4 {
        address: Ipv4Cidr::new(*OWN.ip(), 24),
        gateway: None,
        dns_servers: Default::default(),
    });
    let (stack, mut network) =
        embassy_net::new(ethernet::Ethernet::start(), config, RESOURCES.take(), 0);
    let ([rx_heads, tx_heads], [rx, tx]) = (HEADS.take(), BYTES.take());
    let mut socket = Socket(UdpSocket::new(stack, rx_heads, rx, tx_heads, tx));
    socket.0.bind(OWN.port()).expect("a free port");
    let device = start(memory(), &page, &mut socket).expect("entropy, and tables that fit");
    board::run(join(network.run(), serve(device, socket)))
}

/// The tables cross the stack, which is free again afterwards.
#[inline(never)]
fn memory() -> &'static mut Memory<'static, Heap, Member> {
    static MEMORY: StaticCell<Memory<Heap, Member>> = StaticCell::new();
    MEMORY.init_with(|| Memory::new(Heap::with_capacities(Member::CAPACITIES)))
}

#[inline(never)]
fn start(
    memory: &'static mut Memory<'static, Heap, Member>,
    page: &Page,
    socket: &mut Socket,
) -> Option<Device> {
    let secret = host::entropy()?;
    let start = Start::new(&secret, Seed::new(host::entropy()?), clock::now());
    let settings = MemberSettings::new(OWN, page.address.map(|address| (page.gateway, address)));
    Device::start(memory, &start, &settings, Volatile, socket).ok()
}

async fn serve(mut device: Device, mut socket: Socket) {
    let mut packet = [0; MAX_PACKET];
    let mut report_at = clock::now();
    loop {
        if report_at <= clock::now() {
            report(&mut device);
            report_at = clock::now().plus(Span::from_secs(1));
        }
        let sleep = device.run(clock::now(), &mut socket);
        // What it has sent leaves now, also under a flood.
        yield_now().await;
        let until = sleep.wake_at.map_or(report_at, |at| at.min(report_at));
        let until = embassy_time::Instant::from_millis(until.as_millis());
        if let Ok(Ok((len, from))) = with_deadline(until, socket.0.recv_from(&mut packet)).await {
            let IpAddress::Ipv4(ip) = from.endpoint.addr;
            let from = SocketAddrV4::new(ip, from.endpoint.port);
            device.receive(
                clock::now(),
                packet.get_mut(..len).unwrap_or_default(),
                from,
                &mut socket,
            );
        }
    }
}

fn report(device: &mut Device) {
    let address = *device.address();
    let node = device.node();
    let (status, score, role) = (node.network_status(), node.score(), node.role());
    let presence = node
        .table_usage()
        .find(|usage| usage.table == TableName::Presence);
    hprintln!(
        r#"{{"address":"{}","role":"{}","in_ring":{},"neighbours":{},"relayed":{},"holds":{},"observes":{},"given":{},"taken":{},"arena":{},"stack":{}}}"#,
        address,
        role.name(),
        status.position.is_some(),
        status.neighbours,
        node.stats().forwarded,
        status.kept,
        presence.map_or(0, |usage| usage.len),
        score.given,
        score.taken,
        board::ARENA.used(),
        stack::peak(),
    );
}
