//! The sans-I/O engine. `_native.pyi` documents its methods.

use std::net::SocketAddr;
use std::time::Duration;

use pyo3::prelude::*;
use pyo3::pybacked::PyBackedBytes;
use pyo3::types::PyTuple;
use tom_embed::tom_core::api::{Event, Outgoing, Record, RecordKey};
use tom_embed::tom_core::entropy::Seed;
use tom_embed::tom_core::time::{Instant, Span};
use tom_embed::{Error, Identity, Options, Output};

use crate::convert::{Object, RefusedError, array, class, duration, invalid, make, parse, score};

/// A node without I/O. The caller owns the socket, the clock and the storage.
#[pyclass(module = "tom_protocol.engine")]
pub(crate) struct Engine(Box<tom_embed::Engine>);

#[pymethods]
impl Engine {
    #[classattr]
    const MAX_PAYLOAD: usize = tom_embed::MAX_PAYLOAD;

    #[new]
    #[pyo3(signature = (secret, now, *, durable=false, open=false, leaf=false, punch=false, small=false))]
    fn new(
        secret: &[u8],
        now: f64,
        durable: bool,
        open: bool,
        leaf: bool,
        punch: bool,
        small: bool,
    ) -> PyResult<Self> {
        let mut options = Options::default();
        options.durable = durable;
        options.open = open;
        options.leaf = leaf;
        options.punch = punch;
        options.small = small;
        let identity = Identity::from_seed(array("a secret", secret)?);
        let seed = Seed::new(tom_host::random().map_err(std::io::Error::other)?);
        let engine = tom_embed::Engine::new(identity, options, &seed, instant(now)?);
        Ok(Self(Box::new(engine.map_err(raised)?)))
    }

    #[getter]
    fn address(&self) -> String {
        self.0.address().to_string()
    }

