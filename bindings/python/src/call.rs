//! Rust futures that asyncio polls on its own thread.
//!
//! No Rust thread ever enters the interpreter: a waker only writes to a socket. So nothing races with the
//! interpreter's exit, and cancelling a call drops its future before it can take a message.

use std::collections::BTreeSet;
use std::io::{self, Read, Write};
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::net::UnixStream;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Wake, Waker};

use pyo3::IntoPyObjectExt;
use pyo3::prelude::*;

use crate::convert::{Object, invalid};

type Boxed = Pin<Box<dyn Future<Output = Object> + Send>>;

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A future that does nothing until `Worker.poll` polls it.
#[pyclass(frozen, generic, module = "tom_protocol._native")]
pub(crate) struct Call(Mutex<Option<Boxed>>);

impl Call {
    pub(crate) fn new<T: for<'py> IntoPyObject<'py>>(
        future: impl Future<Output = PyResult<T>> + Send + 'static,
    ) -> Self {
        Self(Mutex::new(Some(Box::pin(async {
            let value = future.await?;
            Python::attach(|py| value.into_py_any(py))
        }))))
    }

    /// If the call is pending, `token` appears in `wakeups` once it can go on.
    pub(crate) fn poll(&self, wakeups: Arc<Wakeups>, token: u64) -> Poll<Object> {
        let Some(mut future) = lock(&self.0).take() else {
            return Poll::Ready(Err(invalid("the call has ended")));
        };
        let waker = Waker::from(Arc::new(TokenWaker { wakeups, token }));
        let result = future.as_mut().poll(&mut Context::from_waker(&waker));
        if result.is_pending() {
            *lock(&self.0) = Some(future);
        }
        result
    }
}

#[pymethods]
impl Call {
    fn cancel(&self) {
        lock(&self.0).take();
    }
}

/// The calls that can go on, at most one entry for each. The socket is readable while there are any.
pub(crate) struct Wakeups {
    tokens: Mutex<BTreeSet<u64>>,
    reader: UnixStream,
    writer: UnixStream,
}

impl Wakeups {
    pub(crate) fn new() -> io::Result<Self> {
        let (reader, writer) = UnixStream::pair()?;
        reader.set_nonblocking(true)?;
        Ok(Self {
            tokens: Mutex::default(),
            reader,
            writer,
        })
    }

    pub(crate) fn fileno(&self) -> RawFd {
        self.reader.as_raw_fd()
    }

    pub(crate) fn take(&self) -> BTreeSet<u64> {
        let mut tokens = lock(&self.tokens);
        let _maybe_empty = (&self.reader).read(&mut [0]);
        std::mem::take(&mut tokens)
    }
}

struct TokenWaker {
    wakeups: Arc<Wakeups>,
    token: u64,
}

impl Wake for TokenWaker {
    fn wake(self: Arc<Self>) {
        let mut tokens = lock(&self.wakeups.tokens);
        if tokens.is_empty() {
            // The socket is empty too, and its other end is open.
            let _ = (&self.wakeups.writer).write_all(&[0]);
        }
        tokens.insert(self.token);
    }
}
