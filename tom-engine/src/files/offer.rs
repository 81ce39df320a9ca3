//! From a user's path to an offer, which names the bytes that were there at that moment. Spec FIL-8, FIL-9.

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::identity::PublicKey;

use super::backlog::path_key;
use super::cause::Cause;
use super::notices::SOURCE_CHANGED;
use super::round::Round;
use super::source::Source;
use super::{Contents, Purpose, Side, Transfer, TransferId, Transfers};
use crate::api::{Code, Reply, RequestError, RequestId, TransferState as State, reply};
use crate::context::Context;
use crate::sorted::sort_by;
use crate::wire::manifest::is_component;
use crate::wire::{Hash, hash, prefix};

/// A path that is sent again while earlier transfers of it are under way. Only its hash tells whether it is one of
/// them. Until then it is neither listed nor stored, and its request waits.
#[derive(Debug)]
pub(super) struct Repeat {
    pub(super) request: RequestId,
    pub(super) earlier: Vec<TransferId>,
}

impl Repeat {
    fn answer(self, cx: &mut dyn Context, transfer: reply::Transfer) {
        cx.reply(self.request, Ok(Reply::Transfer(transfer.into())));
    }
}

impl Transfer {
    /// Whether hashing is over, and an offer or a reply has yet to follow.
    fn is_due_for_offer(&self) -> bool {
        if self.has_ended() {
            return self.repeat.is_some();
        }
        let shape = self.contents.shape();
        self.state == State::Hashing && self.source().is_some_and(|source| source.is_hashed(shape))
    }

    fn fingerprint(&self) -> Option<Hash> {
        self.source().map(|source| source.fingerprint)
    }

    /// Equal bytes are not enough: a transfer stops once one of its files has another time.
    fn has_same_source(&self, other: &Self) -> bool {
        self.contents == other.contents && self.fingerprint() == other.fingerprint()
    }

    /// Offers it unless it has ended, and answers the request that has waited for that.
    fn offer(&mut self, cx: &mut dyn Context) {
        if !self.has_ended() {
            // The id alone will not do: a machine that is put back to a snapshot draws it again. Spec FIL-9.
            let time = cx.unix_ms().to_le_bytes();
            self.number = prefix(&hash(&[
                b"ToM1-transfer",
                &self.id,
                &self.contents.root,
                &time,
            ]));
            self.queue_offer();
            self.enter(State::Offered);
        }
        if let Some(repeat) = self.repeat.take() {
            repeat.answer(cx, self.describe());
        }
    }

    /// Takes the place of a repeat with the same contents, and reminds the recipient. Spec FIL-10.
    fn stand_for(&mut self, cx: &mut dyn Context, needless: Self) {
        if let Side::Sending(source) = &mut self.side
            && let Some(listing) = &mut source.listing
            && let Side::Sending(later) = needless.side
            && let Some(later) = later.listing
        {
            // A file may have been made private since.
            listing.attributes = later.attributes;
        }
        self.skipped = needless.skipped;
        self.more = needless.more;
        self.queue_offer();
        self.enter(self.state);
        if let Some(repeat) = needless.repeat {
            repeat.answer(cx, self.describe());
        }
    }

    /// Gives way to a later transfer of its path.
    fn withdraw(&mut self, round: &mut Round<'_>) {
        self.queue_cancel(SOURCE_CHANGED);
        let why = format!("{} has changed, and a later send takes over", self.path);
        self.fail(Cause::new(Code::SourceChanged, why));
        // At once, so that the recipient has the CANCEL before the new offer.
        self.report(round);
    }
}

impl Transfers {
    /// The transfers that are sending this path to this peer.
    pub(super) fn under_way(&self, peer: &PublicKey, path: &str) -> Vec<TransferId> {
        let mut ids = Vec::new();
        for transfer in self.all.values() {
            if transfer.is_being_sent_to(peer) && transfer.path == path {
                ids.push(transfer.id);
            }
        }
        let key = path_key(path);
        for entry in self.backlog.to(peer, 0) {
            if entry.path_key == key && entry.transfer.path == path {
                ids.push(entry.id);
            }
        }
        ids
    }

    /// Adds an outgoing transfer. The next round starts to scan its path.
    pub(super) fn begin_hashing(
        &mut self,
        cx: &dyn Context,
        peer: PublicKey,
        path: String,
        purpose: Purpose,
    ) -> Result<&mut Transfer, RequestError> {
        self.check_room(&peer, purpose)?;
        let name = path.rsplit(['/', '\\']).next().unwrap_or_default();
        if !is_component(name) {
            return Err(RequestError::input(
                "the path does not end in a name that can be sent; rename the file",
            ));
        }
        let contents = Contents {
            name: name.into(),
            ..Contents::default()
        };
        let id = self.rng.array();
        let side = Side::Sending(Source::default());
        let mut transfer = Transfer::new(id, peer, contents, State::Hashing, side, cx.time());
        transfer.path = path;
        transfer.place = self.next_place();
        Ok(self.all.entry(id).or_insert(transfer))
    }

    /// Offers what has been hashed, and answers the requests that have waited for that.
    pub(super) fn make_offers(&mut self, round: &mut Round<'_>) {
        self.release_offers(round);
        let mut due = Vec::new();
        for transfer in self.all.values() {
            if transfer.is_due_for_offer() {
                due.push((transfer.place, transfer.id));
            }
        }
        sort_by(&mut due, Ord::cmp);
        for (_, id) in due {
            self.make_offer(round, id);
        }
    }

    fn make_offer(&mut self, round: &mut Round<'_>, id: TransferId) {
        let repeat = self.all.get(&id).and_then(|it| it.repeat.as_ref());
        for earlier in repeat.map(|it| it.earlier.clone()).unwrap_or_default() {
            // Its rivals may be in the backlog.
            self.by_id(&earlier);
        }
        let Some(transfer) = self.all.get(&id) else {
            return;
        };
        if self.is_held_back(transfer) {
            return;
        }
        let rivals = self.rivals_of(transfer);
        if rivals.iter().any(|rival| rival.state == State::Hashing) {
            // It waits, since the later command must have the last word.
            return;
        }
        // A later repeat may have waited for this one.
        round.cx.wake();

        if let Some(same) = rivals.iter().find(|rival| rival.has_same_source(transfer)) {
            // Nothing has changed, so the earlier transfer stands for this one.
            let same = same.id;
            if let Some(needless) = self.all.remove(&id)
                && let Some(same) = self.all.get_mut(&same)
            {
                same.stand_for(round.cx, needless);
            }
            return;
        }
        let awaits_room = self.would_be_refused(transfer);
        let outdated: Vec<TransferId> = rivals.iter().map(|rival| rival.id).collect();
        for rival in outdated {
            if let Some(rival) = self.all.get_mut(&rival) {
                rival.withdraw(round);
            }
        }
        if let Some(transfer) = self.all.get_mut(&id) {
            transfer.awaits_room = awaits_room;
            transfer.offer(round.cx);
            // At once, so that the offers leave in their order.
            transfer.report(round);
        }
    }

    /// The earlier transfers of a repeat's path that are still under way. A repeat that has ended displaces none.
    fn rivals_of(&self, transfer: &Transfer) -> Vec<&Transfer> {
        let mut rivals = Vec::new();
        if let Some(repeat) = &transfer.repeat
            && !transfer.has_ended()
        {
            for id in &repeat.earlier {
                if let Some(earlier) = self.all.get(id)
                    && !earlier.has_ended()
                {
                    rivals.push(earlier);
                }
            }
        }
        rivals
    }
}
