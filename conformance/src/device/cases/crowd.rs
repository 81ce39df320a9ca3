//! The device dials what its invite names, and keeps that link in a crowd. Spec: client, "Step 4: links".

use anyhow::{Context, Result};

use super::{Case, NotOffered, case};
use crate::device::clock::SECOND;
use crate::device::crypto::stranger;
use crate::device::probe::{LONG_FRAMES, Probe};

/// Only the chapter on clients asks for these. Other nodes may close any link but a neighbour's (OVL-15).
pub(super) const CASES: &[Case] = &[
    case(NAMES[0], "", relay_is_dialled),
    case(NAMES[1], "", dialled_link_stays),
];
pub(crate) const NAMES: [&str; 2] = ["invite/relay-is-dialled", "crowd/dialled-link-stays"];
const NOT_INVITED: NotOffered = NotOffered("the tester has not invited it");

/// More than the 64 that the chapter on clients suggests.
const STRANGERS: usize = 100;

/// The maker of the device's invite answers its latest dial.
fn link_inviter<'a>(probe: &Probe<'a>) -> Result<Probe<'a>> {
    let inviter = probe.target.inviter()?;
    let (identity, wire) = inviter.ok_or(NOT_INVITED)?;
    let mut inviter = Probe::new(probe.target, identity, wire);
    inviter.idle(SECOND / 2)?;
    let init = inviter.inits().pop();
    inviter.accept(&init.context("it has never dialled the maker of its invite")?)?;
    inviter.greet(LONG_FRAMES)?;
    Ok(inviter)
}

/// The maker has not answered so far, so only the relay in `via` could lead to it.
fn relay_is_dialled(probe: &mut Probe<'_>) -> Result<()> {
    let relay = &probe.target.inviter.as_ref().ok_or(NOT_INVITED)?.relay;
    relay.set_read_timeout(Some(probe.target.options.patience))?;
    let dial = relay.recv(&mut [0; 1_500]).ok();
    dial.map(drop)
        .context("it has never dialled the relay of its invite")
}

fn dialled_link_stays(probe: &mut Probe<'_>) -> Result<()> {
    let mut inviter = link_inviter(probe)?;
    let mut crowd = Vec::new();
    while crowd.len() < STRANGERS {
        // A device without room may refuse the rest.
        let Ok(link) = Probe::linked(probe.target, stranger()?) else {
            break;
        };
        crowd.push(link);
    }
    let when = format!(
        "on the link that it has dialled, after {} strangers have linked",
        crowd.len()
    );
    inviter.round_trip().context(when)
}
