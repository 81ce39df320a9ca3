//! Reads the dataclass `Carrier`.

use pyo3::prelude::*;
use tom_embed::tom_core::time::Span;
use tom_embed::{CarrierOptions, Medium};

use crate::convert::{invalid, parse};
use crate::engine::millis;

/// The fields of a `Carrier`.
#[derive(FromPyObject)]
pub(crate) struct Described {
    medium: String,
    longest: Option<i64>,
    bytes_per_second: Option<i64>,
    round_trip: f64,
    metered: bool,
    gateway: bool,
    peer: Option<String>,
}

impl Described {
    /// For asyncio's streams, which would join and split packets.
    pub(crate) fn to_stream(&self) -> PyResult<tom::Carrier> {
        let options = self.to_options()?;
        if options.medium == Medium::Packets {
            return Err(invalid(
                "a stream does not keep packets apart; use the medium bytes, or an Engine",
            ));
        }
        options.to_carrier().map_err(invalid)
    }

    pub(crate) fn to_options(&self) -> PyResult<CarrierOptions> {
        let mut options = CarrierOptions::default();
        options.medium = match self.medium.as_str() {
            "bytes" => Medium::Bytes,
            "packets" => Medium::Packets,
            "bus" => Medium::Bus,
            _ => return Err(invalid("the medium is bytes, packets or bus")),
        };
        options.longest = positive("longest", self.longest)?;
        options.bytes_per_second = positive("bytes_per_second", self.bytes_per_second)?;
        options.round_trip = Span::from_millis(millis(self.round_trip)?);
        options.metered = self.metered;
        options.gateway = self.gateway;
        let peer = self.peer.as_deref();
        options.peer = peer.map(|text| parse("address", text)).transpose()?;
        Ok(options)
    }
}

/// The options write "not given" as 0.
fn positive(name: &str, number: Option<i64>) -> PyResult<u32> {
    let Some(number) = number else {
        return Ok(0);
    };
    let valid = u32::try_from(number).ok().filter(|number| *number > 0);
    valid.ok_or_else(|| invalid(format!("{name} cannot be {number}")))
}
