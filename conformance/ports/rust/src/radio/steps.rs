//! The request `mesh`. Spec: conformance-addons, "Radio" and "Sleeper".

use serde_json::{Value, json};
use tom_core::radio::Medium;
use tom_core::time::{Instant, Span};

use super::sleeper::REJOIN;
use super::{Station, lora};
use crate::ask::{Ask, hex};
use crate::{Answer, Not};

/// Plays the steps of a request to a new mesh.
pub(crate) fn play(ask: Ask<'_>) -> Answer {
    let mut run = Run {
        station: Station::new(ask)?,
        medium: lora(ask.object("medium")?)?,
        now: 0,
        airtime: 0,
    };
    run.station.inputs()?;
    let mut steps = Vec::new();
    for step in ask.list("steps")? {
        if let Some(slept) = step.maybe_number("slept")? {
            run.lose_ram(ask, Span::from_millis(slept))?;
        }
        let mut seen = run.step(step)?;
        run.answer_questions(step, &mut seen)?;
        steps.push(seen);
    }
    Ok(json!({ "steps": steps }))
}

/// Times are in milliseconds.
struct Run {
    station: Station,
    medium: Medium,
    now: u64,
    /// Of all packets of the request.
    airtime: u64,
}

impl Run {
    fn lose_ram(&mut self, settings: Ask<'_>, slept: Span) -> Result<(), Not> {
        let memo = self.station.mesh.memo(Instant::from_millis(self.now));
        self.station = Station::new(settings)?;
        self.now = 0;
        self.station.mesh.resume(&self.station.keys, &memo, slept);
        self.station.inputs().map(drop)
    }

    fn step(&mut self, step: Ask<'_>) -> Answer {
        let drop = self.station.feed(Instant::from_millis(self.now), step)?;
        let (mut node, mut air) = (self.station.given()?, Vec::new());
        let end = self.now.saturating_add(step.number("ms")?);
        let enough = step.maybe_number("records")?.unwrap_or(usize::MAX);
        let busy = step.optional("busy", Ask::truth)? == Some(true);
        let watch = step.optional("watch", Ask::bytes)?;
        let is_watched =
            |entry: &&Vec<u8>| watch.as_ref().is_none_or(|tags| tags.contains(&entry[2]));
        while self.now < end && air.len() < enough {
            let packet = self.station.speak(Instant::from_millis(self.now), busy);
            node.extend(self.station.given()?);
            if let Some(packet) = packet {
                air.extend(
                    self.records(&packet)
                        .iter()
                        .filter(is_watched)
                        .map(|entry| hex(entry)),
                );
                let airtime = self.medium.airtime(packet.len()).as_millis();
                self.now += airtime;
                self.airtime += airtime;
            } else {
                let wake = self.station.mesh.deadline().map_or(end, Instant::as_millis);
                self.now = wake.clamp(self.now + 1, end);
            }
        }
        air.sort();
        Ok(json!({ "drop": drop, "node": node, "air": air }))
    }

    fn answer_questions(&self, step: Ask<'_>, seen: &mut Value) -> Result<(), Not> {
        let (mesh, now) = (&self.station.mesh, Instant::from_millis(self.now));
        if step.optional("listens", Ask::truth)? == Some(true) {
            seen["listens"] = mesh.listens_until().is_none_or(|until| now < until).into();
        }
        if let Some(most) = step.maybe_number("within")? {
            seen["within"] = (self.airtime <= most).into();
        }
        if let Some(len) = step.maybe_number("heldBack")? {
            seen["heldBack"] = (mesh.wait(now, len) > Span::ZERO).into();
        }
        Ok(())
    }

    /// The records of a packet, each after its `to`, without what a mesh may choose.
    fn records(&mut self, packet: &[u8]) -> Vec<Vec<u8>> {
        let (to, mut rest) = (&packet[3..5], &packet[5..]);
        let mut all = Vec::new();
        while let Some((&len, more)) = rest.split_first() {
            let mut record = more[..len.into()].to_vec();
            rest = &more[len.into()..];
            match record[0] {
                0x0A => {
                    all.extend(
                        record[1..]
                            .chunks(2)
                            .map(|id| [&[0xFF, 0xFF, 0x0A], id].concat()),
                    );
                    continue;
                }
                0x11 | 0x13 if to != [0xFF; 2] => {
                    record[0] += 0x10;
                    record.drain(7..15);
                }
                0x41 => record[3..7].fill(0),
                0x42 => record[3..11].fill(0),
                REJOIN => {
                    if let Some(rejoins) = &mut self.station.rejoins {
                        rejoins.mask(&mut record);
                    }
                }
                _ => {}
            }
            all.push([to, &record].concat());
        }
        all
    }
}
