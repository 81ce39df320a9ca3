//! From a user's path to an offer, which names the bytes that were there at that moment. Spec FIL-8, FIL-9.

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::error::{Misuse, Refusal};
use tom_core::identity::{Keys, PublicKey};

use super::notices::{SOURCE_CHANGED, checked_path};
use super::{Contents, Side, Source, State, Transfer, TransferId, Transfers};
use crate::Engine;
use crate::api::{Hex, Reply, RequestError, RequestId, reply, request};
use crate::sorted::SortedMap;
use crate::wire::manifest::is_component;
use crate::wire::{hash, prefix};

/// A path that is sent again while earlier transfers of it are under way. Only its hash tells whether it is one of
/// them. Until then it is neither listed nor stored, and its request waits.
#[derive(Debug)]
pub(super) struct Repeat {
    request: RequestId,
    earlier: Vec<TransferId>,
}

impl Transfer {
    /// Whether all its bytes are hashed, and it is not offered yet.
    fn is_ready(&self) -> bool {
        let is_hashed = self
            .source()
            .is_some_and(|source| source.is_hashed(self.contents.shape()));
        self.state == State::Hashing && is_hashed
    }

    /// Equal bytes are not enough: a transfer stops once one of its files has another time.
    fn has_same_source(&self, other: &Self) -> bool {
        let fingerprint = |transfer: &Self| transfer.source().map(|source| source.fingerprint);
        self.contents == other.contents && fingerprint(self) == fingerprint(other)
    }
}

impl Transfers {
    fn under_way(&self, peer: &PublicKey, path: &str) -> Vec<TransferId> {
        self.all
            .iter()
            .filter(|(_, transfer)| transfer.is_outgoing() && !transfer.has_ended())
            .filter(|(_, transfer)| transfer.peer == *peer && transfer.path == path)
            .map(|(id, _)| *id)
            .collect()
    }
}

impl<K: Keys> Engine<K> {
    /// `None`: the answer comes once the path is hashed.
    pub(crate) fn send_file(
        &mut self,
        id: RequestId,
        request: &request::SendFile,
    ) -> Result<Option<reply::Transfer>, RequestError> {
        let peer = request.to.0;
        if peer == self.address() {
            return Err(Refusal::Misuse(Misuse::ToSelf).into());
        }
        let path = checked_path(&request.path)?;
        let earlier = self.transfers.under_way(&peer, &path);
        let (transfer_id, transfer) = self.begin_hashing(peer, path)?;
        let answer = if earlier.is_empty() {
            Some(transfer.describe(transfer_id))
        } else {
            transfer.repeat = Some(Repeat {
                request: id,
                earlier,
            });
            None
        };
        self.written_to(peer);
        Ok(answer)
    }

    /// Its transfer goes to this node itself, and is offered to nobody.
    pub(crate) fn hash_for_post(&mut self, path: &str) -> Result<Hex, RequestError> {
        let (id, _) = self.begin_hashing(self.address(), checked_path(path)?)?;
        Ok(Hex(id.into()))
    }

    /// Offers what is at a path only if it still has these contents. Spec GRP-20.
    pub(crate) fn offer_posted(
        &mut self,
        peer: PublicKey,
        path: String,
        contents: Contents,
    ) -> Result<Hex, RequestError> {
        let (id, transfer) = self.begin_hashing(peer, path)?;
        transfer.contents = contents;
        Ok(Hex(id.into()))
    }

    fn begin_hashing(
        &mut self,
        peer: PublicKey,
        path: String,
    ) -> Result<(TransferId, &mut Transfer), RequestError> {
        self.transfers.check_room()?;
        let name = path.rsplit(['/', '\\']).next();
        let name = name.filter(|name| is_component(name)).ok_or_else(|| {
            RequestError::input("the path does not end in a name that can be sent; rename the file")
        })?;
        let contents = Contents {
            name: name.into(),
            ..Contents::default()
        };
        let id = self.transfers.rng.array();
        let side = Side::Sending(Source::default());
        let mut transfer = Transfer::new(peer, id, contents, State::Hashing, side, self.time());
        transfer.path = path;
        Ok((id, self.transfers.all.entry(id).or_insert(transfer)))
    }

    /// Offers what has been hashed, and answers the requests that have waited for that.
    pub(super) fn make_offers(&mut self, all: &mut SortedMap<TransferId, Transfer>) {
        let is_due = |transfer: &Transfer| {
            transfer.is_ready() || transfer.has_ended() && transfer.repeat.is_some()
        };
        let due = all.iter().filter(|(_, transfer)| is_due(transfer));
        for id in due.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.make_offer(all, id);
        }
    }

    fn make_offer(
        &mut self,
        all: &mut SortedMap<TransferId, Transfer>,
        id: TransferId,
    ) -> Option<()> {
        let transfer = all.get(&id)?;
        let earlier: Vec<_> = transfer
            .repeat
            .iter()
            .filter(|_| !transfer.has_ended())
            .flat_map(|repeat| &repeat.earlier)
            .filter_map(|id| Some((*id, all.get(id)?)))
            .filter(|(_, other)| !other.has_ended())
            .collect();
        // The later command must have the last word.
        if earlier.iter().any(|(_, it)| it.state == State::Hashing) {
            return None;
        }
        // A later repeat may have waited for this one.
        self.live.is_due = true;
        if let Some((same_id, same)) = earlier.iter().find(|(_, it)| it.has_same_source(transfer)) {
            let answer = same.describe(*same_id);
            let repeat = all.remove(&id)?.repeat?;
            self.reply(repeat.request, Ok(Reply::Transfer(answer.into())));
            return Some(());
        }
        for stale in earlier.iter().map(|(id, _)| *id).collect::<Vec<_>>() {
            self.withdraw_offer(stale, all.get_mut(&stale)?);
        }
        let transfer = all.get_mut(&id)?;
        if !transfer.has_ended() {
            transfer.number = self.number_for(id, &transfer.contents);
            let contents = transfer.contents.clone();
            transfer.tell(contents.offer(transfer.number));
            transfer.enter(State::Offered, None);
        }
        if let Some(repeat) = transfer.repeat.take() {
            let answer = transfer.describe(id);
            self.reply(repeat.request, Ok(Reply::Transfer(answer.into())));
        }
        Some(())
    }

    /// Its CANCEL leaves at once, so that the recipient has it before the new offer.
    fn withdraw_offer(&mut self, id: TransferId, stale: &mut Transfer) {
        let why = format!("{} has changed, and a later send takes over", stale.path);
        stale.tell_cancelled(SOURCE_CHANGED);
        stale.enter(State::Failed, Some(why));
        self.report_transfer(id, stale);
    }

    /// A machine that is put back to a snapshot draws the same id again. Spec FIL-9.
    fn number_for(&self, id: TransferId, contents: &Contents) -> [u8; 8] {
        let time = self.unix_ms().to_le_bytes();
        prefix(&hash(&[b"ToM1-transfer", &id, &contents.root, &time]))
    }
}
