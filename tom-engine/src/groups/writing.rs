//! Writing a post, and keeping any post until it is durable. Spec: groups, "Posts", "Carrying".

use alloc::{format, vec::Vec};

use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::wire::port::PortHeader;

use super::carry::AUTHOR_WAITS;
use super::frames::tell_stored;
use super::group::Group;
use super::held::{Held, Keeping, Plan};
use super::record;
use crate::api::{Code, Event, GroupState, Hex, RequestError};
use crate::context::Context;
use crate::wire::Hash;
use crate::wire::group::{DIRECT, ENTRIES, Frame, POST_LABEL, Post};
use crate::wire::roster::ShortId;

pub(super) fn no_member() -> RequestError {
    RequestError::coded(
        Code::NotPermitted,
        "this node is no member of that group, or not yet",
    )
}

/// What the author of a post with this hash signs.
pub(super) fn signed_bytes(hash: &Hash) -> Vec<u8> {
    [POST_LABEL, hash].concat()
}

/// The expiry of a post that is written now. A node whose clock has not been set cannot name one.
fn new_expiry(cx: &dyn Context) -> Result<u32, Refusal> {
    let time = cx.time().as_secs();
    if time == 0 {
        return Err(Refusal::NoClock);
    }
    let life = cx.settings().max_lifetime().as_secs();
    u32::try_from(time + life).map_err(|_| Refusal::NoClock)
}

/// A node without long messages could store a longer post than this allows, but never send it.
fn check_length(cx: &mut dyn Context, group: &Group, post: Post<'_>) -> Result<(), RequestError> {
    // A frame without the body, and with any signature, shows what the rest takes.
    let is_signed = group.current.needs_hub(cx);
    let empty = Frame::Post {
        role: DIRECT,
        signature: is_signed.then_some([0; 64]),
        post: Post { body: &[], ..post },
    };
    let mut head = Vec::new();
    empty.write(&group.id, &mut head);
    let room_in_message = cx
        .max_payload()
        .saturating_sub(PortHeader::LEN + head.len());

    let mut most = group.current.max_body();
    // Entries need not fit, since members also get them when they compare their rosters.
    if post.kind != ENTRIES {
        most = most.min(room_in_message);
    }
    if post.body.len() > most {
        return Err(RequestError::coded(
            Code::TooLarge,
            format!("a post to this group has at most {most} bytes; send more as a file"),
        ));
    }
    Ok(())
}

/// There is no room for a post, or it is held already.
#[derive(Clone, Copy, Debug)]
pub(super) struct NotHeld;

impl Group {
    /// Writes a post of this kind, keeps it, and sends it on its way. Spec GRP-12, GRP-13.
    pub(super) fn write_post(
        &mut self,
        cx: &mut dyn Context,
        kind: u8,
        body: &[u8],
    ) -> Result<ShortId, RequestError> {
        let own = cx.address();
        let author = match self.current.number_of(&own) {
            Some(number) if self.state == GroupState::Member => number,
            Some(_) | None => return Err(no_member()),
        };
        if kind != ENTRIES {
            self.check_no_retired_reader(cx)?;
        }
        let expiry = new_expiry(cx)?;
        // Only the application's posts are counted, so that a gap shows it one that has expired.
        let number = if kind == ENTRIES {
            self.part.last_number
        } else {
            self.part.last_number.wrapping_add(1)
        };
        // It sorts after every post that its author has seen, as far as its expiry allows.
        let clock = cx.unix_ms().max(self.posts.last_clock + 1);
        let max_clock = 1_000 * u64::from(expiry);
        let view = self.roster.view();
        let post = Post {
            author: author as u16,
            number,
            clock: clock.min(max_clock),
            expiry,
            kind,
            view: &view,
            body,
        };
        check_length(cx, self, post)?;

        let held = Held::new(&self.roster.hash, &post, None, self.current.clone(), &own);
        let mut held = held.ok_or_else(no_member)?;
        let needs_hub = self.current.needs_hub(cx);
        if needs_hub {
            // Its readers get it from somebody else, so their sessions do not show who wrote it.
            held.signature = Some(cx.keys().sign(&signed_bytes(&held.hash)).0);
        }
        let id = held.id();
        self.hold(cx, held)
            .map_err(|NotHeld| RequestError::NoRoomForPosts)?;
        self.part.last_number = number;
        record::store_group(cx, self);

        if needs_hub {
            self.hand_to_hub(cx, &id, 0);
        } else {
            self.send_to_each(cx, &own, &id, post);
        }
        Ok(id)
    }

    /// Spec GRP-12, HYB-23.
    fn send_to_each(
        &mut self,
        cx: &mut dyn Context,
        own: &PublicKey,
        id: &ShortId,
        post: Post<'_>,
    ) {
        let Some(held) = self.posts.all.get_mut(id) else {
            return;
        };
        held.plan = Plan::StandBy(cx.now().plus(AUTHOR_WAITS));
        if self.current.are_many() {
            held.queue = held.owed.clone();
            self.posts.agenda.note_change(held);
            return;
        }
        let frame = Frame::Post {
            role: DIRECT,
            signature: None,
            post,
        };
        for member in &self.current.members {
            if member.key != *own {
                let _offered_later = tell_stored(cx, &self.id, member.key, &frame);
            }
        }
    }

    /// Keeps a new post, and has it stored.
    pub(super) fn hold(&mut self, cx: &mut dyn Context, mut held: Held) -> Result<(), NotHeld> {
        let id = held.id();
        if self.posts.all.contains(&id) || !self.posts.live.has_room(&held) {
            return Err(NotHeld);
        }
        if held.is_for_reader() && !self.posts.unread.has_room(&held) {
            held.keeping = Keeping::ForItsDay;
        }
        // Places follow the clock, so that they also rise across a restart after which no post is left.
        let mut place = cx.unix_ms();
        if let Some(restored_at) = self.posts.restored_at.take() {
            // The clock of the last run may have been ahead. This lead counts from the start, so that it has worn off
            // by the time that the next run has to overtake it.
            let uptime = cx.now().since(restored_at).as_millis();
            place += cx.settings().skew.as_millis().saturating_sub(uptime);
        }
        held.place = place.max(self.posts.last_place + 1);
        let held = self.posts.insert(held);
        record::store_post(cx, &self.id, held);
        if !cx.settings().durable {
            // A volatile node has no answer of the store to wait for.
            self.release_post(cx, &id);
        }
        Ok(())
    }

    /// Takes the store's answer. Another's post that cannot be stored has not arrived. Spec GRP-18.
    pub(super) fn on_post_stored(&mut self, cx: &mut dyn Context, id: &ShortId, is_stored: bool) {
        let Some(held) = self.posts.all.get(id) else {
            // It has expired meanwhile.
            return;
        };
        if is_stored || held.is_own() {
            self.release_post(cx, id);
        } else {
            self.posts.remove(id);
        }
    }

    /// A post is as durable as it gets: the application hears of it, once, and its receipt may leave.
    fn release_post(&mut self, cx: &mut dyn Context, id: &ShortId) {
        let Some(held) = self.posts.all.get_mut(id) else {
            return;
        };
        if held.is_durable {
            return;
        }
        held.is_durable = true;
        if held.is_for_application() {
            cx.emit(Event::Post {
                group: Hex(self.id.into()),
                id: Hex(id.into()),
                author: held.author_key().into(),
            });
        }
        if let Some(route) = held.receipt_for.take() {
            self.receipts.prove(cx, held, route);
        }
    }
}
