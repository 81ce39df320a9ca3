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
use embassy_futures::poll_once;
use embassy_futures::select::{Either, select};
use embassy_net::udp::{PacketMetadata, UdpSocket};
use embassy_net::{Config, IpAddress, Ipv4Cidr, Runner, Stack, StackResources, StaticConfigV4};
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

struct Network {
    stack: Stack<'static>,
    runner: Runner<'static, ethernet::Ethernet>,
}

impl Application for Network {
    fn on_message(&mut self, _: &Incoming<'_>) {}

    /// Each datagram has a socket of its own, and is lost with it unless it leaves at once. A lasting socket would keep
    /// one that has no route or no ARP answer for ever, and all later ones behind it. The link repeats what is lost.
    #[inline(never)]
    fn transmit(&mut self, packet: &[u8], to: Option<SocketAddr>) {
        let Some(SocketAddr::V4(to)) = to else {
            return;
        };
        let mut heads = [PacketMetadata::EMPTY];
        let mut bytes = [0; MAX_PACKET];
        let mut sender = UdpSocket::new(self.stack, &mut [], &mut [], &mut heads, &mut bytes);
        sender.bind(OWN.port()).expect("a new socket");
        let _lost_if_refused = poll_once(sender.send_to(packet, to));
        let _never_ends = poll_once(self.runner.run());
    }
}

#[entry]
fn main() -> ! {
    static RESOURCES: ConstStaticCell<StackResources<2>> =
        ConstStaticCell::new(StackResources::new());
    static HEADS: ConstStaticCell<[PacketMetadata; 16]> =
        ConstStaticCell::new([PacketMetadata::EMPTY; 16]);
    static BYTES: ConstStaticCell<[u8; 4_096]> = ConstStaticCell::new([0; 4_096]);
    let page = board::start().expect("a page from `tom provision`");
    let config = Config::ipv4_static(StaticConfigV4 {
        address: Ipv4Cidr::new(*OWN.ip(), 24),
        gateway: None,
        dns_servers: Default::default(),
    });
    let (stack, runner) =
        embassy_net::new(ethernet::Ethernet::start(), config, RESOURCES.take(), 0);
    let mut network = Network { stack, runner };
    // Of the sockets with one port, the first gets all that arrives.
    let mut receiver = UdpSocket::new(stack, HEADS.take(), BYTES.take(), &mut [], &mut []);
    receiver.bind(OWN.port()).expect("a new socket");
    let device = start(memory(), &page, &mut network).expect("entropy, and tables that fit");
    board::run(serve(device, network, receiver))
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
    network: &mut Network,
) -> Option<Device> {
    let secret = host::entropy()?;
    let start = Start::new(&secret, Seed::new(host::entropy()?), clock::now());
    let settings = MemberSettings::new(OWN, page.address.map(|address| (page.gateway, address)));
    Device::start(memory, &start, &settings, Volatile, network).ok()
}

async fn serve(mut device: Device, mut network: Network, receiver: UdpSocket<'_>) {
    let mut packet = [0; MAX_PACKET];
    let mut report_at = clock::now();
    loop {
        if report_at <= clock::now() {
            report(&mut device);
            report_at = clock::now().plus(Span::from_secs(1));
        }
        let sleep = device.run(clock::now(), &mut network);
        let until = sleep.wake_at.map_or(report_at, |at| at.min(report_at));
        let until = embassy_time::Instant::from_millis(until.as_millis());
        let arrival = with_deadline(until, receiver.recv_from(&mut packet));
        if let Either::Second(Ok(Ok((len, from)))) = select(network.runner.run(), arrival).await {
            let IpAddress::Ipv4(ip) = from.endpoint.addr;
            let from = SocketAddrV4::new(ip, from.endpoint.port);
            device.receive(
                clock::now(),
                packet.get_mut(..len).unwrap_or_default(),
                from,
                &mut network,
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
