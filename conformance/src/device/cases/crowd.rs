//! Many strangers link to the device. Spec: client, "Step 4: links".

use anyhow::{Context, Result};

use super::{Case, NotOffered, case};
use crate::device::clock::SECOND;
use crate::device::crypto::stranger;
use crate::device::probe::{LONG_FRAMES, Probe};

/// Only the chapter on clients asks for this. Other nodes may close any link but a neighbour's (OVL-15).
pub(super) const CASES: &[Case] = &[case(NAME, "", dialled_link_stays)];
pub(crate) const NAME: &str = "crowd/dialled-link-stays";

/// More than the 64 that the chapter on clients suggests.
const STRANGERS: usize = 100;

/// The maker of the device's invite answers its latest dial.
fn link_inviter<'a>(probe: &Probe<'a>) -> Result<Probe<'a>> {
    let inviter = probe.target.inviter()?;
    let (identity, wire) = inviter.ok_or(NotOffered("the tester has not invited it"))?;
    let mut inviter = Probe::new(probe.target, identity, wire);
    inviter.idle(SECOND / 2)?;
    let init = inviter.inits().pop();
    inviter.accept(&init.context("it has never dialled the maker of its invite")?)?;
    inviter.greet(LONG_FRAMES)?;
    Ok(inviter)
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
