//! A gateway that withholds, reorders and replays what its node sends over the radio, and lies about the time.

use tom_core::api::LinkId;
use tom_core::entropy::Drbg;

type Datagram = (LinkId, Vec<u8>);

#[derive(Default)]
pub(super) struct Hostility {
    /// `None` while it behaves.
    pub(super) rng: Option<Drbg>,
    /// The time that it gives out is so many seconds late.
    pub(super) lag_s: u64,
    /// All that it has ever carried, also while it behaved.
    recorded: Vec<Vec<u8>>,
}

impl Hostility {
    /// What it sends in place of a datagram.
    pub(super) fn carry(&mut self, link: LinkId, bytes: &[u8]) -> Vec<Datagram> {
        if !self.recorded.iter().any(|it| it == bytes) {
            self.recorded.push(bytes.to_vec());
        }
        let Some(rng) = &mut self.rng else {
            return vec![(link, bytes.to_vec())];
        };
        let mut sent = Vec::from_iter((rng.below(2) == 0).then(|| bytes.to_vec()));
        for _ in 0..rng.below(3) {
            let among = [4, 16, u64::MAX][rng.below(3) as usize].min(self.recorded.len() as u64);
            let from_end = rng.below(among) as usize;
            sent.extend(self.recorded.iter().nth_back(from_end).cloned());
        }
        sent.into_iter().map(|bytes| (link, bytes)).collect()
    }
}
