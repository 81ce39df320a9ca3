//! Background tasks, and the command's event loop.

use std::io;
use std::pin::Pin;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use tokio::task::JoinHandle;

/// Spawns a task in a box. Each type that tokio spawns takes kilobytes of code, which routers cannot spare.
#[doc(hidden)]
pub fn spawn(task: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
    spawn_boxed(task.boxed())
}

fn spawn_boxed(task: BoxFuture<'static, ()>) -> JoinHandle<()> {
    tokio::spawn(task)
}

/// Runs a command to its end. It is not generic, so that the event loop is optimised although the command is not.
///
/// One thread is enough, since a node mostly waits. It also lets simultaneous output be sent in one batch.
#[doc(hidden)]
pub fn block_on(command: Pin<&mut dyn Future<Output = ()>>) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(command);
    // A pending DNS query must not delay the exit.
    runtime.shutdown_background();
    Ok(())
}
