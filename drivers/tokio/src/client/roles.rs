//! Role, score, vital signs and anchors. Spec: accounts; presence.

use std::time::Duration;

use tom_engine::api::Hex;
use tom_engine::api::request::{Anchor, SetAnchor};

use super::Client;
use crate::{Address, AnchorReport, Error, Refusal, Role, Score, VitalSigns};

/// How often a reading that found no room asks again.
const RETRY: Duration = Duration::from_millis(250);

impl Client {
    /// The work that the open network has recently given this node. No setting chooses it.
    /// [`Event::Role`](crate::api::Event::Role) reports each change.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn role(&self) -> Result<Role, Error> {
        Ok(self.report().await?.role)
    }

    /// How much work this node has done for others and they for it, and how its neighbours rate it. Outside the open
    /// network, all figures are zero.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn score(&self) -> Result<Score, Error> {
        Ok(self.report().await?.score)
    }

    /// The health of the open network, as this node or its neighbours measure it.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn vital_signs(&self) -> Result<VitalSigns, Error> {
        Ok(self.report().await?.vital_signs)
    }

    /// Publishes `state` as this node's anchor, which anybody can read. Returns its version once it is signed and,
    /// with a [store](crate::Builder::store), durable. [`Client::anchor`] then tells how many observers hold it.
    ///
    /// The node first asks its observers for the current version, which takes up to 30 s. Dropping the future does
    /// not cancel the change.
    ///
    /// # Errors
    /// With [`Error::NoObserver`] the node goes on trying while it runs, and reports
    /// [`Event::AnchorSet`](crate::api::Event::AnchorSet). The call also fails outside the open network, during another
    /// change or eight readings, and after shutdown.
    pub async fn set_anchor(&self, state: [u8; 32]) -> Result<u32, Error> {
        let request = SetAnchor::new(Hex(state.into())).unconfirmed(true);
        let change = self.request(request).await?.set;
        change
            .and_then(|change| change.version)
            .ok_or(Error::NoObserver)
    }

    /// Asks an identity's observers for its anchor and presence. The owner may be offline. A reading takes up to
    /// 30 s. Eight run at once, and further calls wait.
    ///
    /// Check [`AnchorReport::answered`] first: if it is 0, the report says nothing.
    ///
    /// # Errors
    /// The node is not in the open network, has no usable wall time, or was shut down.
    pub async fn anchor(&self, of: Address) -> Result<AnchorReport, Error> {
        loop {
            match self.request(Anchor::new().of(Some(of.into()))).await {
                Err(Error::Refused(Refusal::Backpressure)) => tokio::time::sleep(RETRY).await,
                reply => return reply?.report.ok_or(Error::NoObserver),
            }
        }
    }
}
