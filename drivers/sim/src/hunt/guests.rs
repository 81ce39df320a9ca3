//! Makes guests of people who are in a story already, so that they have a part in all its features and faults.

use strum::VariantArray;

use super::carriers::serial;
use super::dice::Dice;
use super::kinds::limit_sizes;
use crate::scenario::{Action, CarrierEntry, Event, Medium, Plan};
use crate::time::Span;

/// A guest's deadlines allow for so much in one act, and for so many repetitions.
const MAX_SIZE: u32 = 2_000;
const MAX_TIMES: u32 = 10;
/// A guest on a bus counts as being on a radio, so its groups refuse longer posts. Spec: groups, "Limits".
const MAX_POST: u32 = 800;

/// How a guest reaches its gateway.
#[derive(Clone, Copy, PartialEq, Eq, VariantArray)]
pub(super) enum Way {
    Line,
    Bus,
    Metered,
}

impl Way {
    fn carrier(self, gateway: u32, guest: u32) -> CarrierEntry {
        let line = CarrierEntry {
            without_udp: vec![guest],
            speed: 92_160,
            ..serial(vec![gateway, guest])
        };
        match self {
            Self::Line => line,
            Self::Bus => CarrierEntry {
                medium: Medium::Bus,
                longest: Some(255),
                delay: Span::from_millis(1),
                ..line
            },
            Self::Metered => CarrierEntry {
                medium: Medium::Packets,
                longest: Some(340),
                speed: 32_000,
                delay: Span::from_millis(500),
                metered: true,
                ..line
            },
        }
    }
}

/// The carriers from a gateway to a guest, through another guest if there is a `site`.
pub(super) fn connect(gateway: u32, site: Option<u32>, guest: u32, way: Way) -> Vec<CarrierEntry> {
    let to_site = site.map(|site| Way::Line.carrier(gateway, site));
    let to_guest = way.carrier(site.unwrap_or(gateway), guest);
    to_site.into_iter().chain([to_guest]).collect()
}

/// Takes UDP from one of the cast, unless the story asks what no carrier can do.
pub(super) fn draw(plan: &mut Plan, cast: [u32; 3], dice: &mut Dice) {
    if plan.events.iter().any(needs_udp) {
        return;
    }
    let guest = dice.pick(&cast);
    let seeds = plan.scenario.seeds();
    let nodes = seeds..plan.scenario.topology.nodes;
    let mut others = Vec::from_iter(nodes.filter(|node| *node != guest));
    let site = dice.one_in(3).then(|| dice.take(&mut others));
    let gateway = if dice.one_in(2) {
        dice.below(seeds)
    } else {
        dice.take(&mut others)
    };
    let way = dice.pick(Way::VARIANTS);
    plan.carriers = connect(gateway, site, guest, way);
    fit_story(plan, guest, dice);
}

/// People send less, and every other guest is a device that is switched off without notice.
pub(super) fn fit_story(plan: &mut Plan, node: u32, dice: &mut Dice) {
    limit_sizes(plan, MAX_SIZE);
    let stops_cleanly = dice.one_in(2);
    for event in &mut plan.events {
        if let Action::Post { size, .. } = &mut event.action {
            *size = MAX_POST.min(*size);
        } else if !stops_cleanly && event.action == (Action::Stop { node }) {
            event.action = Action::Crash { node };
        }
    }
}

fn needs_udp(event: &Event) -> bool {
    let dials = matches!(event.action, Action::Ask { request, .. }
        if matches!(request.as_str(), "join" | "keep" | "dial"));
    dials || event.times > Some(MAX_TIMES)
}
