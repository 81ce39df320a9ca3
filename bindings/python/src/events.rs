//! A client's events.

use std::sync::Arc;

use pyo3::prelude::*;
use tokio::sync::Mutex;
use tom::{Error, Event, MessageState};

use crate::call::Call;
use crate::convert::{Object, make, raised};

#[pyclass(frozen, module = "tom_protocol._native")]
pub(crate) struct Events(pub(crate) Arc<Mutex<tom::Events>>);

#[pymethods]
impl Events {
    fn next(&self) -> Call {
        let events = self.0.clone();
        Call::new(async move {
            let next = events.lock().await.next().await.ok_or(Error::Stopped);
            Python::attach(|py| convert(py, next.map_err(raised)?))
        })
    }
}

fn convert(py: Python<'_>, event: Event) -> Object {
    let name = match event {
        Event::Message { id, state } => {
            return make(py, "StateChanged", (id.0, MessageState::from(state).name()));
        }
        Event::NeighbourUp { peer } => return make(py, "Neighbour", (peer.to_string(), true)),
        Event::NeighbourDown { peer } => return make(py, "Neighbour", (peer.to_string(), false)),
        Event::Kept { .. } => "Kept",
        Event::NoPrekey { .. } => "NoPrekey",
        Event::Session { .. } => "Session",
        Event::Incompatible { .. } => "Incompatible",
        Event::Twin { .. } => "Twin",
        Event::StoreFails => "StoreFails",
        Event::StoreWorks => "StoreWorks",
        Event::Bug(_) => "Bug",
        Event::Missed(_) => "Missed",
        Event::Role { .. } => "Role",
        Event::AnchorSet { .. } => "AnchorSet",
        _ => "Other",
    };
    make(py, "Notice", (name, format!("{event:?}")))
}
