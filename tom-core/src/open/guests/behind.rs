//! A guest names its own guests to its gateways, which announce them. Spec: gateways, "Guests of guests".

use alloc::vec::Vec;

use super::Guests;
use super::announce::{SOON, is_gateway, is_listed_guest};
use crate::api::LinkId;
use crate::context::Context;
use crate::egress::{Encoded, Link, LinkJob, LinkRef};
use crate::wire::Handle;
use crate::wire::open::{MAX_BEHIND, emit_behind};

/// What a gateway has last been told, or is about to be.
#[derive(Clone, Debug)]
pub(super) struct Told {
    link: LinkId,
    guests: Vec<Handle>,
}

impl Guests<'_> {
    /// A link has come or gone, or its peer has said something new.
    pub(crate) fn review_soon(&mut self, cx: &Context<'_>) {
        // An UNLISTED may still follow a HELLO.
        self.state.plan(cx.now.plus(SOON));
    }

    /// Has the gateways told again of a guest whose link has ended, so that they learn of its return.
    pub(crate) fn forget_told(&mut self, guest: Handle) {
        for told in &mut self.state.told {
            if told.guests.contains(&guest) {
                told.guests = alloc::vec![Handle::NONE];
            }
        }
    }

    /// Sends BEHIND wherever the last one is outdated. Spec GWY-10.
    pub(super) fn tell_gateways(&mut self, cx: &mut Context<'_>) {
        let mut earlier = core::mem::take(&mut self.state.told);
        let links = cx.out.links_where(|link| {
            leads_up(cx, link) || earlier.iter().any(|told| told.link == link.id)
        });
        let further = self.state.named.all();
        let lists = links.map(|(at, link)| (at, guests_for(cx, link, further)));
        for (at, guests) in Vec::from_iter(lists) {
            let old = earlier.extract_if(.., |told| told.link == at.id).next();
            let old = old.map(|told| told.guests).unwrap_or_default();
            let is_told = guests == old || cx.out.push_control(at, LinkJob::Behind);
            if !is_told {
                self.review_soon(cx);
            }
            let guests = if is_told { guests } else { old };
            if !guests.is_empty() {
                self.state.told.push(Told {
                    link: at.id,
                    guests,
                });
            }
        }
    }

    pub(crate) fn encode_behind(&self, at: LinkRef, space: &mut [u8]) -> Encoded {
        let told = self.state.told.iter().find(|told| told.link == at.id);
        let guests = told.map_or(&[][..], |told| &told.guests);
        emit_behind(space, guests).map_or(Encoded::NoRoom, Encoded::Done)
    }
}

/// Whether a link's peer has this node's guests announced. A closed node cannot do that itself.
fn leads_up(cx: &Context<'_>, link: &Link) -> bool {
    link.is_gateway()
        || cx.config.open.is_none() && link.is_in_network() && link.relays && !link.is_spare()
}

/// The nodes that this node names to a link's peer. Its own guests come first.
fn guests_for(cx: &Context<'_>, to: &Link, further: &[(Handle, LinkId)]) -> Vec<Handle> {
    if !leads_up(cx, to) || !is_gateway(cx) {
        return Vec::new();
    }
    let has_own_way = |link: &Link| link.is_in_network() || link.open.uplink.heard.depth() > 0;
    let own = (cx.out.links).filter(|link| is_listed_guest(link) && !has_own_way(link));
    // The peers that a closed node has on the internet stay its own affair.
    let own = own.filter(|link| to.is_gateway() || link.speed.is_some());
    let further = further.iter().filter(|(_, link)| *link != to.id);
    let all = own.map(|link| link.handle).chain(further.map(|it| it.0));
    let others = all.filter(|guest| *guest != to.handle);
    others.take(MAX_BEHIND).collect()
}
