//! Devices on each link of `tom-device`, in memory and on a simulated clock. It exits with 0 only if all holds.
//! The check `firmware` opens what a device of 0.5 has stored.

use std::net::{SocketAddr, SocketAddrV4};

use tom_core::api::{Incoming, Outgoing};
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::radio::{LargeMesh, MeshSettings};
use tom_core::storage::{Capacities, Heap, Sensor};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::MessageId;
use tom_device::{
    Air, AirSettings, Application, Channel, Device, Member, MemberSettings, Memory, Page,
    SendError, Start, Uplink, UplinkSettings, Volatile,
};
use tom_flash::Store;
use tom_flash::simulated::{Nor, at_once};

type Outcome = Result<(), Box<dyn std::error::Error>>;

const GATEWAY: [u8; 32] = [1; 32];
const SENSOR: [u8; 32] = [2; 32];
const FLASH_LEN: u32 = 16_384;

#[derive(Default)]
struct Log {
    messages: Vec<Vec<u8>>,
    proofs: usize,
    packets: Vec<Vec<u8>>,
}

impl Application for Log {
    fn on_message(&mut self, message: &Incoming<'_>) {
        self.messages.push(message.payload.to_vec());
    }

    fn on_outcome(&mut self, _: MessageId, is_proven: bool) {
        self.proofs += usize::from(is_proven);
    }

    fn transmit(&mut self, packet: &[u8], _: Option<SocketAddr>) {
        self.packets.push(packet.to_vec());
    }
}

fn address(secret: [u8; 32]) -> PublicKey {
    *SoftKeys::from_seed(secret).public()
}

fn sensor_start() -> Start<'static> {
    Start::new(&SENSOR, Seed::new([4; 32]), Instant::ZERO)
}

fn gateway_start() -> Start<'static> {
    let mut start = Start::new(&GATEWAY, Seed::new([3; 32]), Instant::ZERO);
    start.time = Some(UnixTime::from_secs(1_800_000_000));
    start
}

fn five_minutes() -> impl Iterator<Item = Instant> {
    (0..3_000).map(|step| Instant::from_millis(100 * step))
}

fn on_the_air() -> Outcome {
    let mut page = Page::new(address(GATEWAY), address(GATEWAY));
    page.channel = Channel::new(869_525_000, 14, &MeshSettings::lora(7).duty(100));
    assert_eq!(Page::parse(&page.to_bytes()), Some(page));
    let mesh = page.channel.ok_or("no channel")?.mesh();

    let mut at_gateway = Log::default();
    let tables = Heap::on_demand(Capacities::desktop().scratch(1_200));
    let mut memory = Box::new(Memory::<_, LargeMesh>::new(tables));
    let link = AirSettings::new(mesh.gateway(true));
    let mut gateway = Device::start(
        &mut memory,
        &gateway_start(),
        &link,
        Volatile,
        &mut at_gateway,
    )?;

    let mut at_sensor = Log::default();
    let flash = Nor::<_, 8, 4_096>::new(vec![0xFF; FLASH_LEN as usize], 1);
    let store: Store<_, 32> = at_once(Store::open(flash, 0..FLASH_LEN)).expect("a blank flash");
    let mut memory = Memory::<_, Air>::new(Sensor::new());
    let mut link = AirSettings::sleeper(mesh);
    link.gateway = Some(page.gateway);
    let mut sensor = Device::start(
        &mut memory,
        &sensor_start(),
        &link,
        Some(store),
        &mut at_sensor,
    )?;

    let reading = || Outgoing::new(page.recipient, b"21.5 C");
    let early = sensor.send(Instant::ZERO, reading(), &mut at_sensor);
    assert!(matches!(early, Err(SendError::Refused(_))));
    let mut is_sent = false;
    for now in five_minutes() {
        if !is_sent && sensor.time(now).is_some() {
            sensor.send(now, reading(), &mut at_sensor)?;
            is_sent = true;
        }
        sensor.run(now, &mut at_sensor);
        if let Some(packet) = sensor.packet(now, true) {
            gateway.receive(now, &mut packet.to_vec(), 0, &mut at_gateway);
        }
        gateway.run(now, &mut at_gateway);
        if let Some(packet) = gateway.packet(now, true) {
            sensor.receive(now, &mut packet.to_vec(), 0, &mut at_sensor);
        }
        let sleep = sensor.run(now, &mut at_sensor);
        if at_sensor.proofs == 1 && sleep.may_power_off {
            assert_eq!(at_gateway.messages, [b"21.5 C"]);
            assert!(!sleep.listens && !sensor.has_storage_failed());
            link.memo = Some((sensor.memo(now), Span::from_secs(60)));
            return wakes_with_the_time(&link);
        }
    }
    Err("the reading is not proven".into())
}

fn wakes_with_the_time(link: &AirSettings) -> Outcome {
    let mut log = Log::default();
    let mut memory = Memory::<_, Air>::new(Sensor::new());
    let sensor = Device::start(&mut memory, &sensor_start(), link, Volatile, &mut log)?;
    assert!(sensor.time(Instant::ZERO).is_some());
    Ok(())
}

fn over_udp() -> Outcome {
    let gateway_place: SocketAddrV4 = "10.0.0.1:4000".parse()?;
    let sensor_place: SocketAddrV4 = "10.0.0.2:4000".parse()?;

    let mut at_member = Log::default();
    let tables = Heap::with_capacities(Member::CAPACITIES);
    let mut memory = Box::new(Memory::<_, Member>::new(tables));
    let link = MemberSettings::new(gateway_place, None);
    let mut member = Device::start(
        &mut memory,
        &gateway_start(),
        &link,
        Volatile,
        &mut at_member,
    )?;

    let mut at_sensor = Log::default();
    let mut memory = Memory::<_, Uplink>::new(Sensor::new());
    let link = UplinkSettings::new(*member.address()).sleeps(true);
    let mut sensor = Device::start(
        &mut memory,
        &sensor_start(),
        &link,
        Volatile,
        &mut at_sensor,
    )?;

    let mut is_sent = false;
    for now in five_minutes() {
        if !is_sent && sensor.time(now).is_some() {
            let reading = Outgoing::new(address(GATEWAY), b"21.5 C");
            sensor.send(now, reading, &mut at_sensor)?;
            is_sent = true;
        }
        sensor.run(now, &mut at_sensor);
        for mut packet in at_sensor.packets.drain(..) {
            member.receive(now, &mut packet, sensor_place, &mut at_member);
        }
        member.run(now, &mut at_member);
        for mut packet in at_member.packets.drain(..) {
            sensor.receive(now, &mut packet, (), &mut at_sensor);
        }
        if at_sensor.proofs == 1 {
            assert_eq!(at_member.messages, [b"21.5 C"]);
            return Ok(());
        }
    }
    Err("the reading is not proven".into())
}

fn main() -> Outcome {
    on_the_air()?;
    over_udp()
}
