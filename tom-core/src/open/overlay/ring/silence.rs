//! Finds a dead link soon after something was sent over it, long before its transport would. Spec RNG-31.

use crate::context::Context;
use crate::egress::{Link, LinkJob, LinkRef, Queue};
use crate::open::overlay::{Chore, Host, Tables};
use crate::time::Span;
use crate::wire::Ping;

/// The unit of a link's `silence`. Links with a longer round trip are left to their transport.
const BEAT: Span = Span::from_millis(500);
/// From this count on a link is silent, and is sent a PING every second beat.
const SILENT: u8 = 3;
/// At this count it is closed.
const DEAD: u8 = 17;

pub(super) const fn is_silent(link: &Link) -> bool {
    link.open.silence >= SILENT
}

impl Tables<'_> {
    /// Something was sent that the other end will answer.
    pub(crate) fn expect_answer(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        if let Some(link) = cx.out.link_mut(at)
            && link.open.routes
            && link.rtt.is_none_or(|rtt| rtt < BEAT)
        {
            link.open.silence = link.open.silence.max(1);
            self.soon(Chore::Watch, cx.now.plus(BEAT));
        }
    }
}

pub(crate) fn watch<'a>(host: &mut impl Host<'a>) {
    let mut next = host.overlay().and_then(|(_, cx, _)| cx.out.links.oldest());
    while let Some((idx, (mut overlay, cx, _))) = next.zip(host.overlay()) {
        next = cx.out.links.after(idx);
        let Some(link) = cx
            .out
            .links
            .get_mut(idx)
            .filter(|link| link.open.silence > 0)
        else {
            continue;
        };
        // A blocked link cannot send the PING.
        link.open.silence = if link.blocked {
            0
        } else {
            link.open.silence.saturating_add(1)
        };
        let (at, silence) = (LinkRef { idx, id: link.id }, link.open.silence);
        overlay.soon(Chore::Watch, cx.now.plus(BEAT));
        if silence >= DEAD && cx.out.has_room() {
            host.close_link(at.id);
        } else if silence >= SILENT && silence % 2 == 1 {
            let nonce = overlay.state.rng.next_u64() as u32;
            cx.out.push(
                at,
                Queue::Control,
                LinkJob::Ping(Ping {
                    nonce,
                    reply: false,
                }),
            );
        }
    }
}
