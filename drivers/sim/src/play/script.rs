//! Plays a scenario beside a user's own application.

use std::any::Any;

use super::{Player, Run};
use crate::check::Violation;
use crate::run::{Outcome, QueueKind};
use crate::sim::{Script, Sim};
use crate::time::Time;

/// Between its turns the user has the simulation, and its player an empty one.
struct Accompanist {
    player: Player,
    /// The user is told of each violation, and may go on.
    first_violation: Option<Violation>,
}

impl Accompanist {
    fn with_player<T>(&mut self, sim: &mut Sim, work: impl FnOnce(&mut Player) -> T) -> T {
        std::mem::swap(sim, &mut self.player.sim);
        let result = work(&mut self.player);
        std::mem::swap(sim, &mut self.player.sim);
        if let Some(violation) = self.player.verdicts.violation.take() {
            self.first_violation
                .get_or_insert_with(|| violation.clone());
            sim.violations.push_back(violation);
        }
        result
    }
}

impl Script for Accompanist {
    fn advance(&mut self, sim: &mut Sim, until: Time) -> bool {
        self.with_player(sim, |player| {
            player.take_event(player.now()) || player.step_before(until)
        })
    }

    fn run_before(&mut self, sim: &mut Sim, until: Time) {
        self.with_player(sim, |player| player.run_before(until));
    }
}

/// The run at its first moment.
pub(crate) fn accompany(run: &Run) -> Sim {
    let mut player = Player::new(run, QueueKind::Wheel, None);
    let mut sim = std::mem::replace(&mut player.sim, Sim::new(0));
    let first_violation = None;
    sim.follow(Box::new(Accompanist {
        player,
        first_violation,
    }));
    sim
}

/// The run that accompanies a simulation, if one does, and what has come of it so far.
pub(crate) fn outcome_so_far(sim: &mut Sim) -> Option<(Run, Outcome)> {
    sim.with_script(|script, sim| {
        let accompanist = (script as &mut dyn Any).downcast_mut::<Accompanist>()?;
        let violation = accompanist.first_violation.clone();
        Some(accompanist.with_player(sim, |player| {
            let samples = player.samples.clone();
            let outcome = player.conclude(violation.as_ref());
            player.samples = samples;
            (Run::clone(&player.run), outcome)
        }))
    })?
}
