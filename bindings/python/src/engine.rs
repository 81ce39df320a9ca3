//! The sans-I/O engine. `_native.pyi` documents its methods.

use std::net::SocketAddr;
use std::time::Duration;

use pyo3::prelude::*;
use pyo3::pybacked::PyBackedBytes;
use pyo3::types::PyTuple;
use tom::api::Code;
use tom_embed::tom_core::api::Outgoing;
use tom_embed::tom_core::config::Name;
use tom_embed::tom_core::time::{Instant, Span, UnixTime};
use tom_embed::tom_engine::{CarrierId, Output, StoreKey, api};
use tom_embed::{Error, Identity, Options, Polled};

use crate::carrier::Described;
use crate::convert::{Object, RefusedError, array, class, duration, invalid, make, parse, score};
use crate::events;

/// A node without I/O. The caller owns the socket, the clock and the storage.
#[pyclass(subclass, module = "tom_protocol._native")]
pub(crate) struct Engine {
    inner: Box<tom_embed::Engine>,
}

#[pymethods]
impl Engine {
    #[classattr]
    const MAX_PAYLOAD: usize = tom_embed::MAX_PAYLOAD;
    #[classattr]
    const MAX_LONG_PAYLOAD: usize = tom_embed::MAX_LONG_PAYLOAD;

    #[new]
    #[pyo3(signature = (
        secret, now, *, member=true, name=None, durable=false, open=None, leaf=false, punch=None, small=false,
        hybrid_only=false
    ))]
    #[expect(
        clippy::too_many_arguments,
        reason = "in Python they have names and defaults"
    )]
    fn new(
        secret: &[u8],
        now: f64,
        member: bool,
        name: Option<&str>,
        durable: bool,
        open: Option<bool>,
        leaf: bool,
        punch: Option<bool>,
        small: bool,
        hybrid_only: bool,
    ) -> PyResult<Self> {
        if !member {
            return Err(invalid(
                "every engine is a member; drop `member`, and pass open=False and punch=False to keep it to its peers",
            ));
        }
        let mut options = Options::default();
        options.name = name.map(claimed_name).transpose()?;
        options.durable = durable;
        options.closed = open == Some(false);
        options.leaf = leaf;
        options.no_punch = punch == Some(false);
        options.small = small;
        options.hybrid_only = hybrid_only;
        let identity = Identity::from_seed(array("a secret", secret)?);
        let seed = tom_host::seed().map_err(std::io::Error::other)?;
        let engine = tom_embed::Engine::new(identity, options, &seed, instant(now)?);
        Ok(Self {
            inner: Box::new(engine.map_err(raised)?),
        })
    }

    #[getter]
    fn address(&self) -> String {
        self.inner.address().to_string()
    }

    fn role(&mut self) -> &'static str {
        self.inner.role().name()
    }

    fn score(&mut self, py: Python<'_>) -> Object {
        score(py, self.inner.score())
    }

    fn deadline(&self) -> Option<f64> {
        Some(Duration::from_millis(self.inner.deadline()?.as_millis()).as_secs_f64())
    }

    fn clock(&mut self, now: f64, unix_time: f64) -> PyResult<()> {
        self.inner
            .clock(instant(now)?, millis(unix_time)?)
            .map_err(raised)
    }

    fn restore(&mut self, now: f64, key: &[u8], version: u32, data: &[u8]) -> PyResult<()> {
        let (now, key) = (instant(now)?, store_key(key)?);
        self.inner.restore(now, key, version, data).map_err(raised)
    }

    fn advertise(&mut self, now: f64, at: Vec<Bound<'_, PyTuple>>) -> PyResult<()> {
        let at = at.iter().map(socket_addr).collect::<PyResult<Vec<_>>>()?;
        self.inner.advertise(instant(now)?, &at).map_err(raised)
    }

    fn peer(&mut self, now: f64, address: &str, at: Vec<Bound<'_, PyTuple>>) -> PyResult<()> {
        let at = at.iter().map(socket_addr).collect::<PyResult<Vec<_>>>()?;
        let address = parse("address", address)?;
        self.inner
            .peer(instant(now)?, &address, &at)
            .map_err(raised)
    }

    fn packet(
        &mut self,
        now: f64,
        data: PyBackedBytes,
        source: &Bound<'_, PyTuple>,
    ) -> PyResult<()> {
        let (now, source) = (instant(now)?, socket_addr(source)?);
        self.inner
            .packet(now, source, &mut data.to_vec())
            .map_err(raised)
    }

    fn attach(&mut self, now: f64, carrier: Described) -> PyResult<u32> {
        let attached = self.inner.attach(instant(now)?, carrier.to_options()?);
        Ok(attached.map_err(invalid)?.0)
    }

    fn carrier_input(&mut self, now: f64, id: u32, data: PyBackedBytes) -> PyResult<()> {
        self.inner
            .carrier_input(instant(now)?, CarrierId(id), &data)
            .map_err(invalid)
    }

    #[pyo3(signature = (now, id, limit=None))]
    fn carrier_output(
        &mut self,
        now: f64,
        id: u32,
        limit: Option<usize>,
    ) -> PyResult<Option<&[u8]>> {
        self.inner
            .carrier_output(instant(now)?, CarrierId(id), limit.unwrap_or(usize::MAX))
            .map_err(invalid)
    }

    fn detach(&mut self, now: f64, id: u32) -> PyResult<()> {
        self.inner
            .detach(instant(now)?, CarrierId(id))
            .map_err(invalid)
    }

    fn tick(&mut self, now: f64) -> PyResult<()> {
        self.inner.tick(instant(now)?).map_err(raised)
    }

    fn announce_stop(&mut self, now: f64) -> PyResult<()> {
        self.inner.announce_stop(instant(now)?).map_err(raised)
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
        self.inner.send(instant(now)?, message).map_err(raised)
    }

    #[pyo3(name = "_call")]
    fn call(&mut self, now: f64, json: &str) -> PyResult<u64> {
        let id = self
            .inner
            .call(instant(now)?, json.as_bytes())
            .map_err(raised)?;
        Ok(id.0)
    }

    fn done(&mut self, now: f64, id: &[u8]) -> PyResult<()> {
        self.inner
            .done(instant(now)?, array("an id", id)?)
            .map_err(raised)
    }

    #[pyo3(signature = (now, key, version, *, ok=true))]
    fn stored(&mut self, now: f64, key: &[u8], version: u32, ok: bool) -> PyResult<()> {
        let (now, key) = (instant(now)?, store_key(key)?);
        self.inner.stored(now, key, version, ok).map_err(raised)
    }

    fn poll(&mut self, py: Python<'_>) -> Object {
        while let Some(polled) = self.inner.poll() {
            if let Some(output) = convert(py, polled) {
                return output;
            }
        }
        Ok(py.None())
    }
}

