//! Feeds the inputs of NAT traversal: checks, and neighbours that have moved.

use tom_core::api::{Check, Input, LinkId};
use tom_host::candidate_list;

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
            self.links.set_remote(link, remote);
            let observed = &candidate_list(&[remote]);
            self.insist(|| Input::Moved {
                link: LinkId(link.0),
                observed,
            });
        }
    }
}
