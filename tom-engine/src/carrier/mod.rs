//! The carriers that the engine runs for its driver. Spec: carriers.
//!
//! A carrier between two nodes is a [`Line`]. From the medium upwards it has these parts:
//!
//! | file | subject |
//! |---|---|
//! | `framing.rs`, `pacer.rs` | cells on a stream or in packets, and when they may leave |
//! | `opening.rs`, `sessions.rs` | finding the peer, and the Noise sessions that seal the cells |
//! | `record.rs` | what a cell holds |
//! | `link.rs` | one link, with its timers |
//! | `repair.rs`, `path.rs` | receipts and losses; what they show of the carrier |
//! | `lanes.rs`, `outbox.rs` | frames in order, and the core's datagrams on their way there |
//! | `metered.rs` | what a restart must not forget |
//! | `health.rs`, `report.rs` | its counters, and what the status says |
//!
//! A shared one is a [`Bus`], which has a line for each guest. Neither calls the core: what they find waits as [`News`].

mod bus;
mod description;
mod framing;
mod health;
mod lanes;
mod line;
mod link;
mod metered;
mod opening;
mod outbox;
mod pacer;
mod path;
mod record;
mod repair;
mod report;
mod sessions;
#[cfg(test)]
mod vectors;

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::{Input, LinkId, SpareLink};
use tom_core::entropy::Drbg;
use tom_core::identity::{Keys, PublicKey};
use tom_core::radio::LargeMesh;
use tom_core::time::{Instant, UnixTime};

use crate::api::reply::CarrierStats;
use crate::store_key::BadRecord;
use bus::Bus;
use description::Medium;
pub use description::{Carrier, CarrierError, CarrierId};
use framing::Framing;
use line::{Line, Surroundings};
use metered::{LineName, MeteredLines};

const MAX_CARRIERS: usize = 256;
/// While so much news waits for a poll, cells are dropped. Their senders repeat them.
const MAX_NEWS: usize = 1_024;

/// The links of lines have the numbers from here up to those of the bus.
const FIRST_LINK: u32 = 0xC000_0000;
const BUS_LINK: u32 = 0xFFFF_0000;

/// Whether a link runs over one of the engine's carriers.
pub(crate) const fn is_carried(link: LinkId) -> bool {
    crate::HAS_CARRIERS && link.0 >= FIRST_LINK
}

/// What a line has found.
#[derive(Debug)]
pub(crate) enum News {
    Up {
        description: SpareLink,
        peer: PublicKey,
        dialed: bool,
    },
    Changed(SpareLink),
    Frames(LinkId, Vec<u8>),
    Writable(LinkId),
    /// With whether it was cut, rather than closed.
    Down(LinkId, bool),
    /// The peer that the user has named does not answer.
    Unanswered(PublicKey),
}

#[derive(Debug, Default)]
struct Reports {
    news: VecDeque<News>,
    links_made: u32,
}

impl Reports {
    fn push(&mut self, news: News) {
        self.news.push_back(news);
    }

    fn is_full(&self) -> bool {
        self.news.len() >= MAX_NEWS
    }

    const fn new_link_id(&mut self) -> LinkId {
        self.links_made = (self.links_made + 1) % (BUS_LINK - FIRST_LINK);
        LinkId(FIRST_LINK + self.links_made)
    }
}

type Attached<T> = (CarrierId, Box<T>);

fn name_after(earlier: &[Attached<Line>], carrier: &Carrier) -> LineName {
    let twins = earlier.iter().filter(|(_, it)| it.declared() == *carrier);
    LineName::of(carrier, twins.count())
}

#[derive(Debug)]
pub(crate) struct Carriers {
    lines: Vec<Attached<Line>>,
    bus: Option<Attached<Bus>>,
    attached: u32,
    metered: MeteredLines,
    /// Its node tells its address to nobody who merely knocks.
    is_private: bool,
    reports: Reports,
    rng: Drbg,
}

