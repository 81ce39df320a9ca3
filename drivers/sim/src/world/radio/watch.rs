//! What is checked of every mesh: its duty cycle, its memory and its deadlines.

use tom_core::config::MAX_LIFE;

use super::mesh::{Mesh, call};
use crate::check::Invariant;
use crate::engine::Queue;
use crate::net::radio::{AirSlot, OBSERVED};
use crate::suite::SimSuite;
use crate::time::Time;
use crate::world::{Item, World};

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Checks the hour that ends with this packet, in true time and across restarts. No other hour can hold more.
    pub(super) fn check_duty(&mut self, slot: &AirSlot) {
        let Some(station) = self.station(slot.node) else {
            return;
        };
        let start = Time(slot.until.0.saturating_sub(OBSERVED.0));
        station.sent.retain(|(_, until)| *until > start);
        station.sent.push((slot.from, slot.until));
        let within = |(from, until): &(Time, Time)| until.since(start.max(*from)).0;
        let used: u64 = station.sent.iter().map(within).sum();
        // A chance is rounded down.
        let most = ((u128::from(OBSERVED.0) * u128::from(station.radio.duty.0 + 1)) >> 32) as u64;
        let tally = &mut self.checks.tally.air;
        tally.busiest = tally.busiest.max(used);
        if used > most {
            let [used, most] = [used, most].map(|ns| ns / 1_000_000);
            let what = format!("over the duty cycle: {used} ms on the air in an hour, of {most}");
            self.checks
                .violate(Invariant::TablesInCapacity, self.now, slot.node, what);
        }
    }

    /// A mesh that has been given nothing for a day holds nothing, with or without a wall clock.
    pub(in crate::world) fn look_at_mesh(&mut self, node: u32) {
        let (now, local) = (self.now, self.members[node as usize].local(self.now));
        let Some(station) = self.listening(node) else {
            return;
        };
        let held = station.mesh.as_ref().map_or(0, |it| call!(it, held()));
        if held == 0 {
            station.fresh = local;
        } else if local.since(station.fresh) > MAX_LIFE {
            let what = format!("its mesh holds {held} bytes that are over a day old");
            self.checks.violate(Invariant::Ttl, now, node, what);
        }
    }

    /// Ticks a mesh before its deadline. Nothing may come of it.
    pub(in crate::world) fn wake_mesh_early(&mut self, node: u32) {
        let (now, local) = (self.now, self.members[node as usize].local(self.now));
        let idle = self.listening(node).filter(|it| it.on_air.is_none());
        let Some(mesh) = idle.and_then(|it| it.mesh.as_mut()) else {
            return;
        };
        let deadline = call!(&*mesh, deadline());
        if deadline.is_some_and(|at| at <= local) {
            return;
        }
        call!(&mut *mesh, tick(local));
        let quiet = call!(&mut *mesh, poll_input(&mut [0; 64]).is_none());
        if !quiet || call!(&*mesh, wants_air(local)) || call!(&*mesh, deadline()) != deadline {
            let what = "woken before its deadline, its mesh had something to do".to_owned();
            self.checks
                .violate(Invariant::DeadlinesComplete, now, node, what);
        }
    }
}
