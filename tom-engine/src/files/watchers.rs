//! The requests `transfer_status` and `offers`, which may wait for news.

use alloc::vec::Vec;

use tom_core::error::Refusal;

use super::requests::unknown;
use super::{Transfer, TransferId, Transfers};
use crate::api::{Reply, RequestError, RequestId, reply, request};
use crate::context::Context;

/// The most requests that wait. That is more than the transfers that a node can have under way.
pub(super) const MAX_WATCHERS: usize = 16_384;

#[derive(Debug)]
pub(super) struct Watchers {
    of_ends: Vec<(TransferId, RequestId)>,
    of_offers: Vec<RequestId>,
}

impl Watchers {
    pub(super) const fn new() -> Self {
        Self {
            of_ends: Vec::new(),
            of_offers: Vec::new(),
        }
    }

    const fn check_room(&self) -> Result<(), Refusal> {
        if self.of_ends.len() + self.of_offers.len() < MAX_WATCHERS {
            Ok(())
        } else {
            Err(Refusal::Backpressure)
        }
    }

    pub(super) fn cancel(&mut self, request: RequestId) {
        self.of_ends.retain(|(_, other)| *other != request);
        self.of_offers.retain(|other| *other != request);
    }

    /// Answers those who wait for a transfer that has ended, or is forgotten without an end.
    pub(super) fn answer(&mut self, cx: &mut dyn Context, transfer: &Transfer) {
        self.of_ends.retain(|(id, request)| {
            if *id != transfer.id {
                return true;
            }
            let result = if transfer.has_ended() {
                Ok(Reply::Transfer(transfer.describe().into()))
            } else {
                Err(unknown())
            };
            cx.reply(*request, result);
            false
        });
    }
}

impl Transfers {
    /// Returns no transfer if the request waits for its end.
    pub(crate) fn status(
        &mut self,
        id: RequestId,
        request: &request::TransferStatus,
    ) -> Result<Option<reply::Transfer>, RequestError> {
        let transfer = self.find(&request.transfer)?;
        if transfer.has_ended() || !request.wait {
            return Ok(Some(transfer.describe()));
        }
        let watcher = (transfer.id, id);
        self.watchers.check_room()?;
        self.watchers.of_ends.push(watcher);
        Ok(None)
    }

    /// Returns no list if the request waits for news.
    pub(crate) fn offers(
        &mut self,
        id: RequestId,
        request: &request::Offers,
    ) -> Result<Option<Vec<reply::Transfer>>, RequestError> {
        let offers = self.list_offers();
        let is_known = |offer: &reply::Transfer| request.known.contains(&offer.id);
        let has_news = offers.len() != request.known.len() || !offers.iter().all(is_known);
        if has_news || !request.wait {
            return Ok(Some(offers));
        }
        self.watchers.check_room()?;
        self.watchers.of_offers.push(id);
        Ok(None)
    }

    pub(super) fn answer_watchers_of_offers(&mut self, cx: &mut dyn Context) {
        for request in core::mem::take(&mut self.watchers.of_offers) {
            let offers = self.list_offers();
            cx.reply(request, Ok(Reply::Transfers(offers)));
        }
    }
}
