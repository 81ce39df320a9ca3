//! The native part of the Python package `tom_protocol`. `python/tom_protocol/_native.pyi` declares its types.
#![cfg(unix)]

mod call;
mod carrier;
mod client;
mod convert;
mod drop_watch;
mod engine;
mod events;
mod line;
mod options;
mod worker;

#[pyo3::pymodule(gil_used = true)]
mod _native {
    use pyo3::prelude::*;

    #[pymodule_export]
    use crate::{
        call::Call,
        client::{Held, Node, Progress, port_number},
        drop_watch::DropWatch,
        engine::Engine,
        events::{Broadcasts, Events},
        line::Line,
        worker::Worker,
    };

    #[pymodule_init]
    fn init(module: &Bound<'_, PyModule>) -> PyResult<()> {
        crate::convert::prepare(module.py())
    }
}
