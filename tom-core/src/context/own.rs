//! The node's own small state, such as its addresses.

use core::net::SocketAddr;

use super::HOUSEKEEPING;
use crate::time::Instant;
use crate::wire::{Candidate, CandidateList, Candidates, Handle, MAX_CANDIDATES};

/// The longest candidate list, in bytes.
pub(crate) const CANDIDATES_LEN: usize = 1 + MAX_CANDIDATES * 20;

/// The node's own small state that belongs to no concern.
#[derive(Clone, Debug)]
pub(crate) struct Own {
    /// The largest frame this node accepts, in bytes.
    pub(crate) max_frame: u32,
    pub(crate) housekeeping: Instant,
    /// A counter for forwarded envelopes.
    pub(crate) serial: u32,
    /// Set if storage refused a record. The next housekeeping offers it again.
    pub(crate) offer_again: bool,
    /// The newest sessions whose records came back without wall time.
    #[cfg(feature = "records")]
    pub(crate) undated: heapless::Vec<crate::wire::Sid, 3, u8>,
    /// The version that the newest message in the inbox began with.
    #[cfg(feature = "open")]
    pub(crate) inbox_version: u32,
    /// When to check for two nodes with one key, in monotonic seconds. 0 means never.
    #[cfg(feature = "open")]
    pub(crate) twins: u32,
    /// The round trip assumed for a way along the ring, in ms. Spec ACC-19.
    #[cfg(feature = "open")]
    pub(crate) ring_rtt: u16,
    /// Until there was a slow link, here, at a relay or behind a guest, no way needs to be looked at.
    #[cfg(feature = "open")]
    pub(crate) has_met_slow_link: bool,
    /// Whether this run has left the record of a key or a pin unread. Spec LET-8.
    #[cfg(feature = "open")]
    pub(crate) has_unread_keys: bool,
    /// The driver describes a spare link before it comes up.
    #[cfg(feature = "open")]
    pub(crate) next_spare: Option<crate::open::spare::Figures>,
    candidates: CandidateList,
    /// Addresses at which neighbours see us, each with its first reporter and whether a second
    /// agreed.
    observed: heapless::Vec<(Candidate, Handle, bool), 4, u8>,
}

impl Own {
    pub(crate) fn new(max_frame: u32, now: Instant) -> Self {
        Self {
            max_frame,
            housekeeping: now.plus(HOUSEKEEPING),
            serial: 0,
            offer_again: false,
            #[cfg(feature = "records")]
            undated: heapless::Vec::new(),
            #[cfg(feature = "open")]
            inbox_version: 0,
            #[cfg(feature = "open")]
            twins: 0,
            #[cfg(feature = "open")]
            ring_rtt: crate::open::ring::RING_RTT,
            #[cfg(feature = "open")]
            has_met_slow_link: false,
            #[cfg(feature = "open")]
            has_unread_keys: false,
            #[cfg(feature = "open")]
            next_spare: None,
            candidates: CandidateList::new(),
            observed: heapless::Vec::new(),
        }
    }

    pub(crate) fn set_candidates(&mut self, list: Candidates<'_>) {
        self.candidates = list.to_list();
    }

    /// Records the address at which a neighbour sees us. It counts only once a second neighbour
    /// agrees, because a single liar could make our peers dial anywhere. Spec LNK-28.
    pub(crate) fn observe(&mut self, peer: Handle, list: Candidates<'_>) {
        for candidate in list.take(1) {
            match self
                .observed
                .iter_mut()
                .find(|(known, _, _)| *known == candidate)
            {
                Some((_, first, sure)) => *sure |= *first != peer,
                None => {
                    if self.observed.is_full() {
                        self.observed.remove(0);
                    }
                    let _full = self.observed.push((candidate, peer, false));
                }
            }
        }
    }

    /// Forgets the observed addresses that are out of date.
    pub(crate) fn forget(&mut self, stale: impl Fn(SocketAddr) -> bool) {
        self.observed
            .retain(|(known, _, _)| !stale((*known).into()));
    }

    /// The addresses that the driver gave.
    pub(crate) fn given(&self) -> &[Candidate] {
        self.candidates.as_slice()
    }

    /// Whether neighbours see this node only at addresses that the driver did not give, as behind a NAT.
    #[cfg(feature = "open")]
    pub(crate) fn is_translated(&self) -> bool {
        let mut seen = self.observed.iter().map(|(candidate, _, _)| candidate);
        !self.observed.is_empty() && seen.all(|candidate| !self.given().contains(candidate))
    }

    /// Writes this node's candidates. Returns `None` if there are none.
    pub(crate) fn candidates(&self, out: &mut [u8]) -> Option<usize> {
        let list = self.addresses();
        if list.as_slice().is_empty() {
            return None;
        }
        list.emit(out).ok()
    }

    /// This node's candidates.
    pub(crate) fn addresses(&self) -> CandidateList {
        let mut list = self.candidates.clone();
        for (candidate, _, sure) in &self.observed {
            if *sure && !list.as_slice().contains(candidate) && !list.push(*candidate) {
                break;
            }
        }
        list
    }
}
