//! The task that maintains one port mapping.

use std::net::SocketAddrV4;
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use super::gateway::{self, Announcements};
use super::lease::Lease;
use crate::address::PortMapping;

/// The shortest pause between requests, whatever the router or the neighbours say.
const MIN_PAUSE: Duration = Duration::from_secs(2);
/// The pause after a failure grows from the first of these to the second.
const RETRY: [Duration; 2] = [Duration::from_secs(5), Duration::from_secs(1_800)];
/// The longest wait after a router's announcement.
const ANNOUNCED: Duration = Duration::from_secs(5);
/// How long a router may delay the shutdown.
const REMOVAL: Duration = Duration::from_secs(3);

/// A handle of the task. Dropping it removes the mapping in the background.
#[derive(Debug)]
pub(super) struct Mapper {
    pub(super) inside: SocketAddrV4,
    state: watch::Receiver<PortMapping>,
    renew: watch::Sender<()>,
    task: JoinHandle<()>,
}

impl Mapper {
    pub(super) fn start(inside: SocketAddrV4) -> Self {
        let (report, state) = watch::channel(PortMapping::Asking);
        let (renew, renewals) = watch::channel(());
        let task = crate::spawn(async move {
            let mut lease = None;
            tokio::select! {
                () = report.closed() => {}
                () = maintain(inside, &mut lease, &report, renewals) => {}
            }
            // In another network, the router's address may be somebody else's.
            if let Some(lease) = lease.filter(|_| gateway::find(*inside.ip()).is_some()) {
                let _ = timeout(REMOVAL, lease.remove()).await;
            }
        });
        Self {
            inside,
            state,
            renew,
            task,
        }
    }

    pub(super) fn state(&self) -> PortMapping {
        *self.state.borrow()
    }

    pub(super) fn renew(&self) {
        self.renew.send_replace(());
    }

    /// Removes the mapping, and waits for that.
    pub(super) async fn stop(self) {
        drop(self.state);
        let _ = self.task.await;
    }
}

async fn maintain(
    inside: SocketAddrV4,
    lease: &mut Option<Lease>,
    report: &watch::Sender<PortMapping>,
    mut renewals: watch::Receiver<()>,
) {
    let (mut retry, mut expiry) = (RETRY[0], Instant::now());
    loop {
        let router = gateway::find(*inside.ip());
        let announcements = Announcements::listen(router);
        let mut confirmed = false;
        if let Some(held) = lease {
            let renewed = held.renew(inside).await;
            confirmed = renewed
                .inspect_err(|error| tracing::debug!(%error, "the port mapping was not renewed"))
                .is_ok();
        }
        if !confirmed
            && let Some(router) = router
            && let Some(new) = Lease::request(router, inside).await
        {
            (*lease, confirmed) = (Some(new), true);
        }
        // Only the answer may be lost, and a strict PCP router renews a mapping under its old nonce alone.
        if confirmed {
            expiry = Instant::now() + lease.as_ref().map_or(Duration::ZERO, Lease::lifetime);
        }
        lease.take_if(|_| expiry <= Instant::now());
        let state = lease
            .as_ref()
            .map_or(PortMapping::Unavailable, Lease::state);
        if report.send_replace(state) != state {
            tracing::info!(%inside, ?state, "the port mapping has changed");
        }
        let pause = match lease {
            Some(lease) if confirmed => lease.renew_after(),
            Some(lease) => retry.min(lease.renew_after()),
            None => retry,
        };
        retry = if confirmed {
            RETRY[0]
        } else {
            RETRY[1].min(retry * 4)
        };
        sleep(MIN_PAUSE).await;
        tokio::select! {
            () = sleep(pause.saturating_sub(MIN_PAUSE)) => {}
            () = announcements.next() => {
                // All clients of a router hear it at once (RFC 6886, section 3.7).
                let [share] = tom_host::random().unwrap_or_default();
                sleep(ANNOUNCED * u32::from(share) / 256).await;
            }
            Ok(()) = renewals.changed() => {}
        }
    }
}
