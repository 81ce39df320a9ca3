//! Feeds the inputs of NAT traversal: checks, and neighbours that have moved.

use tom_core::api::{Check, Input, LinkId};
use tom_core::wire::{Candidate, CandidateList};

use super::Pump;

impl Pump {
    pub(super) fn feed_checks(&mut self) {
        while let Some(check) = self.media.take_check() {
            self.input(Input::Check(Check {
                socket: check.socket,
                remote: check.remote,
                bytes: &check.bytes,
            }));
            self.drain();
        }
    }

    /// Notes where each neighbour is now, and tells the engine of those that have moved. Spec NAT-4.
    pub(super) fn follow_neighbours(&mut self) {
        let moved = self.links.iter().filter_map(|(link, live)| {
            let remote = self.media.remote(*link)?;
            (remote != live.remote).then_some((*link, remote))
        });
        for (link, remote) in moved.collect::<Vec<_>>() {
            self.links
                .update_remotes(|it| (it == link).then_some(remote));
            let mut observed = [0; 24];
            let mut list = CandidateList::new();
            let _room = list.push(Candidate::from(remote));
            let len = list.emit(&mut observed).unwrap_or(0);
            self.insist(|| Input::Moved {
                link: LinkId(link.0),
                observed: observed.get(..len).unwrap_or_default(),
            });
        }
    }
}
