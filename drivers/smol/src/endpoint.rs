//! All Noise links of one UDP socket, without the socket. This is [`tom_engine::noise`].

pub use tom_engine::noise::{Batch, Config, Datagram, DialError, Endpoint, Event, Path, Sending};