impl Carriers {
    pub(crate) fn new(is_private: bool, rng: Drbg) -> Self {
        Self {
            lines: Vec::new(),
            bus: None,
            attached: 0,
            metered: MeteredLines::default(),
            is_private,
            reports: Reports::default(),
            rng,
        }
    }

    /// Whether none was ever attached.
    #[inline]
    pub(crate) const fn is_unused(&self) -> bool {
        !crate::HAS_CARRIERS || self.attached == 0
    }

    pub(crate) fn attach(
        &mut self,
        now: Instant,
        keys: &dyn Keys,
        carrier: Carrier,
        has_radio: bool,
    ) -> Result<CarrierId, CarrierError> {
        carrier.check()?;
        if carrier.peer == Some(*keys.public()) {
            return Err(CarrierError::OwnAddress);
        }
        let has_room = crate::HAS_CARRIERS && self.lines.len() < MAX_CARRIERS;
        let number = self.attached.checked_add(1).filter(|_| has_room);
        let id = CarrierId(number.ok_or(CarrierError::TooMany)?);
        let seed = self.rng.seed();
        let framing = match carrier.medium {
            Medium::Bytes => Framing::stream(),
            Medium::Packets(longest) => Framing::packets(longest),
            Medium::Bus(_) if !crate::HAS_BUS => return Err(CarrierError::NoBus),
            Medium::Bus(_) if has_radio || self.bus.is_some() => {
                return Err(CarrierError::SecondBus);
            }
            Medium::Bus(longest) => {
                let bus = Bus::new(
                    keys.public(),
                    &carrier,
                    (longest, LinkId(BUS_LINK)),
                    &seed,
                    now,
                )?;
                self.bus = Some((id, Box::new(bus)));
                self.attached = id.0;
                return Ok(id);
            }
        };
        let agreed = (self.metered).recall(name_after(&self.lines, &carrier), carrier);
        let reports = &mut self.reports;
        let around = &mut Surroundings { now, keys, reports };
        let rng = Drbg::new(&seed, "line");
        let line = Line::new(around, carrier, agreed, framing, self.is_private, rng);
        self.lines.push((id, Box::new(line)));
        self.attached = id.0;
        Ok(id)
    }

    pub(crate) fn restore_metered(&mut self, record: &[u8]) -> Result<(), BadRecord> {
        self.metered = MeteredLines::restore(record)?;
        Ok(())
    }

    /// A link has come up. Returns the record of the metered lines, if that has changed.
    pub(crate) fn note_terms(&mut self, link: LinkId) -> Option<Vec<u8>> {
        let has_link = |line: &Line| line.link.as_ref().is_some_and(|it| it.id == link);
        let at = self.lines.iter().position(|(_, line)| has_link(line))?;
        let (earlier, [(_, line), ..]) = self.lines.split_at(at) else {
            return None;
        };
        let (declared, agreed) = (line.declared(), line.description());
        let has_changed = (self.metered).note(name_after(earlier, &declared), &declared, &agreed);
        has_changed.then(|| self.metered.to_record())
    }

    /// Returns whether it was the bus.
    pub(crate) fn detach(&mut self, now: Instant, keys: &dyn Keys, id: CarrierId) -> bool {
        let reports = &mut self.reports;
        for (_, mut line) in self.lines.extract_if(.., |(other, _)| *other == id) {
            line.end_link(&mut Surroundings { now, keys, reports }, true);
        }
        let Some((_, mut bus)) = self.bus.take_if(|(other, _)| *other == id) else {
            return false;
        };
        for line in bus.lines_mut().filter(|_| crate::HAS_BUS) {
            line.end_link(&mut Surroundings { now, keys, reports }, true);
        }
        true
    }

