//! Whether a message may enter the inbox of a node with ports. Spec: ports, "Admission".

use super::World;
use super::door::Hybrid;
use crate::api::ports::{Admission, Admit, Arriving, Unread};
use crate::context::Arrival;
use crate::crypto::Suite;
use crate::egress::Egress;
use crate::error::DropReason;
use crate::flow::IfHeap;
use crate::identity::Keys;
use crate::session::{ContactRef, Contacts, Decrypted};
use crate::wire::port::{Port, PortContent, PortHeader};
use crate::wire::{ContentHead, ContentKind, NackCode, Reference};
use crate::{delivery, flow};

#[inline(always)]
pub(super) fn admission<'a, K, C>(world: &World<'a, K, C>) -> Option<&'a dyn Admission> {
    *world.admission.get()?
}

/// `None`: it is no PORT, or the node has no ports.
#[inline(always)]
pub(super) fn parse<'b, K, C>(
    world: &World<'_, K, C>,
    content: &'b [u8],
) -> Option<Result<PortContent<'b>, DropReason>> {
    admission(world).and_then(|_| PortContent::parse(content))
}

/// How a content has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Carrier {
    ZeroRtt,
    Session,
}

/// Why a content is not admitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Denial {
    Closed,
    Full,
    /// Its port lets its sender in, but only with a pair key. Spec HYB-20.
    Classical,
    UnknownSender,
}

impl Denial {
    const fn reason(self) -> DropReason {
        match self {
            Self::Closed | Self::Classical => DropReason::UnknownContent,
            Self::Full => DropReason::InboxFull,
            Self::UnknownSender => DropReason::ContactsFull,
        }
    }
}

/// Unless their sender is blocked, the node's own notices pass, and so does what is malformed: that is dropped later.
/// Spec PRT-5, PRT-6, PRT-7, PRT-14.
fn admit(
    admission: &dyn Admission,
    (out, delivery, contacts): (&Egress<'_>, &delivery::Messages<'_>, &mut Contacts<'_>),
    from: ContactRef,
    (envelope, content): (Reference, &[u8]),
    carrier: Carrier,
    is_hybrid: bool,
) -> Result<(), Denial> {
    let contact = contacts.get(from).ok_or(Denial::UnknownSender)?;
    if admission.is_blocked(&contact.key) {
        return Err(Denial::Closed);
    }
    let (orig, (header, bytes)) = match (PortContent::parse(content), ContentHead::parse(content)) {
        (Some(Ok(port)), _) => (port.orig, PortHeader::split(port.body).unwrap_or_default()),
        (_, Ok((head, bytes))) if head.kind == ContentKind::Bytes => {
            (head.orig, (PortHeader::default(), bytes))
        }
        _ => return Ok(()),
    };
    let key = contact.key;
    let has_share = header.port != Port::default() && !header.has(PortHeader::LIVE);
    let unread = |sender| {
        if has_share {
            Unread::of(delivery, header.port, sender)
        } else {
            Unread::default()
        }
    };
    let arriving = Arriving {
        of_port: unread(None),
        of_sender: unread(Some(from.handle)),
        from: &key,
        handle: from.handle,
        id: orig.unwrap_or(envelope),
        is_friend: contact.chosen,
        header,
        bytes,
    };
    let is_too_weak = header.has(PortHeader::SESSION) && carrier == Carrier::ZeroRtt;
    let has_room = match admission.admit(&arriving) {
        Admit::Closed => return Err(Denial::Closed),
        _ if is_too_weak => return Err(Denial::Closed),
        _ if !is_hybrid && admission.requires_hybrid(header.port) => return Err(Denial::Classical),
        Admit::Full => false,
        Admit::Yes if header.has(PortHeader::LIVE) => true,
        Admit::Yes if header.port != Port::default() => {
            flow::admits_on_port(out, delivery, contacts, from, content.len())
        }
        Admit::Yes => {
            flow::admits_incoming(out, delivery, contacts, from, content.len())
                || admission.is_awaited(&arriving)
                    && flow::admits_overtaken(out, delivery, content.len())
        }
    };
    if has_room && header.has(PortHeader::QUIET) {
        flow::set_quiet(contacts, from, true);
    }
    has_room.then_some(()).ok_or(Denial::Full)
}

/// Sets `lacks_key` to a sender who is to be asked for one. A leaf keeps none of this code.
#[inline(always)]
pub(super) fn admit_in_session(
    admission: Option<&dyn Admission>,
    tables: (&Egress<'_>, &delivery::Messages<'_>, &mut Contacts<'_>),
    (session, envelope): (&crate::session::Session, Reference),
    content: &[u8],
    lacks_key: &mut IfHeap<Option<ContactRef>>,
) -> Result<(), DropReason> {
    let Some(admission) = admission.filter(|_| cfg!(feature = "heap")) else {
        return Ok(());
    };
    let (from, content) = (session.contact, (envelope, content));
    let is_hybrid = session.is_hybrid.is_set();
    let result = admit(
        admission,
        tables,
        from,
        content,
        Carrier::Session,
        is_hybrid,
    );
    if result == Err(Denial::Classical) {
        *lacks_key = IfHeap::new(Some(from));
    }
    result.map_err(Denial::reason)
}

#[inline(always)]
pub(super) fn admit_zero_rtt<K: Keys, C: Suite>(
    world: &mut World<'_, K, C>,
    arrival: Arrival,
    decrypted: &Decrypted,
    bytes: &[u8],
) -> Result<(), DropReason> {
    let Some((admission, content)) = admission(world).zip(bytes.get(decrypted.content.clone()))
    else {
        return Ok(());
    };
    let tables = (&world.cx.out, &world.delivery, &mut world.session.contacts);
    let (from, is_hybrid) = (decrypted.contact, decrypted.is_hybrid.is_set());
    let Err(denial) = admit(
        admission,
        tables,
        from,
        (arrival.reference, content),
        Carrier::ZeroRtt,
        is_hybrid,
    ) else {
        return Ok(());
    };
    refuse(world, arrival, denial.reason());
    if denial == Denial::Classical {
        world.ask_sender(from);
    }
    Err(denial.reason())
}

/// Tells the admission of a message that has entered the inbox.
#[inline(always)]
pub(super) fn note_message<K, C>(world: &World<'_, K, C>, receipt: &delivery::Receipt) {
    if let Some(admission) = admission(world)
        && receipt.port.header().unwrap_or_default().port == Port::default()
        && let Some(contact) = world.session.contacts.get(receipt.contact)
    {
        admission.note_message(&contact.key, receipt.contact.handle);
    }
}

/// Answers a copy that was not admitted. TAKEN keeps its sender from blaming the link.
#[inline]
pub(super) fn refuse<K, C>(world: &mut World<'_, K, C>, arrival: Arrival, reason: DropReason) {
    if reason == DropReason::InboxFull {
        world.cx.nack(arrival, NackCode::Full, 0);
    } else if cfg!(feature = "heap") && reason == DropReason::UnknownContent {
        world.cx.send_taken(arrival.link, arrival.reference);
    }
}
