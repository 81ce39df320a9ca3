//! The thread on which one node runs, so that it relays and retries while Python is busy.

use std::os::fd::RawFd;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use pyo3::prelude::*;
use tokio::runtime::{self, Handle};
use tokio::sync::{oneshot, watch};
use tom::{Builder, Client, Error, local_api};

use crate::call::{Call, Wakeups, lock};
use crate::client::{Node, request};
use crate::convert::{ClosedError, StartError, invalid, raised};
use crate::options::Options;

/// As much as the main thread has, on which the command `tom` runs its node.
const STACK: usize = 8 << 20;
/// How long the thread's end waits for blocking work, such as a name lookup.
const LINGER: Duration = Duration::from_secs(1);

#[pyclass(frozen, module = "tom_protocol._native")]
pub(crate) struct Worker {
    process: u32,
    runtime: Handle,
    wakeups: Arc<Wakeups>,
    /// Dropping it stops the node.
    running: Mutex<Option<oneshot::Sender<()>>>,
    /// Closed when the thread has let go of sockets and files.
    ended: watch::Receiver<()>,
    thread: Mutex<Option<JoinHandle<()>>>,
    #[pyo3(get)]
    started: Py<Call>,
}

/// A running node, and why it has no local API if that has failed.
type Started = (Client, Option<String>);

async fn run(
    builder: Builder,
    data: Option<PathBuf>,
    started: oneshot::Sender<Result<Started, Error>>,
    stop: oneshot::Receiver<()>,
) {
    // A start is never interrupted, because only a shutdown waits for the store to close.
    let result = builder.start().await;
    let client = result.as_ref().ok().cloned();
    let served = client.clone().zip(data).map(|(client, dir)| {
        let listener = local_api::claim_for_running_node(&dir);
        listener.map(|listener| local_api::serve(listener, &dir, client, None))
    });
    // The program needs no local API itself, so it still starts in a folder that cannot hold the socket.
    let (control, failure) = match served.transpose() {
        Ok(control) => (control, None),
        Err(error) => (None, Some(format!("{error:#}"))),
    };
    let _ = started.send(result.map(|client| (client, failure)));
    let _ = stop.await;
    if let Some(control) = control {
        control.end().await;
    }
    if let Some(client) = client {
        client.shutdown().await;
    }
}

#[pymethods]
impl Worker {
    #[new]
    fn new(py: Python<'_>, options: Options) -> PyResult<Self> {
        let data = options.data.clone();
        let builder = options.builder()?;
        let wakeups = Arc::new(Wakeups::new()?);
        let runtime = runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let handle = runtime.handle().clone();
        let (tell, started) = oneshot::channel();
        let (running, stop) = oneshot::channel();
        let (end, ended) = watch::channel(());
        let thread = thread::Builder::new().name("tom".into()).stack_size(STACK);
        let thread = thread.spawn(move || {
            runtime.block_on(run(builder, data, tell, stop));
            runtime.shutdown_timeout(LINGER);
            drop(end);
        })?;
        let started = Call::new(async {
            match started.await.unwrap_or(Err(Error::Stopped)) {
                Ok((client, failure)) => Ok((Node(client), failure)),
                Err(Error::Settings(why)) => Err(invalid(why)),
                Err(why @ Error::StoreInUse(_)) => {
                    let text = format!("{why}. To share a running node, use `tom_protocol.attach`");
                    Err(StartError::new_err((text, why.code().name())))
                }
                Err(why) => Err(StartError::new_err((why.to_string(), why.code().name()))),
            }
        });
        Ok(Self {
            process: std::process::id(),
            runtime: handle,
            wakeups,
            running: Mutex::new(Some(running)),
            ended,
            thread: Mutex::new(Some(thread)),
            started: Py::new(py, started)?,
        })
    }

    fn fileno(&self) -> RawFd {
        self.wakeups.fileno()
    }

    fn woken(&self) -> Vec<u64> {
        self.wakeups.take().into_iter().collect()
    }

    /// The result in a tuple, or `None` while it is pending. Only the call from `stop`, and the reads and writes of a
    /// `Line`, may be polled `after_stop`.
    fn poll(&self, call: &Call, token: u64, after_stop: bool) -> PyResult<Option<(Py<PyAny>,)>> {
        if self.is_forked() {
            return Err(ClosedError::new_err(
                "this node runs in the parent process; start a new one",
            ));
        }
        if !after_stop && lock(&self.running).is_none() {
            return Err(raised(Error::Stopped));
        }
        let _context = self.runtime.enter();
        match call.poll(self.wakeups.clone(), token) {
            Poll::Ready(result) => Ok(Some((result?,))),
            Poll::Pending => Ok(None),
        }
    }

    /// Makes a request and ignores its reply. It needs no event loop, so a finalizer can use it.
    fn tell(&self, node: &Node, json: &str) -> PyResult<()> {
        if self.is_forked() {
            return Ok(());
        }
        let (client, request) = (node.0.clone(), request(json)?);
        let _context = self.runtime.enter();
        let mut call = Box::pin(async move { client.call(request).await });
        // At once if possible, so that it comes before whatever Python asks next.
        let mut context = Context::from_waker(Waker::noop());
        if call.as_mut().poll(&mut context).is_pending() {
            self.runtime.spawn(call);
        }
        Ok(())
    }

    /// Begins the shutdown. The call waits for its end.
    fn stop(&self) -> Call {
        lock(&self.running).take();
        let mut ended = self.ended.clone();
        Call::new(async move {
            let _closed = ended.changed().await;
            Ok(())
        })
    }

    /// Shuts down without an event loop.
    fn join(&self, py: Python<'_>) {
        let (running, thread) = (lock(&self.running).take(), lock(&self.thread).take());
        if self.is_forked() {
            // The thread does not exist here.
            std::mem::forget((running, thread));
        } else {
            drop(running);
            py.detach(|| thread.map(JoinHandle::join));
        }
    }
}

impl Worker {
    fn is_forked(&self) -> bool {
        self.process != std::process::id()
    }
}
