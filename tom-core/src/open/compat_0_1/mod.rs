//! What a node does for nodes of release 0.1, which know no ring. Spec: bridge.

mod lookup;

pub(crate) use lookup::Lookup;

use crate::bounded::{HeapTable, Table};
use crate::concern::{Inputs, UNKNOWN_FRAME};
use crate::config::MAX_LIFE;
use crate::context::{Context, Step};
use crate::egress::{LinkRef, OverlayJob};
use crate::open::maker::Maker;
use crate::open::neighbours::may_request;
use crate::open::peers::{self, short_list};
use crate::open::ring::{self, Requester};
use crate::wire::open::{FoundWriter, MAX_CONTACTS, OpenFrame, OpenFrameType, place_of};
use crate::wire::{Candidates, Handle, TooShort};

/// The most concurrent lookups.
const LOOKUPS: u32 = 16;

#[derive(Clone, Debug)]
pub(crate) struct Store(HeapTable<Lookup>);

pub(crate) struct Lookups<'a> {
    pub(crate) lookups: Table<'a, Lookup>,
}

impl Store {
    pub(crate) fn new(make: &mut Maker) -> Self {
        Self(make.scaled_table(LOOKUPS))
    }

    #[inline]
    pub(crate) fn view(&mut self) -> Lookups<'_> {
        let lookups = self.0.view();
        Lookups { lookups }
    }

    pub(crate) fn give_back(&mut self) {
        self.0.give_back();
    }
}

impl<'a, H: ring::Host<'a>> Inputs<H> for Store {
    const FRAMES: &'static [u8] = &[OpenFrameType::Find.code()];

    /// Answers a bare FIND, after asking along the ring. Spec BRG-2.
    fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Step {
        let (OpenFrame::Find { nonce, handle }, Some((mut ring, cx, _))) =
            (OpenFrame::parse(ftype, body)?, host.ring())
        else {
            return UNKNOWN_FRAME;
        };
        may_request(cx, at)?;
        let known = handle == cx.me || cx.out.link_is(at, |link| link.handle == handle);
        let asker = Requester::Bridge(at, nonce, handle);
        if known || ring.send_find(cx, handle, asker, None).is_none() {
            cx.out.push_control(at, OverlayJob::Found { nonce, handle });
        }
        Ok(None)
    }
}

/// Looks up this node's two places. Old holders hand over as soon as they have a link to it. Spec BRG-9.
pub(crate) fn visit_old_holders<'a>(host: &mut impl ring::Host<'a>) {
    let cx = host.context();
    let (Some(unix), me) = (cx.unix(), cx.me) else {
        return;
    };
    for expiry in [unix, unix.saturating_add(MAX_LIFE.as_secs())] {
        let place = place_of(me, u32::try_from(expiry).unwrap_or(u32::MAX));
        host.look_up_among_old_nodes(place, 0);
    }
}

/// Encodes FOUND with the handle's peer record and the serving nodes nearest to it. Spec BRG-2.
pub(crate) fn found_frame(
    peers: &peers::Peers<'_>,
    cx: &Context<'_>,
    to: Handle,
    nonce: u32,
    handle: Handle,
    space: &mut [u8],
) -> Result<usize, TooShort> {
    let mut frame = FoundWriter::start(space, nonce)?;
    if let Some(peer_record) = peers.peer_record_of(cx.me, handle).filter(|_| to != handle) {
        let _first_fits = frame.push(peer_record);
    }
    let near = peers.nearest::<MAX_CONTACTS>(handle, |peer| {
        peer.serves && peer.is_worth_a_dial(cx.now) && peer.handle != to && peer.handle != handle
    });
    frame.finish(|list| {
        for peer_record in near.iter().filter_map(|peer| peer.peer_record()) {
            let packed = short_list(peer_record.addresses.into_iter().flatten());
            let _room = Candidates::parse(&packed)
                .is_ok_and(|addresses| list.push(&peer_record.key, addresses));
        }
    })
}
