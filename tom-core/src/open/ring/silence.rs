//! Finds a dead link soon after something was sent over it, long before its transport would. Spec RNG-31.

use super::{Host, Ring};
use crate::context::Context;
use crate::egress::{Link, LinkRef};
use crate::open::tasks::PeriodicTask;
use crate::time::Span;

/// The unit of a link's `silence`. Links with a longer round trip are left to their transport.
const BEAT: Span = Span::from_millis(500);
/// From this count on a link is silent, and is sent a PING every second beat.
const SILENT: u8 = 3;
/// At this count it is closed.
const DEAD: u8 = 17;
/// The same for a link that may pause, as a circuit of Tor does.
const DEAD_AFTER_PAUSE: u8 = 81;

#[derive(Clone, Debug, Default)]
pub(crate) struct LinkState {
    /// For how many beats an answer has been outstanding.
    pub(super) silence: u8,
    pub(crate) may_pause: bool,
    /// How often this end has sent its request to be neighbours.
    pub(super) asks: u8,
    /// Whether this end has sent PEERS with a NO.
    pub(super) referred: bool,
}

pub(super) const fn is_silent(link: &Link) -> bool {
    link.open.ring.silence >= SILENT
}

impl Ring<'_> {
    /// Something was sent that the other end will answer.
    pub(crate) fn expect_answer(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        if let Some(link) = cx.out.link_mut(at)
            && link.routes()
            && link.rtt.is_none_or(|rtt| rtt < BEAT)
        {
            link.open.ring.silence = link.open.ring.silence.max(1);
            self.tasks.schedule(PeriodicTask::Watch, cx.now.plus(BEAT));
        }
    }
}

pub(crate) fn watch<'a>(host: &mut impl Host<'a>) {
    let mut next = host.ring().and_then(|(_, cx, _)| cx.out.links.oldest());
    while let Some((idx, (ring, cx, _))) = next.zip(host.ring()) {
        next = cx.out.links.after(idx);
        let link = cx.out.links.get_mut(idx);
        let Some(link) = link.filter(|link| link.open.ring.silence > 0) else {
            continue;
        };
        // A blocked link cannot send the PING.
        link.open.ring.silence = if link.blocked {
            0
        } else {
            link.open.ring.silence.saturating_add(1)
        };
        let (at, silence) = (LinkRef { idx, id: link.id }, link.open.ring.silence);
        let dead = if link.open.ring.may_pause {
            DEAD_AFTER_PAUSE
        } else {
            DEAD
        };
        ring.tasks.schedule(PeriodicTask::Watch, cx.now.plus(BEAT));
        if silence >= dead && cx.out.has_room() {
            host.close_link(at.id);
        } else if silence >= SILENT && silence % 2 == 1 {
            let nonce = ring.rng.next_u64() as u32;
            cx.out.push_ping(at, nonce);
        }
    }
}
