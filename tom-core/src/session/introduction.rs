//! A contact's candidates, and the dials made to them. Spec: routing, "Introduction".

use super::{Contact, ContactRef, Sessions};
use crate::context::Context;
use crate::egress::{Link, LinkRef, LocalJob, Prepared};
use crate::identity::PublicKey;
use crate::time::Span;

/// The minimum interval between sending our candidates.
pub(crate) const TELL_EVERY: Span = Span::from_secs(60);
/// First and longest wait before a failed dial is tried again, in seconds.
const DIAL_FIRST: u16 = 10;
const DIAL_MAX: u16 = 600;

impl Sessions<'_> {
    /// Stores the candidates that a contact sent. False: they came too soon. Spec RTE-30, RTE-31.
    pub(crate) fn note_candidates(
        &mut self,
        cx: &mut Context<'_>,
        at: ContactRef,
        list: &[u8],
    ) -> bool {
        let now = cx.now;
        let Some(contact) = self.contacts.get_mut(at) else {
            return false;
        };
        // Accept one list a minute and keep the dial backoff, so that nobody can make us dial at
        // will.
        let heard = contact.intro.heard;
        if heard.is_some_and(|last| now.since(last) < TELL_EVERY) {
            return false;
        }
        contact.intro.heard = Some(now);
        if let Some(old) = contact.intro.theirs.take() {
            cx.out.pool.free(old);
        }
        // Candidates are optional, so they must not use room that messages need.
        let spare = crate::flow::leaves_free(&cx.out, 1, 2);
        contact.intro.theirs = if spare {
            cx.out.pool.store(&[list])
        } else {
            None
        };
        true
    }

    /// Asks the driver to dial a contact, if its candidates are known and a dial is due.
    pub(crate) fn dial(&mut self, cx: &mut Context<'_>, at: ContactRef) {
        let now = cx.now;
        let Some(contact) = self.contacts.get_mut(at) else {
            return;
        };
        let due = contact.intro.next_dial.is_none_or(|next| next <= now);
        if contact.intro.dialing || contact.intro.theirs.is_none() || !due {
            return;
        }
        contact.intro.dialing = cx.out.push_local(LocalJob::Dial(at));
    }

    /// Copies a contact's candidates out, for the driver to dial.
    pub(crate) fn prepare_dial(
        &mut self,
        cx: &Context<'_>,
        at: ContactRef,
        buf: &mut [u8],
    ) -> Option<Prepared> {
        let contact = self.contacts.get_mut(at)?;
        let copied = contact
            .intro
            .theirs
            .and_then(|list| cx.out.pool.copy_out(list, buf));
        // If the list is gone, let a later list start a dial.
        contact.intro.dialing = copied.is_some();
        Some(Prepared::Dial(contact.key, copied?))
    }

    pub(crate) fn dial_failed(&mut self, cx: &Context<'_>, peer: &PublicKey) {
        let now = cx.now;
        let Some(at) = self.contacts.find(peer) else {
            return;
        };
        let Some(contact) = self.contacts.get_mut(at) else {
            return;
        };
        let intro = &mut contact.intro;
        intro.dialing = false;
        intro.wait = intro.wait.saturating_mul(2).clamp(DIAL_FIRST, DIAL_MAX);
        intro.next_dial = Some(now.plus(Span::from_secs(intro.wait.into())));
    }

    /// There is a link to this peer, so its introduction is over.
    pub(crate) fn on_direct_link(&mut self, cx: &mut Context<'_>, peer: PublicKey) {
        if let Some(contact) = self.contacts.find(&peer)
            && let Some(contact) = self.contacts.get_mut(contact)
        {
            contact.intro.dialing = false;
            if let Some(chain) = contact.intro.theirs.take() {
                cx.out.pool.free(chain);
            }
            contact.intro.wait = 0;
        }
    }

    /// Whether an introduction would spend a slow link in vain, as its peer has only that. Spec CAR-23.
    #[inline(always)]
    pub(crate) fn is_path_costly(&self, cx: &Context<'_>, to: ContactRef, over: LinkRef) -> bool {
        let contact = self.contacts.get(to);
        contact.is_some_and(Contact::has_slow_hop) || cx.out.link_is(over, Link::is_metered)
    }
}
