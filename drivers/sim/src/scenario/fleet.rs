//! The table `[fleet]`: sleeping sensors around one gateway. It stands for their profiles, shape and traffic.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::format::values;
use super::model::{
    ClockModel, Dist, Nat, Pattern, Priority, Profile, Radio, Shape, Size, Traffic,
};
use super::{Scenario, defaults};
use crate::draw::{Chance, Stream};
use crate::time::Span;

const MAX_LIFETIME: Span = Span::from_secs(86_100);

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Fleet {
    #[serde(deserialize_with = "values::radio")]
    radio: Option<Radio>,
    /// In symbols.
    pub(crate) preamble: u16,
    pub(crate) repeaters: u32,
    /// The time between two readings, which is also their lifetime.
    pub(crate) every: Span,
    bytes: u32,
    /// When the gateway sends each sensor a command.
    pub(crate) commands_at: Option<Span>,
    pub(crate) battery_mah: f64,
    pub(crate) send_ma: f64,
    pub(crate) listen_ma: f64,
    pub(crate) sleep_ma: f64,
}

impl Default for Fleet {
    fn default() -> Self {
        Self {
            radio: Some(defaults::radio()),
            preamble: 18,
            repeaters: 0,
            every: Span::from_secs(3_600),
            bytes: 16,
            commands_at: None,
            battery_mah: 2_400.0,
            send_ma: 45.0,
            listen_ma: 5.0,
            sleep_ma: 0.005,
        }
    }
}

impl Fleet {
    pub(crate) const GATEWAY: u32 = 0;

    pub(crate) const fn sensors(&self, scenario: &Scenario) -> Range<u32> {
        self.repeaters.saturating_add(1)..scenario.topology.nodes
    }

    /// Writes the tables that it stands for, unless the scenario has profiles, as a printed one does.
    pub(super) fn spell_out(&self, scenario: &mut Scenario) {
        if !scenario.profile.is_empty() {
            return;
        }
        let sensors = self.sensors(scenario);
        scenario.profile = self.profiles(scenario);
        let parent = |sensor: u32| {
            sensor
                .checked_rem(self.repeaters)
                .map_or(Self::GATEWAY, |it| it + 1)
        };
        let backbone = (1..sensors.start).map(|repeater| (Self::GATEWAY, repeater));
        let pairs = backbone.chain(sensors.clone().map(|sensor| (parent(sensor), sensor)));
        scenario.topology.shape = Shape::Pairs(pairs.collect());
        let mut phases = Stream::new(0, "fleet");
        let mut readings = Vec::new();
        for sensor in sensors.clone() {
            let first = Span::from_millis(phases.below(self.every.0 / 1_000_000));
            // The last reading has its whole lifetime for its proof.
            let turns = scenario.scenario.duration.0 / self.every.0 - 1;
            readings.extend(
                (0..turns).map(|turn| (Span(first.0 + turn * self.every.0), sensor, Self::GATEWAY)),
            );
        }
        scenario
            .traffic
            .retain(|it| it.class != "readings" && it.class != "commands");
        scenario
            .traffic
            .push(self.traffic("readings", readings, self.every));
        if let Some(at) = self.commands_at {
            let commands = sensors.map(|sensor| (at, Self::GATEWAY, sensor));
            scenario
                .traffic
                .push(self.traffic("commands", commands.collect(), MAX_LIFETIME));
        }
    }

    fn profiles(&self, scenario: &Scenario) -> Vec<Profile> {
        let profile = |class: &str, count: u32| Profile {
            class: class.to_owned(),
            share: f64::from(count) / f64::from(scenario.topology.nodes),
            radio: self.radio,
            ..Profile::default()
        };
        let device = |class, count, relays| Profile {
            size: Size::Mcu,
            relays,
            durable: false,
            nat: Nat::Blocked,
            clock: Some(ClockModel {
                without: Chance::ALWAYS,
                ..scenario.topology.clock
            }),
            ..profile(class, count)
        };
        let mut profiles = vec![
            Profile {
                size: Size::Desktop,
                durable: true,
                ..profile("gateway", 1)
            },
            device("repeater", self.repeaters, true),
            device("sensor", self.sensors(scenario).len() as u32, false),
        ];
        profiles.retain(|profile| profile.share > 0.0);
        profiles
    }

    fn traffic(&self, class: &str, messages: Vec<(Span, u32, u32)>, lifetime: Span) -> Traffic {
        Traffic {
            class: class.to_owned(),
            pattern: Pattern::List(messages),
            from: Span::ZERO,
            until: None,
            size: Dist::Constant(self.bytes.into()),
            lifetime: Some(lifetime.min(MAX_LIFETIME)),
            priority: Priority::Normal,
        }
    }
}
