//! The native part of `tom_sim.Sim`. Requests, replies, events and faults cross as JSON.

use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use pyo3::exceptions::PyValueError;
use pyo3::import_exception;
use pyo3::prelude::*;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tom_engine::Setup;
use tom_engine::api::{Hex, Id, Request, RequestId, reply};
use tom_sim::sim::{self, Error, Event};
use tom_sim::time::{Span, Time};

import_exception!(tom_sim._errors, SimError);
import_exception!(tom_sim._errors, Violation);

#[pyclass(frozen)]
pub(crate) struct Sim(Mutex<sim::Sim>);

fn parse<T: DeserializeOwned>(json: &str) -> PyResult<T> {
    serde_json::from_str(json).map_err(|error| PyValueError::new_err(error.to_string()))
}

fn raised(error: Error) -> PyErr {
    match error {
        Error::Violation(_) => Violation::new_err(error.to_string()),
        _ => SimError::new_err(error.to_string()),
    }
}

fn to_json(sim: &sim::Sim, event: Event) -> Value {
    match event {
        Event::Message(message) => json!({
            "event": "received",
            "id": Id(message.id),
            "from": sim.node_at(message.from),
            "port": message.port.number(),
            "hex": Hex(message.payload),
        }),
        Event::Reply(id, result) => {
            let reply = match result {
                Ok(reply) => json!(reply),
                Err(error) => json!(reply::Error::from(&error)),
            };
            json!({ "event": "reply", "request": id.0, "reply": reply })
        }
        Event::Report(event) => json!(event),
        Event::Broadcast(payload) => json!({ "event": "broadcast", "hex": Hex(payload) }),
        _ => json!({ "event": "unknown" }),
    }
}

impl Sim {
    /// Makes a call without the GIL.
    fn call<T: Send>(
        &self,
        py: Python<'_>,
        call: impl FnOnce(&mut sim::Sim) -> Result<T, Error> + Send,
    ) -> PyResult<T> {
        let result = py.detach(|| call(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner)));
        result.map_err(raised)
    }
}

#[pymethods]
impl Sim {
    #[new]
    fn new(seed: u64) -> Self {
        Self(Mutex::new(sim::Sim::new(seed)))
    }

    #[staticmethod]
    #[pyo3(signature = (text, seed, data, name))]
    fn from_scenario(
        py: Python<'_>,
        text: &str,
        seed: u64,
        data: Option<PathBuf>,
        name: &str,
    ) -> PyResult<Self> {
        let suite = None;
        let loaded = crate::Asked {
            text,
            suite,
            data,
            name,
        }
        .load(py)?;
        let sim = py.detach(|| sim::Sim::from_scenario(&loaded, seed));
        Ok(Self(Mutex::new(sim.map_err(raised)?)))
    }

    fn run_for(&self, py: Python<'_>, span_ns: u64) -> PyResult<()> {
        self.call(py, |sim| sim.run_for(Span(span_ns)))
    }

    fn record(&self, py: Python<'_>, limit: usize) -> PyResult<()> {
        self.call(py, |sim| {
            sim.record(limit);
            Ok(())
        })
    }

    fn outcome(&self, py: Python<'_>) -> PyResult<String> {
        self.call(py, |sim| Ok(json!(sim.outcome()).to_string()))
    }

    fn tables(&self, py: Python<'_>) -> PyResult<String> {
        let tables = self.call(py, |sim| Ok(sim.tables()))?;
        serde_json::to_string(&tables).map_err(|error| PyValueError::new_err(error.to_string()))
    }

    fn view(&self, py: Python<'_>) -> PyResult<String> {
        self.call(py, sim::Sim::view)
    }

    fn now_ns(&self, py: Python<'_>) -> PyResult<u64> {
        self.call(py, |sim| Ok(sim.now().0))
    }

    fn add_node(&self, py: Python<'_>, device: &str, nat: &str) -> PyResult<u32> {
        let setup = match device {
            "computer" => Setup::native(),
            "phone" => Setup::native().phone(),
            "server" => Setup::native().server(),
            _ => return Err(PyValueError::new_err("device: computer, phone or server")),
        };
        let nat = parse(nat)?;
        self.call(py, |sim| sim.add_node_with(setup, nat))
    }

    fn address(&self, py: Python<'_>, node: u32) -> PyResult<String> {
        self.call(py, |sim| Ok(sim.address(node)?.to_string()))
    }

    fn join(&self, py: Python<'_>, node: u32, inviter: u32) -> PyResult<()> {
        self.call(py, |sim| sim.join(node, inviter))
    }

    fn send(&self, py: Python<'_>, from: u32, to: u32, payload: &[u8]) -> PyResult<String> {
        let id = self.call(py, |sim| sim.send(from, to, payload))?;
        Ok(Id::from(id).to_string())
    }

    fn request(&self, py: Python<'_>, node: u32, request: &str) -> PyResult<u64> {
        let request: Request = parse(request)?;
        self.call(py, |sim| Ok(sim.request(node, request)?.0))
    }

    fn wait_for(&self, py: Python<'_>, request: u64) -> PyResult<String> {
        let reply = self.call(py, |sim| sim.wait_for(RequestId(request)))?;
        Ok(json!(reply).to_string())
    }

    fn inject(&self, py: Python<'_>, fault: &str) -> PyResult<()> {
        let fault = parse(fault)?;
        self.call(py, |sim| sim.inject(fault))
    }

    fn next_event(&self, py: Python<'_>, until_ns: u64) -> PyResult<Option<(u32, String)>> {
        self.call(py, |sim| {
            let next = sim.next_event(Time(until_ns))?;
            Ok(next.map(|(node, event)| (node, to_json(sim, event).to_string())))
        })
    }

    fn create_file(&self, py: Python<'_>, node: u32, size: u64) -> PyResult<String> {
        self.call(py, |sim| sim.create_file(node, size))
    }

    fn has_file(&self, py: Python<'_>, node: u32, path: &str) -> PyResult<bool> {
        self.call(py, |sim| Ok(sim.has_file(node, path)))
    }
}
