//! Keeps a neighbour informed of the address it is seen at. Spec NAT-4.

use crate::api::LinkId;
use crate::context::{Context, Step};
use crate::egress::{LinkJob, Queue};
use crate::error::{Misuse, Refusal};
use crate::wire::Candidates;

pub(crate) fn on_moved(cx: &mut Context<'_>, link: LinkId, address: &[u8]) -> Step {
    let at = cx.known(link)?;
    let bad = Refusal::Misuse(Misuse::Candidates);
    Candidates::parse(address).map_err(|_| bad)?;
    if !cx.out.has_room() {
        return Err(Refusal::Backpressure.into());
    }
    if let Some(link) = cx.out.link_mut(at) {
        link.observed = address.try_into().map_err(|_| bad)?;
    }
    cx.out.push(at, Queue::Control, LinkJob::Observed);
    Ok(None)
}
