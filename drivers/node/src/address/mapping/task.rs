//! The task that maintains one port mapping.

use std::net::SocketAddrV4;
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use super::gateway::{self, Announcements};
use super::lease::Lease;
use crate::address::PortMapping;

/// The shortest pause between requests, whatever the router or the neighbours say.
const MIN_PAUSE: Duration = Duration::from_secs(2);
/// The pause after a failure grows from the first of these to the second.
const RETRY: [Duration; 2] = [Duration::from_secs(5), Duration::from_secs(1_800)];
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
    let mut retry = RETRY[0];
    loop {
        let router = gateway::find(*inside.ip());
        let announcements = Announcements::listen(router);
        if let Some(held) = lease
            && let Err(error) = held.renew(inside).await
        {
            tracing::debug!(%error, "the port mapping was not renewed");
            *lease = None;
        }
        if let (None, Some(router)) = (&lease, router) {
            *lease = Lease::request(router, inside).await;
        }
        let state = lease
            .as_ref()
            .map_or(PortMapping::Unavailable, Lease::state);
        if report.send_replace(state) != state {
            tracing::info!(%inside, ?state, "the port mapping has changed");
        }
        let pause = lease.as_ref().map_or(retry, Lease::renew_after);
        retry = if lease.is_some() {
            RETRY[0]
        } else {
            RETRY[1].min(retry * 4)
        };
        sleep(MIN_PAUSE).await;
        tokio::select! {
            () = sleep(pause.saturating_sub(MIN_PAUSE)) => {}
            () = announcements.next() => {}
            Ok(()) = renewals.changed() => {}
        }
    }
}
