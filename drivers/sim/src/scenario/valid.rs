//! Validates a scenario's ranges, sums, names and times. Each finding has the path of its key.

mod carrier;
mod events;
pub(super) mod plan;
pub(super) mod run;
mod twins;

use std::fmt::Display;
use std::ops::RangeInclusive;

use tom_core::entropy::Seed;
use tom_core::radio::{CHANNEL, SmallMesh};
use tom_core::time::Instant;

use super::error::Bad;
use super::model::{
    Bandwidth, ClockModel, Dist, Head, Jitter, Latency, Open, Profile, Radio, Scenario, Shape,
    Topology,
};
use super::units::show_span;
use crate::net::radio::mesh_settings;
use crate::time::Span;

/// What is wrong, and the path of the key.
pub(super) type Finding = (String, Bad);
type Check = Result<(), Finding>;

/// The most nodes a run can have.
const MOST_NODES: u32 = 10_000_000;
/// The most pairs a shape may list or imply, to bound memory and time.
const MOST_LINKS: u64 = 50_000_000;
/// The maximum duration of a run.
const LONGEST_RUN: Span = Span::from_secs(10 * 366 * 86_400);

/// `Err` unless `right`.
fn ensure(
    right: bool,
    path: impl Into<String>,
    problem: impl Into<String>,
    remedy: impl Into<String>,
) -> Check {
    if right {
        Ok(())
    } else {
        Err((path.into(), Bad::new(problem, remedy)))
    }
}

/// `Err` unless `value` is in `range`.
fn in_range<T: PartialOrd + Display>(
    path: impl Display,
    value: T,
    range: RangeInclusive<T>,
) -> Check {
    let problem = format!("{path} cannot be {value}");
    let remedy = format!("write {} to {}", range.start(), range.end());
    ensure(range.contains(&value), path.to_string(), problem, remedy)
}

/// Checks a whole scenario.
pub(super) fn check(s: &Scenario) -> Check {
    head(&s.scenario)?;
    topology(&s.topology)?;
    if let Some(open) = &s.open {
        self::open(open)?;
    }
    profiles(s)?;
    for (at, churn) in s.churn.iter().enumerate() {
        events::churn(s, &format!("churn[{at}]"), churn)?;
    }
    for (at, fault) in s.fault.iter().enumerate() {
        events::fault(s, &format!("fault[{at}]"), fault)?;
    }
    for (at, traffic) in s.traffic.iter().enumerate() {
        events::traffic(s, &format!("traffic[{at}]"), traffic)?;
    }
    for (at, adversary) in s.adversary.iter().enumerate() {
        let path = format!("adversary[{at}]");
        events::pick(s, &format!("{path}.pick"), &adversary.pick)?;
        events::within(s, &format!("{path}.from"), adversary.from)?;
        events::until(s, &path, adversary.from, adversary.until)?;
    }
    for (at, assert) in s.assert.iter().enumerate() {
        events::assert(s, &format!("assert[{at}]"), assert)?;
    }
    Ok(())
}

fn head(h: &Head) -> Check {
    ensure(
        !h.name.trim().is_empty(),
        "scenario.name",
        "the name is empty",
        "write a short one",
    )?;
    ensure(
        matches!(h.schema, 1..=3),
        "scenario.schema",
        format!("schema {} is not known here", h.schema),
        "this program reads schemas 1 to 3",
    )?;
    ensure(
        h.duration > Span::ZERO && h.duration <= LONGEST_RUN,
        "scenario.duration",
        "this duration is out of range",
        "write more than 0s and at most 3660d",
    )?;
    let all = show_span(h.duration);
    ensure(
        h.warmup < h.duration,
        "scenario.warmup",
        format!("the warm-up is not shorter than the run of {all}"),
        "shorten it",
    )?;
    if let Some(until) = h.faults_until {
        ensure(
            until <= h.duration,
            "scenario.faults_until",
            format!("this is after the end of the run of {all}"),
            "shorten it, or lengthen scenario.duration",
        )?;
    }
    if let Some(converge) = h.converge_within {
        let Some(until) = h.faults_until else {
            return ensure(
                false,
                "scenario.converge_within",
                "there is no liveness phase to converge in",
                "add `faults_until = ..`",
            );
        };
        ensure(
            until.0.saturating_add(converge.0) <= h.duration.0,
            "scenario.converge_within",
            format!("this long after faults_until is after the end of the run of {all}"),
            "shorten it, or lengthen scenario.duration",
        )?;
    }
    ensure(
        h.xfail.as_ref().is_none_or(|why| !why.trim().is_empty()),
        "scenario.xfail",
        "an expected failure needs its reason",
        "name the issue it waits for, or leave it out",
    )
}

