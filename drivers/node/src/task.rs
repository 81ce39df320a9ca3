//! Background tasks.

use futures_util::FutureExt;
use tokio::task::JoinHandle;

/// Spawns a task in a box. Each type that tokio spawns takes kilobytes of code, which routers cannot spare.
#[doc(hidden)]
pub fn spawn(task: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
    tokio::spawn(task.boxed())
}
