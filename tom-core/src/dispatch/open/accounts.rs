//! Where messages meet the accounts. Spec: accounts.

use crate::api::Role;
use crate::crypto::Suite;
use crate::delivery::Settled;
use crate::dispatch::World;
use crate::egress::LinkRef;
use crate::identity::Keys;
use crate::open::accounts::{self, Score, VitalSigns};
use crate::wire::Handle;

impl<'a, K: Keys, C: Suite> accounts::Host<'a> for World<'a, K, C> {
    #[inline]
    fn accounts(&mut self) -> Option<accounts::Borrowed<'_, 'a>> {
        Some((self.open.accounts()?, &mut self.cx, &mut self.routing))
    }
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// A relay has returned the proof of this node's message. Spec ACC-4, ACC-28.
    pub(super) fn credit_proof(&mut self, settled: &Settled, at: LinkRef) -> Option<()> {
        let lacks_relay_probes = self.open.ring()?.is_small();
        let (mut accounts, link) = (self.open.accounts()?, self.cx.out.link(at)?);
        let by = if settled.link == Some(at) {
            link.handle
        } else {
            Handle::NONE
        };
        accounts.credit(&self.cx, by, settled.envelope?.len() as usize);
        // Anybody can make a node send the protocol's messages.
        if lacks_relay_probes && !settled.purpose.is_protocol() {
            accounts.note_work(by);
        }
        Some(())
    }

    pub(crate) fn role(&mut self) -> Role {
        self.open
            .accounts()
            .map_or(Role::Client, |accounts| accounts.role())
    }

    pub(crate) fn score(&mut self) -> Score {
        self.open
            .accounts()
            .map(|accounts| accounts.score(&self.cx))
            .unwrap_or_default()
    }

    pub(crate) fn vital_signs(&mut self) -> VitalSigns {
        let accounts = self.open.accounts();
        let signs = accounts.map(|accounts| accounts.vital_signs(&self.cx));
        let size = self.open.ring().map_or(0, |ring| ring.state.place.size);
        let presence = self.open.presence();
        let (observed, evidence) = presence.map_or((0, 0), |presence| presence.counts());
        let health = self
            .open
            .ring()
            .map(|ring| ring.state.health.report(self.cx.now));
        VitalSigns {
            health: health.unwrap_or_default(),
            size,
            observed,
            evidence,
            ..signs.unwrap_or_default()
        }
    }
}
