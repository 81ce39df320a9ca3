//! Scenarios: the file format, a builder, and their expansion into external events.

#[cfg(feature = "tools")]
mod action;
mod behaviour;
#[cfg(feature = "tools")]
mod builder;
mod carrier;
#[cfg(feature = "tools")]
mod churn;
pub mod deed;
mod defaults;
pub mod dist;
pub(crate) mod error;
#[cfg(feature = "tools")]
mod expand;
#[cfg(feature = "tools")]
mod explain;
#[cfg(feature = "tools")]
mod fault;
#[cfg(feature = "tools")]
mod files;
#[cfg(feature = "tools")]
mod fleet;
mod format;
pub mod graph;
#[cfg(feature = "tools")]
mod hunt;
#[cfg(feature = "tools")]
mod hybrid;
pub(crate) mod line;
pub mod model;
pub mod names;
#[cfg(feature = "tools")]
mod node;
#[cfg(feature = "tools")]
mod overlap;
#[cfg(feature = "tools")]
pub(crate) mod parse;
#[cfg(feature = "tools")]
mod path;
#[cfg(feature = "tools")]
mod plan;
#[cfg(feature = "tools")]
mod readers;
#[cfg(feature = "tools")]
mod request_name;
#[cfg(feature = "tools")]
mod sessions;
#[cfg(feature = "tools")]
mod table;
#[cfg(feature = "tools")]
mod times;
#[cfg(feature = "tools")]
mod traces;
#[cfg(feature = "tools")]
mod traffic;
#[cfg(feature = "tools")]
mod twins;
pub(crate) mod units;
#[cfg(feature = "tools")]
mod valid;
#[cfg(feature = "tools")]
pub(crate) mod vary;
#[cfg(feature = "tools")]
mod warnings;

#[cfg(test)]
pub(crate) mod tests;

#[cfg(feature = "tools")]
pub use action::{Action, Settings};
pub use behaviour::Behaviour;
#[cfg(feature = "tools")]
pub use builder::Builder;
pub(crate) use carrier::{CarrierEntry, Medium};
pub use deed::{Deed, External};
pub use error::ScenarioError;
#[cfg(feature = "tools")]
pub(crate) use expand::assign;
#[cfg(feature = "tools")]
pub use expand::{Schedule, expand};
#[cfg(feature = "tools")]
pub use explain::explain;
#[cfg(feature = "tools")]
pub use files::Files;
#[cfg(feature = "tools")]
pub(crate) use fleet::Fleet;
#[cfg(feature = "tools")]
pub(crate) use hunt::{FAULTS, HUNT_NODES, HuntOptions, kind_name};
#[cfg(feature = "tools")]
pub(crate) use hybrid::HybridOptions;
pub use line::{LineError, read_externals};
pub use model::Scenario;
#[cfg(feature = "tools")]
pub(crate) use node::NodeEntry;
#[cfg(feature = "tools")]
pub(crate) use overlap::{Origin, Overlaps};
#[cfg(feature = "tools")]
pub use parse::parse;
#[cfg(feature = "tools")]
pub(crate) use path::{CapacityModel, PathEntry};
#[cfg(feature = "tools")]
pub use plan::{EngineOptions, Event, Plan};
#[cfg(feature = "tools")]
pub use readers::{Contact, Matrix, Point, UpDown, Write};
#[cfg(feature = "tools")]
pub use request_name::RequestName;
#[cfg(feature = "tools")]
pub(crate) use sessions::SessionsEntry;
#[cfg(feature = "tools")]
pub(crate) use traffic::friendships;
#[cfg(feature = "tools")]
pub(crate) use twins::{Change, Play};
#[cfg(feature = "tools")]
pub(crate) use warnings::warnings;