    fn role(&mut self) -> &'static str {
        self.0.role().name()
    }

    fn score(&mut self, py: Python<'_>) -> Object {
        score(py, self.0.score())
    }

    fn deadline(&self) -> Option<f64> {
        Some(Duration::from_millis(self.0.deadline()?.as_millis()).as_secs_f64())
    }

    fn clock(&mut self, now: f64, unix_time: f64) -> PyResult<()> {
        self.0
            .clock(instant(now)?, millis(unix_time)?)
            .map_err(raised)
    }

    fn restore(&mut self, now: f64, key: &[u8], version: u32, data: &[u8]) -> PyResult<()> {
        let record = Record {
            key: record_key(key)?,
            version,
            bytes: data,
        };
        self.0.restore(instant(now)?, record).map_err(raised)
    }

    fn advertise(&mut self, now: f64, at: Vec<Bound<'_, PyTuple>>) -> PyResult<()> {
        let at = at.iter().map(socket_addr).collect::<PyResult<Vec<_>>>()?;
        self.0.advertise(instant(now)?, &at).map_err(raised)
    }

    fn peer(&mut self, now: f64, address: &str, at: Vec<Bound<'_, PyTuple>>) -> PyResult<()> {
        let at = at.iter().map(socket_addr).collect::<PyResult<Vec<_>>>()?;
        let address = parse("address", address)?;
        self.0.peer(instant(now)?, &address, &at).map_err(raised)
    }

    fn packet(
        &mut self,
        now: f64,
        data: PyBackedBytes,
        source: &Bound<'_, PyTuple>,
    ) -> PyResult<()> {
        let (now, source) = (instant(now)?, socket_addr(source)?);
        self.0
            .packet(now, source, &mut data.to_vec())
            .map_err(raised)
    }

    fn tick(&mut self, now: f64) -> PyResult<()> {
        self.0.tick(instant(now)?).map_err(raised)
    }

    #[pyo3(signature = (now, to, data, *, lifetime=None, priority="normal"))]
    fn send(
        &mut self,
        now: f64,
        to: &str,
        data: PyBackedBytes,
        lifetime: Option<f64>,
        priority: &str,
    ) -> PyResult<[u8; 16]> {
        let message = Outgoing::new(parse("address", to)?, &data)
            .lifetime(lifetime.map(millis).transpose()?.map(Span::from_millis))
            .class(class(priority)?);
        Ok(self.0.send(instant(now)?, message).map_err(raised)?.0)
    }

    fn done(&mut self, now: f64, id: &[u8]) -> PyResult<()> {
        self.0
            .done(instant(now)?, array("an id", id)?)
            .map_err(raised)
    }

    #[pyo3(signature = (now, key, version, *, ok=true))]
    fn stored(&mut self, now: f64, key: &[u8], version: u32, ok: bool) -> PyResult<()> {
        let (now, key) = (instant(now)?, record_key(key)?);
        self.0.stored(now, key, version, ok).map_err(raised)
    }

    fn poll(&mut self, py: Python<'_>) -> Object {
        let Some((output, data)) = self.0.poll() else {
            return Ok(py.None());
        };
        match output {
            Output::Packet {
                to: SocketAddr::V4(to),
            } => make(py, "Packet", (data, (to.ip().to_string(), to.port()))),
            Output::Packet {
                to: SocketAddr::V6(to),
            } => {
                let to = (to.ip().to_string(), to.port(), 0, to.scope_id());
                make(py, "Packet", (data, to))
            }
            Output::Message {
                id,
                from,
                in_session,
            } => make(py, "Message", (id, from.to_string(), data, in_session)),
            Output::Event(it) => event(py, it),
            Output::Store {
                key,
                version,
                expires,
            } => {
                let expires = expires.map(|it| it.as_secs());
                make(py, "Store", (key.to_bytes(), version, data, expires))
            }
            Output::Forget { key } => make(py, "Forget", (key.to_bytes(),)),
        }
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the type can grow")]
fn event(py: Python<'_>, event: Event) -> Object {
    match event {
        Event::Message { id, state } => make(py, "StateChanged", (id.0, state.name())),
        Event::Neighbour { peer, .. } => make(py, "Neighbour", (peer.to_string(), true)),
        Event::NeighbourGone { peer } => make(py, "Neighbour", (peer.to_string(), false)),
        _ => make(py, "Notice", (event.name(), format!("{event:?}"))),
    }
}

/// Rounds to the nearest millisecond, so that a deadline is still due after its way through a float.
fn millis(seconds: f64) -> PyResult<u64> {
    let rounded = duration(seconds)?.saturating_add(Duration::from_micros(500));
    u64::try_from(rounded.as_millis()).map_err(|_| invalid("the time is too large"))
}

fn instant(seconds: f64) -> PyResult<Instant> {
    millis(seconds).map(Instant::from_millis)
}

fn record_key(bytes: &[u8]) -> PyResult<RecordKey> {
    RecordKey::from_bytes(array("a key", bytes)?).ok_or_else(|| invalid(Error::BadRecord))
}

/// Reads an address of the module `socket`.
fn socket_addr(tuple: &Bound<'_, PyTuple>) -> PyResult<SocketAddr> {
    let (host, port, _flow, scope): (String, u16, u32, u32) = if tuple.len() == 4 {
        tuple.extract()?
    } else {
        tuple.extract().map(|(host, port)| (host, port, 0, 0))?
    };
    let mut addr = SocketAddr::new(parse("host", &host)?, port);
    if let SocketAddr::V6(addr) = &mut addr {
        addr.set_scope_id(scope);
    }
    Ok(addr)
}

fn raised(error: Error) -> PyErr {
    let reason = match error {
        Error::Busy => "busy",
        Error::Full => "full",
        Error::NoClock => "no_clock",
        Error::Order => "order",
        Error::TooLong | Error::OwnAddress | Error::UnknownId | Error::BadRecord | Error::Range => {
            return invalid(error);
        }
    };
    RefusedError::new_err((error.to_string(), reason))
}