fn store_key(bytes: &[u8]) -> PyResult<StoreKey> {
    array("a key", bytes).map(StoreKey)
}

#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "the rest is for drivers with more than one socket"
)]
fn convert(py: Python<'_>, polled: Polled) -> Option<Object> {
    let output = match polled {
        Polled::Packet(to, data) => return Some(packet(py, to, &data)),
        Polled::Output(output) => output,
    };
    Some(match output {
        Output::Message(message) => make(
            py,
            "Message",
            (
                message.id.id_bytes(),
                message.from.to_string(),
                message.payload,
                message.in_session,
                message.late,
                message.port.number(),
                message.protection.name(),
            ),
        ),
        Output::Event(event) => events::convert(py, &event),
        Output::Broadcast {
            payload, neighbour, ..
        } => make(py, "Broadcast", (payload, neighbour.to_string())),
        Output::Reply { id, result, .. } => {
            make(py, "Reply", (id.0, api::to_json(&result), result.is_ok()))
        }
        Output::Store {
            key,
            version,
            expires,
            bytes,
            ..
        } => make(
            py,
            "Store",
            (key.0, version, &bytes[..], expires.map(UnixTime::as_secs)),
        ),
        Output::Forget(key) => make(py, "Forget", (key.0,)),
        _ => return None,
    })
}

fn packet(py: Python<'_>, to: SocketAddr, data: &[u8]) -> Object {
    let host = to.ip().to_string();
    match to {
        SocketAddr::V4(to) => make(py, "Packet", (data, (host, to.port()))),
        SocketAddr::V6(to) => make(py, "Packet", (data, (host, to.port(), 0, to.scope_id()))),
    }
}

fn claimed_name(text: &str) -> PyResult<Name> {
    Name::new(text).ok_or_else(|| invalid("a name has no control characters and 1 to 32 bytes: 16 Cyrillic letters, or 10 Chinese"))
}

/// Rounds to the nearest millisecond, so that a deadline is still due after its way through a float.
pub(crate) fn millis(seconds: f64) -> PyResult<u64> {
    let rounded = duration(seconds)?.saturating_add(Duration::from_micros(500));
    u64::try_from(rounded.as_millis()).map_err(|_| invalid("the time is too large"))
}

fn instant(seconds: f64) -> PyResult<Instant> {
    millis(seconds).map(Instant::from_millis)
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
    let (reason, code) = match error {
        Error::Busy => ("busy", Code::Busy),
        Error::Full => ("full", Code::OutboxFull),
        Error::NoClock => ("no_clock", Code::NoClock),
        Error::Order => ("order", Code::Invalid),
        Error::Retired => ("other", Code::Retired),
        Error::TooLong | Error::OwnAddress | Error::UnknownId | Error::BadRecord | Error::Range => {
            return invalid(error);
        }
    };
    RefusedError::new_err((error.to_string(), reason, code.name()))
}
