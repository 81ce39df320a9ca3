//! Tests a running node over its Noise link. Spec: conformance, "A running device".
//!
//! | module | subject |
//! |---|---|
//! | `crypto`, `handshake`, `session` | the link's packets, written from the book |
//! | `wire` | UDP, TCP and WebSocket |
//! | `target` | who and where the device is |
//! | `probe` | the tester's end of one link, and all that came over it |
//! | `cases` | what is tested |

mod cases;
mod clock;
mod crypto;
mod handshake;
mod probe;
mod session;
mod target;
mod wire;

use anyhow::Result;

use crate::craft::Peer;
pub(crate) use cases::CLIENT_CASES;
use cases::{Case, NotOffered};
pub(crate) use crypto::stranger;
use probe::Probe;
pub(crate) use target::{Inviter, Options, Target};

/// What no case shows.
pub(crate) const UNSEEN: &str = "\
This test cannot see:
  - what the application is given or told, and how the device sends and retries its messages;
  - storage, restarts, wiped keys, the quality of random numbers, and the reasons for drops;
  - behaviour under load, such as the device's own COOKIEs (NLK-7, NLK-8, NLK-27, NLK-37);
  - times of over half a minute, such as the end of a silent link or of a session;
  - the open network, custody, ports and all above them, QUIC, TLS, proxies and radios.";

/// How a case came out.
pub(crate) enum Verdict {
    Passed,
    Skipped(String),
    Failed(String),
    /// The device made no link for the case.
    NoLink(String),
}

/// The name of each case, and the rules that it cites.
pub(crate) fn cited() -> Vec<(String, Vec<String>)> {
    let rules = |case: &Case| case.rules.split_whitespace().map(str::to_owned).collect();
    cases::all()
        .map(|case| (case.title(), rules(case)))
        .collect()
}

/// Runs the cases with these names, and reports each with its name and rules.
pub(crate) fn run(target: &Target, names: &[String], mut report: impl FnMut(&str, &str, Verdict)) {
    let chosen = cases::all().filter(|case| names.contains(&case.title()));
    let (last, others): (Vec<_>, Vec<_>) = chosen.partition(|case| case.is_last());
    if !run_together(target, others, &mut report) {
        return;
    }
    for case in last {
        // The device may hold a pair key for the usual identity, which a new engine lacks.
        let identity = if target.takes_strangers() {
            stranger()
        } else {
            Ok(target.options.identity.clone())
        };
        report(&case.title(), case.rules, play(case, target, identity));
    }
}

/// Runs the slow cases beside the others. Returns whether the device still makes links.
fn run_together(
    target: &Target,
    cases: Vec<&Case>,
    report: &mut impl FnMut(&str, &str, Verdict),
) -> bool {
    let (beside, in_turn): (Vec<_>, Vec<_>) = cases
        .into_iter()
        .partition(|case| case.is_slow && target.takes_strangers());
    std::thread::scope(|scope| {
        let start = |case| (case, scope.spawn(move || play(case, target, stranger())));
        let waiting = Vec::from_iter(beside.into_iter().map(start));
        let mut is_gone = false;
        for case in in_turn {
            // With one identity, each link replaces the last, so no table of the device fills.
            let verdict = play(case, target, Ok(target.options.identity.clone()));
            is_gone = matches!(verdict, Verdict::NoLink(_));
            report(&case.title(), case.rules, verdict);
            if is_gone {
                break;
            }
        }
        for (case, thread) in waiting {
            let verdict = thread
                .join()
                .unwrap_or_else(|panic| std::panic::resume_unwind(panic));
            report(&case.title(), case.rules, verdict);
        }
        !is_gone
    })
}

fn play(case: &Case, target: &Target, identity: Result<Peer>) -> Verdict {
    let mut probe = match identity.and_then(|me| Probe::linked(target, me)) {
        Ok(probe) => probe,
        Err(error) => return Verdict::NoLink(format!("{error:#}")),
    };
    match (case.play)(&mut probe) {
        Ok(()) => Verdict::Passed,
        Err(error) if error.is::<NotOffered>() => Verdict::Skipped(error.root_cause().to_string()),
        Err(error) => Verdict::Failed(format!("{error:#}")),
    }
}
