//! Discovers the NAT64 prefix through DNS (RFC 7050).

use std::time::Duration;

use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tom_host::{Nat64Prefix, Translator};

/// How long a starting node waits for the resolver. A later answer still applies to dials that are under way.
const PATIENCE: Duration = Duration::from_secs(1);
/// The pause after the first failure, which doubles. A new network's resolver may not be ready yet.
const RETRY: Duration = Duration::from_secs(2);
/// How long an answer is used. The system's resolver does not reveal its TTL.
const REFRESH: Duration = Duration::from_secs(600);

/// Keeps a translator's prefix up to date in one network, until it is dropped.
#[derive(Debug)]
pub(super) struct Discovery {
    task: JoinHandle<()>,
    answered: oneshot::Receiver<()>,
}

impl Discovery {
    pub(super) fn start(translator: Translator) -> Self {
        // The old prefix stays until the answer comes, since the network may be the same.
        translator.set_prefix(translator.prefix().or(Some(Nat64Prefix::WELL_KNOWN)));
        let (answer, answered) = oneshot::channel();
        let task = crate::spawn(async move {
            let mut found = look_up().await;
            translator.set_prefix(found.or(Some(Nat64Prefix::WELL_KNOWN)));
            let _ = answer.send(());
            let mut retry = RETRY;
            loop {
                tokio::time::sleep(if found.is_some() { REFRESH } else { retry }).await;
                retry = REFRESH.min(retry * 2);
                found = look_up().await;
                translator.set_prefix(found.or(translator.prefix()));
            }
        });
        Self { task, answered }
    }

    pub(super) async fn first_answer(&mut self) {
        let _ = tokio::time::timeout(PATIENCE, &mut self.answered).await;
    }
}

impl Drop for Discovery {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn look_up() -> Option<Nat64Prefix> {
    tokio::task::spawn_blocking(Nat64Prefix::look_up)
        .await
        .ok()?
}
