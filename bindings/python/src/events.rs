//! Events and broadcasts.

use std::sync::Arc;

use pyo3::prelude::*;
use tokio::sync::Mutex;
use tom::Error;
use tom::api::Event;

use crate::call::Call;
use crate::convert::{Object, make, raised};

#[pyclass(frozen, module = "tom_protocol._native")]
pub(crate) struct Events(pub(crate) Arc<Mutex<tom::ApiEvents>>);

#[pymethods]
impl Events {
    fn next(&self) -> Call {
        let events = self.0.clone();
        Call::new(async move {
            let next = events.lock().await.next().await.ok_or(Error::Stopped);
            Python::attach(|py| convert(py, &next.map_err(raised)?))
        })
    }
}

#[pyclass(frozen, module = "tom_protocol._native")]
pub(crate) struct Broadcasts(pub(crate) Arc<Mutex<tom::Broadcasts>>);

#[pymethods]
impl Broadcasts {
    fn next(&self) -> Call {
        let broadcasts = self.0.clone();
        Call::new(async move {
            let next = broadcasts.lock().await.next().await.ok_or(Error::Stopped);
            let tom::Broadcast {
                bytes, neighbour, ..
            } = next.map_err(raised)?;
            Python::attach(|py| make(py, "Broadcast", (bytes, neighbour.to_string())))
        })
    }
}

#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "`Notice` carries all others"
)]
pub(crate) fn convert(py: Python<'_>, event: &Event) -> Object {
    match event {
        Event::Message { id, state, .. } => make(py, "StateChanged", (id.0, state.0.name())),
        Event::NeighbourUp { peer, .. } => make(py, "Neighbour", (peer.to_string(), true)),
        Event::NeighbourDown { peer, .. } => make(py, "Neighbour", (peer.to_string(), false)),
        _ => {
            let detail = format!("{event:?}");
            let variant = detail.split(' ').next();
            make(py, "Notice", (variant, &detail, event.to_json()))
        }
    }
}