fn topology(t: &Topology) -> Check {
    in_range("topology.nodes", t.nodes, 2..=MOST_NODES)?;
    shape(t.nodes, &t.shape)?;
    match t.latency {
        Latency::Uniform(from, to) => ensure(
            from <= to,
            "topology.latency.to",
            "`to` is less than `from`",
            "swap them",
        )?,
        Latency::Plane { across, least } => ensure(
            least <= across,
            "topology.latency.least",
            "`least` is more than `across`",
            "lower it",
        )?,
        Latency::Constant(_) | Latency::Coordinates { .. } | Latency::Matrix { .. } => {}
    }
    if let Jitter::Lognormal { sigma } = t.jitter {
        in_range("topology.jitter.sigma", sigma, 0.0..=3.0)?;
    }
    mtu("topology.mtu", t.mtu)?;
    ensure(
        (100..=10_000).contains(&t.asymmetry),
        "topology.asymmetry",
        "this factor is out of range",
        "write 100% to 10000%",
    )?;
    bandwidth("topology.bandwidth", &t.bandwidth)?;
    clock("topology.clock", &t.clock)
}

/// The ranges that the core accepts.
fn open(open: &Open) -> Check {
    in_range("open.wanted", open.wanted, 1..=32)?;
    in_range("open.most", open.most, open.wanted..=112)?;
    in_range("open.peers", open.peers, 16..=65_536)?;
    ensure(
        (10..=86_400).contains(&open.epoch.as_secs()),
        "open.epoch",
        "an epoch cannot be this long",
        "write 10s to 1d",
    )
}

fn mtu(path: &str, mtu: u32) -> Check {
    in_range(path, mtu, 64..=65_535)
}

fn bandwidth(path: &str, b: &Bandwidth) -> Check {
    let limited = b.up != 0 || b.down != 0;
    ensure(
        !limited || b.queue >= 1_500,
        format!("{path}.queue"),
        "a queue this short does not hold one packet",
        "write at least 1500B",
    )
}

fn clock(path: &str, c: &ClockModel) -> Check {
    dist(&format!("{path}.offset"), &c.offset_ms, false)?;
    dist(&format!("{path}.drift_ppm"), &c.drift_ppm, false)
}

/// Whether the parameters are valid, and when `positive`, whether no value is negative.
fn dist(path: &str, d: &Dist, positive: bool) -> Check {
    let (right, remedy) = match *d {
        Dist::Constant(a) => (!positive || a >= 0.0, "write 0 or more"),
        Dist::Uniform(a, b) => (
            a <= b && (!positive || a >= 0.0),
            "write the lesser first, 0 or more where time or bytes are meant",
        ),
        Dist::Normal(mean, deviation) => (
            deviation >= 0.0 && (!positive || mean >= 0.0),
            "write a standard deviation of 0 or more",
        ),
        Dist::Exponential(mean) => (mean > 0.0, "write a mean of more than 0"),
        Dist::Lognormal(median, sigma) => (
            median > 0.0 && (0.0..=10.0).contains(&sigma),
            "write a median of more than 0 and a sigma of 0 to 10",
        ),
        Dist::Weibull(scale, shape) => (
            scale > 0.0 && (0.05..=50.0).contains(&shape),
            "write a scale of more than 0 and a shape of 0.05 to 50",
        ),
    };
    ensure(
        right,
        path,
        "the parameters of this distribution are out of range",
        remedy,
    )
}

