//! Values and errors on their way between Rust and Python.
//!
//! Nothing here runs Python code after the import. At exit, CPython before 3.14 unwinds a daemon thread that does,
//! and unwinding through Rust that way aborts the process.

use std::fmt::Display;
use std::str::FromStr;
use std::time::Duration;

use pyo3::import_exception;
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;
use pyo3::{BoundObject, types::PyTuple};
use tom::api::Code;
use tom::{Class, Error, Refusal};

import_exception!(tom_protocol._errors, ClosedError);
import_exception!(tom_protocol._errors, InvalidError);
import_exception!(tom_protocol._errors, RefusedError);
import_exception!(tom_protocol._errors, StartError);

pub(crate) type Object = PyResult<Py<PyAny>>;

/// Imports the classes that later calls need.
pub(crate) fn prepare(py: Python<'_>) -> PyResult<()> {
    py.get_type::<ClosedError>();
    py.get_type::<InvalidError>();
    py.get_type::<RefusedError>();
    py.get_type::<StartError>();
    types(py).map(drop)
}

fn types(py: Python<'_>) -> PyResult<&Bound<'_, PyModule>> {
    static TYPES: PyOnceLock<Py<PyModule>> = PyOnceLock::new();
    let import = || py.import("tom_protocol._types").map(Bound::unbind);
    Ok(TYPES.get_or_try_init(py, import)?.bind(py))
}

/// Makes an instance of a dataclass in `_types.py`, as its `__init__` would.
pub(crate) fn make<'py>(
    py: Python<'py>,
    class: &str,
    fields: impl IntoPyObject<'py, Target = PyTuple, Error = PyErr>,
) -> Object {
    let (object, class) = (py.get_type::<PyAny>(), types(py)?.getattr(class)?);
    let instance = object.call_method1("__new__", (&class,))?;
    let names = class.getattr("__match_args__")?.try_iter()?;
    for (name, value) in names.zip(fields.into_pyobject(py)?.into_bound()) {
        object.call_method1("__setattr__", (&instance, name?, value))?;
    }
    Ok(instance.unbind())
}

pub(crate) fn score(py: Python<'_>, score: tom::Score) -> Object {
    make(
        py,
        "Score",
        (
            score.given,
            score.taken,
            score.balance,
            score.standing,
            score.probation,
            score.relay_standing,
        ),
    )
}

pub(crate) fn invalid(why: impl Display) -> PyErr {
    InvalidError::new_err(why.to_string())
}

pub(crate) fn parse<T: FromStr<Err: Display>>(what: &str, text: &str) -> PyResult<T> {
    text.parse()
        .map_err(|why| invalid(format!("{what} {text:?}: {why}")))
}

/// As [`parse`], for an invite or a peer, whose faults have a code of their own.
pub(crate) fn parse_invite<T: FromStr<Err: Display>>(what: &str, text: &str) -> PyResult<T> {
    text.parse().map_err(|why| {
        InvalidError::new_err((format!("{what} {text:?}: {why}"), Code::BadInvite.name()))
    })
}

pub(crate) fn array<const N: usize>(what: &str, bytes: &[u8]) -> PyResult<[u8; N]> {
    let wrong = |_| invalid(format!("{what} has {N} bytes, not {}", bytes.len()));
    bytes.try_into().map_err(wrong)
}

pub(crate) fn duration(seconds: f64) -> PyResult<Duration> {
    Duration::try_from_secs_f64(seconds).map_err(invalid)
}

pub(crate) fn class(priority: &str) -> PyResult<Class> {
    match priority {
        "interactive" => Ok(Class::Interactive),
        "normal" => Ok(Class::Normal),
        "bulk" => Ok(Class::Bulk),
        _ => Err(invalid("the priority is interactive, normal or bulk")),
    }
}

/// The exception for an error of a running node.
#[expect(clippy::wildcard_enum_match_arm, reason = "the type can grow")]
pub(crate) fn raised(error: Error) -> PyErr {
    let code = error.code().name();
    let reason = match error {
        Error::Stopped => return ClosedError::new_err(error.to_string()),
        Error::Refused(Refusal::Misuse(_)) => {
            return InvalidError::new_err((error.to_string(), code));
        }
        Error::Request(ref why) if why.is_input() => {
            return InvalidError::new_err((error.to_string(), code));
        }
        Error::Refused(Refusal::Backpressure) => "busy",
        Error::Refused(Refusal::NoClock) => "no_clock",
        Error::Refused(Refusal::Full(_)) | Error::TooManyPeers => "full",
        _ => "other",
    };
    RefusedError::new_err((error.to_string(), reason, code))
}
