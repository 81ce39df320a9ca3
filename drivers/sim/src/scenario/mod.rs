//! Scenarios: the file format, a builder, and their expansion into external events.

#[cfg(tools)]
mod action;
mod behaviour;
#[cfg(tools)]
mod builder;
mod carrier;
#[cfg(tools)]
mod churn;
pub mod deed;
mod defaults;
pub mod dist;
pub(crate) mod error;
#[cfg(tools)]
mod expand;
#[cfg(tools)]
mod explain;
#[cfg(tools)]
mod fault;
#[cfg(tools)]
mod files;
#[cfg(tools)]
mod fleet;
mod format;
pub mod graph;
#[cfg(tools)]
mod hunt;
#[cfg(tools)]
mod hybrid;
pub(crate) mod line;
pub mod model;
pub mod names;
#[cfg(tools)]
mod node;
#[cfg(tools)]
mod overlap;
#[cfg(tools)]
pub(crate) mod parse;
#[cfg(tools)]
mod path;
#[cfg(tools)]
mod plan;
#[cfg(tools)]
mod readers;
#[cfg(tools)]
mod request_name;
#[cfg(tools)]
mod sessions;
#[cfg(tools)]
mod table;
#[cfg(tools)]
mod times;
#[cfg(tools)]
mod traces;
#[cfg(tools)]
mod traffic;
#[cfg(tools)]
mod twins;
pub(crate) mod units;
#[cfg(tools)]
mod valid;
#[cfg(tools)]
pub(crate) mod vary;
#[cfg(tools)]
mod warnings;

#[cfg(test)]
pub(crate) mod tests;

#[cfg(tools)]
pub use action::{Action, Settings};
pub use behaviour::Behaviour;
#[cfg(tools)]
pub use builder::Builder;
pub(crate) use carrier::{CarrierEntry, Medium};
pub use deed::{Deed, External};
pub use error::ScenarioError;
#[cfg(tools)]
pub(crate) use expand::assign;
#[cfg(tools)]
pub use expand::{Schedule, expand};
#[cfg(tools)]
pub use explain::explain;
#[cfg(tools)]
pub use files::Files;
#[cfg(tools)]
pub(crate) use fleet::Fleet;
#[cfg(tools)]
pub(crate) use hunt::{FAULTS, HUNT_NODES, HuntOptions, kind_name};
#[cfg(tools)]
pub(crate) use hybrid::HybridOptions;
pub use line::{LineError, read_externals};
pub use model::Scenario;
#[cfg(tools)]
pub(crate) use node::NodeEntry;
#[cfg(tools)]
pub(crate) use overlap::{Origin, Overlaps};
#[cfg(tools)]
pub use parse::parse;
#[cfg(tools)]
pub(crate) use path::{CapacityModel, PathEntry};
#[cfg(tools)]
pub use plan::{EngineOptions, Event, Plan};
#[cfg(tools)]
pub use readers::{Contact, Matrix, Point, UpDown, Write};
#[cfg(tools)]
pub use request_name::RequestName;
#[cfg(tools)]
pub(crate) use sessions::SessionsEntry;
#[cfg(tools)]
pub(crate) use traffic::friendships;
#[cfg(tools)]
pub(crate) use twins::{Change, Play};
#[cfg(tools)]
pub(crate) use warnings::warnings;
