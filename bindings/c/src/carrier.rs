//! Carriers: their descriptions, and why one was refused.

use std::ffi::{CString, c_int};

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_embed::tom_engine::CarrierId;
use tom_embed::{CarrierError, CarrierOptions, Medium};

use crate::errors::*;
use crate::node::State;
use crate::numbers::*;
use crate::tom_carrier;

pub(crate) fn carrier_code(error: CarrierError) -> c_int {
    match error {
        CarrierError::UnknownId => TOM_ERR_UNKNOWN_CARRIER,
        CarrierError::ShortBuffer(_) => TOM_ERR_SHORT_BUFFER,
        CarrierError::Time => TOM_ERR_RANGE,
        CarrierError::Impossible(_) | _ => TOM_ERR_CARRIER,
    }
}

fn options_of(carrier: &tom_carrier, peer: Option<PublicKey>) -> Result<CarrierOptions> {
    if carrier.flags & !(TOM_CARRIER_METERED | TOM_CARRIER_GATEWAY) != 0 {
        return Err(TOM_ERR_RANGE);
    }
    let mut options = CarrierOptions::default();
    options.medium = match carrier.medium {
        TOM_CARRIER_BYTES => Medium::Bytes,
        TOM_CARRIER_PACKETS => Medium::Packets,
        TOM_CARRIER_BUS => Medium::Bus,
        _ => return Err(TOM_ERR_RANGE),
    };
    options.longest = carrier.longest;
    options.bytes_per_second = carrier.bytes_per_second;
    options.round_trip = Span::from_millis(carrier.round_trip_ms.into());
    options.metered = carrier.flags & TOM_CARRIER_METERED != 0;
    options.gateway = carrier.flags & TOM_CARRIER_GATEWAY != 0;
    options.peer = peer;
    Ok(options)
}

impl State {
    /// `peer` is the text of the carrier's field.
    pub(crate) fn attach(
        &mut self,
        now: Instant,
        carrier: &tom_carrier,
        peer: Option<&[u8]>,
    ) -> Result<CarrierId> {
        let peer = peer.map(|text| self.addresses.key(text)).transpose()?;
        let attached = self.engine.attach(now, options_of(carrier, peer)?);
        if let Err(CarrierError::Impossible(why)) = &attached {
            self.carrier_problem = CString::new(why.as_str()).unwrap_or_default();
        }
        attached.map_err(carrier_code)
    }
}