    pub(crate) fn input(&mut self, now: Instant, keys: &dyn Keys, id: CarrierId, bytes: &[u8]) {
        let reports = &mut self.reports;
        if let Some((_, line)) = self.lines.iter_mut().find(|(other, _)| *other == id) {
            line.input(&mut Surroundings { now, keys, reports }, bytes);
        } else if let Some((_, bus)) = bus_of(&mut self.bus).filter(|(other, _)| *other == id) {
            bus.input(&mut Surroundings { now, keys, reports }, bytes);
        }
    }

    pub(crate) fn output(
        &mut self,
        now: Instant,
        keys: &dyn Keys,
        id: CarrierId,
        buf: &mut [u8],
    ) -> Option<usize> {
        let reports = &mut self.reports;
        if let Some((_, line)) = self.lines.iter_mut().find(|(other, _)| *other == id) {
            return line.output(&mut Surroundings { now, keys, reports }, buf);
        }
        let (_, bus) = bus_of(&mut self.bus).filter(|(other, _)| *other == id)?;
        bus.output(&mut Surroundings { now, keys, reports }, buf)
    }

    pub(crate) fn mesh(&mut self) -> Option<&mut LargeMesh> {
        Some(&mut bus_of(&mut self.bus)?.1.mesh)
    }

    /// The next input that the mesh of the bus has for the core.
    pub(crate) fn poll_mesh<'b>(
        &mut self,
        (now, time): (Instant, UnixTime),
        buf: &'b mut [u8],
    ) -> Option<Input<'b>> {
        let (_, bus) = bus_of(&mut self.bus)?;
        bus.mesh.clock(now, time);
        bus.poll_input(now, buf)
    }

    /// In the order in which they were attached.
    pub(crate) fn stats(&self, now: Instant) -> Vec<CarrierStats> {
        let lines = self.lines.iter();
        let mut all = Vec::from_iter(lines.map(|(id, line)| report::of_line(now, *id, line)));
        if let Some((id, bus)) = self.bus.as_ref().filter(|_| crate::HAS_BUS) {
            let at = all.partition_point(|line| line.id < id.0);
            all.insert(at, report::of_bus(now, *id, bus));
        }
        all
    }

    /// The node has accepted a message. `has_link`: it has some link.
    pub(crate) fn note_message(&mut self, to: &PublicKey, has_link: bool) {
        for line in all_lines(&mut self.lines, &mut self.bus) {
            line.note_message(to, !has_link);
        }
    }

    pub(crate) fn next_news(&mut self) -> Option<News> {
        self.reports.news.pop_front()
    }

    /// Takes a datagram of the core. Returns whether its link is now blocked.
    pub(crate) fn send(&mut self, now: Instant, link: LinkId, datagram: &[u8]) -> bool {
        if let Some(mesh) = self.mesh().filter(|mesh| mesh.owns(link)) {
            mesh.transmit(now, link, datagram);
        }
        line_of(&mut self.lines, &mut self.bus, link).is_some_and(|line| line.send(now, datagram))
    }

    pub(crate) fn close(&mut self, now: Instant, keys: &dyn Keys, link: LinkId) {
        if let Some(mesh) = self.mesh().filter(|mesh| mesh.owns(link)) {
            mesh.close(now, link);
        }
        let reports = &mut self.reports;
        if let Some(line) = line_of(&mut self.lines, &mut self.bus, link) {
            line.close(&mut Surroundings { now, keys, reports });
        }
    }

    pub(crate) fn announce_stop(&mut self) {
        all_lines(&mut self.lines, &mut self.bus).for_each(Line::say_closed);
    }

    /// The bytes that are under way on a link while it is fully used. `None`: it is not a line's.
    pub(crate) fn capacity(&mut self, link: LinkId) -> Option<usize> {
        Some(
            line_of(&mut self.lines, &mut self.bus, link)?
                .link
                .as_ref()?
                .path
                .capacity(),
        )
    }

    pub(crate) fn tick(&mut self, now: Instant, keys: &dyn Keys) {
        let reports = &mut self.reports;
        for (_, line) in &mut self.lines {
            line.tick(&mut Surroundings { now, keys, reports });
        }
        if let Some((_, bus)) = bus_of(&mut self.bus) {
            bus.tick(&mut Surroundings { now, keys, reports });
        }
    }

    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        let lines = self.lines.iter().filter_map(|(_, line)| line.deadline(now));
        let bus = self.bus.as_ref().filter(|_| crate::HAS_BUS);
        let bus = bus.and_then(|(_, bus)| bus.deadline(now));
        let news = (!self.reports.news.is_empty()).then_some(now);
        lines.chain(bus).chain(news).min()
    }
}

