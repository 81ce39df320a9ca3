//! Episodes in which the gateway or the owner's records cannot be trusted.

use tom_core::entropy::Drbg;

use super::computer::Clocks;
use super::story::{INTERVAL, Story};
use super::world::{OWNER, World};
use crate::common::{HOUR, MINUTE};

const THREE_DAYS_S: u64 = 72 * HOUR / 1_000;
const CLOCK_STEP_S: u64 = 100;

impl World {
    fn restart(&mut self, number: usize) {
        self.computers[number].stop();
        self.start(number);
    }

    /// Only the wall clocks show them, since nothing has happened meanwhile.
    fn pass_three_days(&mut self) {
        self.firmware.epoch += THREE_DAYS_S;
        // It reads its own clock only when it starts.
        if self.firmware.model.has_clock {
            self.firmware.cut_power(self.now);
        }
        for computer in &mut self.computers {
            computer.stop();
            computer.epoch += THREE_DAYS_S;
        }
        (0..=OWNER).for_each(|number| self.start(number));
        self.run(MINUTE);
    }
}

impl Story {
    /// The owner no longer knows that it writes to a device, and its first command is lost.
    pub(super) fn forgetful_owner(&mut self) {
        self.calm_down();
        if self.below(2) == 0 {
            self.note("the owner is restored");
            self.world.computers[OWNER].disk.clear();
        } else {
            self.note("three quiet days");
            self.has_misdated = true;
            self.world.pass_three_days();
        }
        self.world.restart(OWNER);
        self.world.run(3_000);
        self.world.loss_percent = 100;
        self.burst();
        self.world.run(8_000);
        self.world.loss_percent = 0;
        self.burst();
    }

    /// The copy has a command that has run since, and so have many later ones.
    pub(super) fn owner_from_a_copy(&mut self) {
        self.note("the owner starts from a copied folder");
        self.put_owner_back(true);
    }

    /// The same, but only the device can tell.
    pub(super) fn owner_from_a_snapshot(&mut self) {
        self.note("the owner starts from a snapshot of its disk");
        self.put_owner_back(false);
    }

    fn put_owner_back(&mut self, is_copy: bool) {
        self.calm_down();
        self.command(0, b'.', None);
        let copy = self.world.computers[OWNER].disk.clone();
        for _ in 0..20 {
            self.command(0, b'.', None);
        }
        self.calm_down();
        if !is_copy {
            self.world.firmware.cut_power(self.world.now);
        }
        let owner = &mut self.world.computers[OWNER];
        owner.stop();
        (owner.disk, owner.is_copy) = (copy, is_copy);
        self.world.start(OWNER);
    }

    /// The owner's machine returns to a moment at which a command waited.
    pub(super) fn owner_put_back_with_its_memory(&mut self, clocks: Clocks) {
        self.note(&format!(
            "the owner is put back with its memory: {clocks:?}"
        ));
        self.calm_down();
        self.world.loss_percent = 100;
        self.command(0, b'.', None);
        self.commands.last_mut().unwrap().is_in_doubt = true;
        let snapshot = self.world.computers[OWNER].freeze(self.world.now);
        self.world.start(OWNER);
        self.world.loss_percent = 0;
        self.world.run(INTERVAL);
        for _ in 0..20 {
            self.command(0, b'.', None);
        }
        self.calm_down();
        self.world.firmware.cut_power(self.world.now);
        self.world.computers[OWNER].put_back(self.world.now, snapshot, clocks);
        // Its time may step again once it has new links.
        self.world.run(INTERVAL);
    }

    /// The owner's clock goes back behind its last command. Then it loses its records too.
    pub(super) fn owner_with_an_earlier_clock(&mut self) {
        self.note("the owner's clock goes back");
        self.has_misdated = true;
        let today = self.world.computers[OWNER].epoch;
        for has_records in [true, false] {
            self.world.computers[OWNER].epoch = today + CLOCK_STEP_S;
            self.world.restart(OWNER);
            self.await_a_command();
            let owner = &mut self.world.computers[OWNER];
            owner.epoch = today;
            if !has_records {
                owner.disk.clear();
            }
            self.world.restart(OWNER);
            if !has_records {
                let id = self.command(0, b'.', None);
                self.commands.last_mut().unwrap().is_in_doubt = true;
                self.world.run_until(HOUR, |world| {
                    let owner = &world.computers[OWNER];
                    owner.expired.contains_key(&id) || owner.proven.contains_key(&id)
                });
            }
            self.await_a_command();
        }
        self.world.run(1_000 * CLOCK_STEP_S);
    }

    fn await_a_command(&mut self) {
        let id = self.command(0, b'.', None);
        assert!(self.await_proof(id, 3 * HOUR), "the owner is locked out");
    }

    /// The gateway holds a command, and later returns to that moment, perhaps with its clock.
    pub(super) fn gateway_put_back(&mut self) {
        self.note("the gateway is put back to a snapshot");
        self.calm_down();
        let gateway = self.gateway_in_use();
        self.world.computers[OWNER].disk.clear();
        self.world.restart(OWNER);
        self.world.loss_percent = 100;
        self.world.run(3_000);
        self.command(0, b'.', None);
        self.world.run(2 * MINUTE);
        let computer = &self.world.computers[gateway];
        let snapshot = (computer.disk.clone(), computer.epoch);
        self.calm_down();
        self.has_misdated = true;
        self.world.pass_three_days();
        self.calm_down();

        (0..=OWNER).for_each(|number| self.world.computers[number].stop());
        let computer = &mut self.world.computers[gateway];
        let today = computer.epoch;
        (computer.disk, computer.epoch) = snapshot;
        self.world.start(gateway);
        self.world.firmware.cut_power(self.world.now);
        self.world.run(2 * INTERVAL);
        self.world.computers[gateway].epoch = today;
        (0..=OWNER).for_each(|number| self.world.restart(number));
    }

    /// On UDP only its clock is wrong, since its link is inside its engine.
    pub(super) fn hostile_gateway(&mut self) {
        let (gateway, lag_s) = (self.gateway_in_use(), [0, 100, 250][self.below(3) as usize]);
        self.note(&format!("a hostile gateway, whose time is {lag_s} s late"));
        let rng = Drbg::new(&self.world.rng.seed(), "hostile");
        let has_radio = self.world.firmware.model.has_radio;
        let computer = &mut self.world.computers[gateway];
        let today = computer.epoch;
        if has_radio {
            (computer.hostility.rng, computer.hostility.lag_s) = (Some(rng), lag_s);
        } else {
            computer.epoch -= lag_s;
        }
        self.world.restart(gateway);
        for _ in 0..4 {
            self.world.loss_percent = 100 * self.below(2);
            let life = 2_000 + self.below(MINUTE);
            self.command(0, b'.', Some(life));
            self.wait_a_while();
            self.world.loss_percent = 0;
            self.burst();
            if self.below(2) == 0 {
                self.world.firmware.wake_early(self.world.now);
            }
            self.wait_a_while();
            if self.below(3) == 0 {
                self.world.firmware.cut_power(self.world.now);
            }
        }
        let computer = &mut self.world.computers[gateway];
        (computer.hostility.rng, computer.hostility.lag_s) = (None, 0);
        computer.epoch = today;
        self.world.restart(gateway);
    }
}