fn shape(nodes: u32, shape: &Shape) -> Check {
    let path = |key: &str| format!("topology.shape.{key}");
    let many = u64::from(nodes);
    match shape {
        Shape::None | Shape::Line | Shape::Ring | Shape::Star | Shape::Contacts { .. } => Ok(()),
        Shape::Open { seeds } => in_range(path("seeds"), *seeds, 1..=nodes),
        Shape::Tree { children } => in_range(path("children"), *children, 1..=u32::MAX),
        Shape::Grid { width } => in_range(path("width"), *width, 1..=nodes),
        Shape::Complete => ensure(
            many * (many - 1) / 2 <= MOST_LINKS,
            "topology.shape",
            "everybody to everybody is too many links for so many nodes",
            "write at most 10000 nodes, or another shape",
        ),
        Shape::Regular { degree } => regular("nodes", nodes, *degree),
        Shape::Core {
            relays,
            degree,
            uplinks,
        } => {
            in_range(path("relays"), *relays, 1..=nodes)?;
            in_range(path("uplinks"), *uplinks, 1..=*relays)?;
            match relays {
                1 => ensure(
                    *degree == 0,
                    path("degree"),
                    "the only relay has no other to be linked to",
                    "write 0",
                ),
                _ => regular("relays", *relays, *degree),
            }
        }
        Shape::Pairs(links) => {
            for (at, (a, b)) in links.iter().enumerate() {
                ensure(
                    a != b && *a < nodes && *b < nodes,
                    path(&format!("links[{at}]")),
                    format!("{a} and {b} are no two of {nodes} nodes"),
                    format!("write two numbers of 0 to {}", nodes - 1),
                )?;
            }
            Ok(())
        }
    }
}

/// A graph in which each of `nodes` has `degree` links.
fn regular(what: &str, nodes: u32, degree: u32) -> Check {
    let path = "topology.shape.degree";
    let least = if nodes == 2 { 1 } else { 2 };
    in_range(path, degree, least..=nodes - 1)?;
    let product = u64::from(degree) * u64::from(nodes);
    ensure(
        product.is_multiple_of(2),
        path,
        format!("{nodes} {what} of {degree} links each have {product} ends, an odd number"),
        "make one of the two even",
    )?;
    ensure(
        product / 2 <= MOST_LINKS,
        path,
        "these are too many links",
        "write less",
    )
}

fn profiles(s: &Scenario) -> Check {
    let mut sum = 0.0;
    for (at, p) in s.profile.iter().enumerate() {
        let path = |key: &str| format!("profile[{at}].{key}");
        sum += p.share;
        let twin = s.profile.iter().take(at).any(|q| q.class == p.class);
        ensure(
            !twin && !p.class.is_empty(),
            path("class"),
            format!("two profiles of class `{}`, or one of none", p.class),
            "give each its own name",
        )?;
        profile(s, p, path)?;
    }
    ensure(
        s.profile.is_empty() || (sum - 1.0).abs() < 1e-6,
        format!("profile[{}].share", s.profile.len().saturating_sub(1)),
        format!("the shares of all profiles sum to {:.4}%", sum * 100.0),
        "make them sum to 100%",
    )
}

fn profile(s: &Scenario, p: &Profile, path: impl Fn(&str) -> String) -> Check {
    if let Some((awake, of)) = p.duty {
        ensure(
            awake > Span::ZERO && awake <= of,
            path("duty"),
            "it cannot be awake for longer than each of its turns, nor never",
            "write it as `30s/5min`",
        )?;
    }
    if let Some(b) = &p.bandwidth {
        bandwidth(&path("bandwidth"), b)?;
    }
    if let Some(c) = &p.clock {
        clock(&path("clock"), c)?;
    }
    in_range(path("service"), p.service, 0..=4)?;
    dist(&path("takes_after"), &p.takes_after_ms, true)?;
    let Some(radio) = &p.radio else { return Ok(()) };
    self::radio(radio, s.topology.mtu, &path("radio"))
}

fn radio(radio: &Radio, mtu: u32, path: &str) -> Check {
    in_range(format!("{path}.sf"), radio.sf, 7..=12)?;
    in_range(format!("{path}.coding"), radio.coding, 5..=8)?;
    in_range(
        format!("{path}.bandwidth"),
        radio.bandwidth,
        7_800..=500_000,
    )?;
    let (settings, seed) = (mesh_settings(radio, mtu), Seed::new([0; 32]));
    let mesh: Result<SmallMesh, _> = SmallMesh::new(&CHANNEL, settings, &seed, Instant::ZERO);
    mesh.map(drop).map_err(|error| {
        let remedy = "write a larger duty, at least 0.1%, or a faster modulation";
        (format!("{path}.duty"), Bad::new(error.to_string(), remedy))
    })
}
