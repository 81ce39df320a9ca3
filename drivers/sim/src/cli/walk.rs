//! Steps through a run, forwards and backwards.

use std::io::BufRead;

use super::replay::time;
use super::say;

use crate::scenario::line::seconds;
use crate::steps::Steps;
use crate::time::Time;

/// The limit on upcoming events shown.
const NEXT: usize = 8;

/// What `help` says.
const HELP: &str = "at TIME | step [K] | back [SPAN] | node N | message N | next [K] | \
                    find violation | hash | help | quit";

pub(super) struct Walk {
    pub(super) at: Option<Time>,
    pub(super) node: Option<u32>,
    pub(super) steps: Option<usize>,
    pub(super) interactive: bool,
}

impl Walk {
    pub(super) fn run(self, traveller: &mut dyn Steps) -> anyhow::Result<u8> {
        match self.at {
            Some(at) => traveller.go(at),
            // If no time is given, show the end.
            None if !self.interactive => traveller.go(traveller.end()),
            None => {}
        }
        say::line(&place(traveller));
        if let Some(node) = self.node {
            say::line(traveller.node(node).trim_end());
        }
        match self.steps {
            Some(steps) => say::line(step(traveller, steps).trim_end()),
            None if !self.interactive => say::line(&traveller.upcoming(NEXT).join("\n")),
            None => {}
        }
        if self.interactive {
            for line in std::io::stdin().lock().lines() {
                match answer(traveller, &line?) {
                    Some(text) => say::line(text.trim_end()),
                    None => break,
                }
            }
        }
        Ok(0)
    }
}

/// Where the traveller is.
fn place(traveller: &dyn Steps) -> String {
    let mut text = format!(
        "at {} s of {} s: {} events, hash {:016x}",
        seconds(traveller.now()),
        seconds(traveller.end()),
        traveller.events(),
        traveller.hash()
    );
    if let Some(broken) = traveller.violation() {
        text += &format!(
            "; here {} does not hold at node {}: {}",
            broken.invariant, broken.node, broken.what
        );
    }
    text
}

fn step(traveller: &mut dyn Steps, count: usize) -> String {
    let mut text = String::new();
    for _ in 0..count {
        let Some(event) = traveller.step() else {
            break;
        };
        text += &event;
        text.push('\n');
    }
    text + &place(traveller)
}

/// Answers one command. `None` means quit.
fn answer(traveller: &mut dyn Steps, line: &str) -> Option<String> {
    let mut words = line.split_whitespace();
    let command = words.next().unwrap_or("help");
    let argument = words.next();
    let number = |usual: usize| argument.map_or(Ok(usual), str::parse::<usize>);
    let a_number = || format!("`{command}` takes a whole number");
    Some(match command {
        "at" => match argument.map(time) {
            Some(Ok(at)) => {
                traveller.go(at);
                place(traveller)
            }
            Some(Err(why)) => why,
            None => "`at` takes a time, such as 12.5s".to_owned(),
        },
        "back" => match argument.map_or(Ok(Time(1_000_000_000)), time) {
            Ok(by) => {
                traveller.go(Time(traveller.now().0.saturating_sub(by.0)));
                place(traveller)
            }
            Err(why) => why,
        },
        "step" => number(1).map_or_else(|_| a_number(), |count| step(traveller, count)),
        "next" => {
            number(NEXT).map_or_else(|_| a_number(), |count| traveller.upcoming(count).join("\n"))
        }
        "node" | "message" => match argument.map(str::parse::<u32>) {
            Some(Ok(node)) if command == "node" => traveller.node(node),
            Some(Ok(number)) => traveller.message(number),
            Some(Err(_)) | None => a_number(),
        },
        "find" => {
            traveller.go(traveller.end());
            place(traveller)
        }
        "hash" => format!("{:016x}", traveller.hash()),
        "quit" | "exit" => return None,
        "help" => HELP.to_owned(),
        other => format!("nothing is called `{other}`: {HELP}"),
    })
}
