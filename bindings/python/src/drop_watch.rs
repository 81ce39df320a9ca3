//! Tells a loop that `break` has left from one that an exception has left.
//!
//! Python says nothing of that to an iterator, and hides the exception from `__del__`. But the interpreter drops the
//! iterator of a `for` while the exception is still set, and a native destructor sees it.

use pyo3::prelude::*;

/// When it is dropped, it calls its function with whether an exception is under way.
#[pyclass(frozen, module = "tom_protocol._native")]
pub(crate) struct DropWatch(Py<PyAny>);

#[pymethods]
impl DropWatch {
    #[new]
    const fn new(on_drop: Py<PyAny>) -> Self {
        Self(on_drop)
    }
}

impl Drop for DropWatch {
    fn drop(&mut self) {
        Python::try_attach(|py| {
            let exception = PyErr::take(py);
            if let Err(error) = self.0.call1(py, (exception.is_some(),)) {
                error.write_unraisable(py, None);
            }
            if let Some(exception) = exception {
                exception.restore(py);
            }
        });
    }
}