/// The linker drops the code of a bus from a build that has none.
fn bus_of(bus: &mut Option<Attached<Bus>>) -> Option<&mut Attached<Bus>> {
    bus.as_mut().filter(|_| crate::HAS_BUS)
}

fn all_lines<'c>(
    lines: &'c mut [Attached<Line>],
    bus: &'c mut Option<Attached<Bus>>,
) -> impl Iterator<Item = &'c mut Line> {
    let on_bus = bus_of(bus).into_iter().flat_map(|(_, bus)| bus.lines_mut());
    lines.iter_mut().map(|(_, line)| &mut **line).chain(on_bus)
}

fn line_of<'c>(
    lines: &'c mut [Attached<Line>],
    bus: &'c mut Option<Attached<Bus>>,
    link: LinkId,
) -> Option<&'c mut Line> {
    all_lines(lines, bus).find(|line| line.link.as_ref().is_some_and(|it| it.id == link))
}

#[cfg(test)]
mod tests {
    use tom_core::identity::SoftKeys;
    use tom_core::time::Span;

    use super::*;

    struct End {
        keys: SoftKeys,
        carriers: Carriers,
        id: CarrierId,
    }

    impl End {
        fn new(number: u8) -> Self {
            let keys = SoftKeys::from_seed([number; 32]);
            let mut carriers = Carriers::new(false, crate::testing::rng());
            let carrier = Carrier::bytes().speed(100_000, Span::from_millis(20));
            let id = carriers.attach(Instant::ZERO, &keys, carrier, false);
            let id = id.unwrap();
            Self { keys, carriers, id }
        }

        fn write_to(&mut self, now: Instant, other: &mut Self) {
            let mut buf = [0; 2_048];
            while let Some(len) = self.carriers.output(now, &self.keys, self.id, &mut buf) {
                other
                    .carriers
                    .input(now, &other.keys, other.id, &buf[..len]);
            }
        }
    }

    #[test]
    fn an_engine_that_is_not_polled_keeps_few_frames_and_loses_none() {
        let (mut sender, mut receiver, mut now) = (End::new(1), End::new(2), Instant::ZERO);
        let mut run_a_second = |sender: &mut End, receiver: &mut End| {
            for _ in 0..100 {
                now = now.plus(Span::from_millis(10));
                sender.write_to(now, receiver);
                receiver.write_to(now, sender);
            }
            now
        };
        let now = run_a_second(&mut sender, &mut receiver);
        let Some(News::Up { description, .. }) = sender.carriers.next_news() else {
            panic!("there is no link");
        };
        let frame = |number: usize| [&[8, 100, 0][..], &[number as u8; 100]].concat();
        let sent: Vec<_> = (0..MAX_NEWS + 200).map(frame).collect();
        sender.carriers.send(now, description.link, &sent.concat());
        for _ in 0..3 {
            run_a_second(&mut sender, &mut receiver);
        }
        let waiting = receiver.carriers.reports.news.len();
        assert!((MAX_NEWS..MAX_NEWS + 50).contains(&waiting), "{waiting}");
        let mut received = Vec::new();
        for _ in 0..10 {
            while let Some(news) = receiver.carriers.next_news() {
                if let News::Frames(_, frame) = news {
                    received.push(frame);
                }
            }
            run_a_second(&mut sender, &mut receiver);
        }
        assert!(received == sent);
    }
}
