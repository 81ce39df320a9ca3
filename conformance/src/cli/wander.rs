//! `tom-conformance wander`: random networks in which the port plays no, some or all nodes.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result};

use super::progress::Progress;
use crate::files;
use crate::judge::{Diff, Status};
use crate::output::{remark, say};
use crate::process::Process;
use crate::profile::Profile;
use crate::record::{MOST, Player, wander};
use crate::transcript::{Transcript, play, recorded, shrink, text, timeline};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The command that starts the port
    #[arg(long, value_name = "COMMAND")]
    port: String,
    /// The profile of the nodes
    #[arg(long, default_value = "full")]
    profile: Profile,
    /// How many networks
    #[arg(long, default_value_t = 20)]
    runs: u64,
    /// The seed of the first network; random by default
    #[arg(long)]
    salt: Option<u64>,
    /// The file for the shortest diverging transcript; if an invariant fails, the transcripts of
    /// all nodes are written next to it
    #[arg(long, value_name = "FILE", default_value = "divergence.json")]
    out: PathBuf,
}

/// A description, and whether the port plays the even and the odd nodes.
type Seating = (&'static str, [bool; 2]);

const SEATINGS: [Seating; 4] = [
    ("the reference in every seat", [false, false]),
    ("the port in the even seats", [true, false]),
    ("the port in the odd seats", [false, true]),
    ("the port in every seat", [true, true]),
];

/// An unpredictable salt.
fn fresh() -> u64 {
    use std::hash::{BuildHasher, RandomState};
    RandomState::new().hash_one("salt")
}

/// Replays a course with the port. If the port diverges, returns the reference's transcript and
/// the difference. `own` says that the port itself produced the course.
fn divergence(
    port: &mut Process,
    course: &Transcript,
    own: bool,
) -> Result<Option<(Transcript, Option<Diff>)>> {
    let mut course = course.clone();
    if own {
        let Some(again) = recorded(&course, &course.steps) else {
            let got = "one at whose end it gives no ordinary answer";
            let diff = Diff::new("the course", "one the reference can walk", got);
            return Ok(Some((course, Some(diff))));
        };
        course = again;
    }
    let (status, diff) = play(port, &course)?;
    let follows_the_book = matches!(status, Status::Pass | Status::NonStrict);
    Ok((!follows_the_book).then_some((course, diff)))
}

/// Totals for the summary.
#[derive(Default)]
struct Tally {
    networks: u64,
    seats: usize,
    steps: usize,
}

/// Runs one network. Returns a description of what went wrong, if anything did.
fn network(
    args: &Args,
    salt: u64,
    (seating, plays): Seating,
    processes: &mut Vec<Process>,
    tally: &mut Tally,
) -> Result<Option<String>> {
    let place = format!("salt {salt}, {seating}");
    let player = |at: usize| {
        Ok(if plays[at % 2] {
            Player::Port(Box::new(processes.pop().context("no port is left")?))
        } else {
            Player::reference()
        })
    };
    let wandered = wander(salt, args.profile, player).with_context(|| place.clone())?;
    let ports: Vec<bool> = wandered.players.iter().map(Player::is_port).collect();
    processes.extend(wandered.players.into_iter().filter_map(Player::process));
    tally.networks += 1;
    let beside = processes.first_mut().context("no port is left")?;
    for (course, port) in wandered.courses.iter().zip(ports) {
        // A port that played no node replays all of them.
        if !port && plays.contains(&true) {
            continue;
        }
        tally.seats += 1;
        tally.steps += course.steps.len();
        if let Some((expected, diff)) = divergence(beside, course, port)? {
            remark!(
                "{place}: shrinking a divergence of {} steps",
                course.steps.len()
            );
            let small = shrink(beside, &expected)?;
            files::write(&args.out, &text(&small)?)?;
            let (_, shown) = play(beside, &small)?;
            return Ok(Some(format!(
                "differs from the reference: {place}, {}, {} steps\n{}{} steps do as well: {}\n{}{}",
                course.seat,
                course.steps.len(),
                diff.as_ref().map(Diff::lines).unwrap_or_default(),
                small.steps.len(),
                args.out.display(),
                shown.as_ref().map(Diff::lines).unwrap_or_default(),
                timeline::before(&small, shown.as_ref(), &args.out.display().to_string()),
            )));
        }
    }
    if wandered.wrong.is_empty() {
        return Ok(None);
    }
    for (at, course) in wandered.courses.iter().enumerate() {
        let path = args.out.with_extension(format!("node-{at}.json"));
        files::write(&path, &text(course)?)?;
    }
    let wrong = wandered.wrong.join("\n  ");
    let courses = args.out.with_extension("node-*.json");
    Ok(Some(format!(
        "an invariant is broken: {place}\n  {wrong}\n{} is what each node was told and did; `explain` shows such a file",
        courses.display()
    )))
}

pub(super) fn run(args: &Args) -> Result<u8> {
    let salt = args.salt.unwrap_or_else(fresh);
    let start = |_| Process::start(&args.port, Duration::from_secs(10));
    let mut processes = (0..MOST).map(start).collect::<Result<Vec<_>, _>>()?;
    let mut tally = Tally::default();
    let mut progress = Progress::start();
    let networks = args.runs.saturating_mul(SEATINGS.len() as u64);
    for number in 0..args.runs {
        for seating in SEATINGS {
            let salt = salt.wrapping_add(number);
            if let Some(wrong) = network(args, salt, seating, &mut processes, &mut tally)? {
                say!("{wrong}");
                return Ok(1);
            }
            progress.report(|| format!("{} of {networks} networks", tally.networks));
        }
    }
    say!(
        "{} networks from salt {salt}, the port as {} nodes, {} steps: no difference, and no invariant broken",
        tally.networks,
        tally.seats,
        tally.steps
    );
    Ok(0)
}
