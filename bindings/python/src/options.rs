//! The arguments of `Client`, as a [`Builder`].

use std::path::PathBuf;

use pyo3::prelude::*;
use pyo3::pybacked::PyBackedBytes;
use tom::{Builder, Client, Connectivity, Identity};

use crate::convert::{StartError, array, parse, parse_invite};

#[derive(FromPyObject)]
#[pyo3(from_item_all)]
pub(crate) struct Options {
    pub(crate) data: Option<PathBuf>,
    secret: Option<PyBackedBytes>,
    listen: Option<String>,
    noise: Option<String>,
    advertise: Option<Vec<String>>,
    join: Vec<String>,
    seeds: Vec<String>,
    peers: Vec<String>,
    open: Option<bool>,
    name: Option<String>,
    lan: bool,
    strict: bool,
    hybrid_only: bool,
    meet: Option<bool>,
    dht_routers: Vec<String>,
}

impl Options {
    pub(crate) fn builder(self) -> PyResult<Builder> {
        let connectivity = Connectivity::default().strict(self.strict);
        let mut builder = Client::builder()
            .lan(self.lan)
            .connectivity(connectivity)
            .hybrid_only(self.hybrid_only)
            .meet(self.meet == Some(true))
            .dht_as_saved(self.meet.is_none());
        for router in self.dht_routers {
            builder = builder.dht_router(router);
        }
        if let Some(secret) = self.secret {
            builder = builder.identity(Identity::from_seed(array("a secret", &secret)?));
        }
        if let Some(addr) = self.listen {
            builder = builder.listen(parse("listen", &addr)?);
        }
        if let Some(addr) = self.noise {
            builder = builder.noise(parse("noise", &addr)?);
        }
        if let Some(addrs) = self.advertise {
            let addrs = addrs.iter().map(|addr| parse("advertise", addr));
            builder = builder.advertise(addrs.collect::<PyResult<_>>()?);
        }
        for invite in self.join {
            builder = builder.join(parse_invite("invite", &invite)?);
        }
        for seed in self.seeds {
            builder = builder.seed(parse_invite("seed", &seed)?);
        }
        for peer in self.peers {
            builder = builder.peer(parse_invite("peer", &peer)?);
        }
        if let Some(open) = self.open {
            builder = builder.open(open);
        }
        if let Some(name) = self.name {
            builder = builder.name(name);
        }
        if let Some(data) = self.data {
            let unusable = |why| format!("cannot use the folder {}: {why}", data.display());
            tom::private_dir(&data).map_err(|why| StartError::new_err(unusable(why)))?;
            builder = builder.store(data.join("store")).data(data);
        }
        Ok(builder)
    }
}
