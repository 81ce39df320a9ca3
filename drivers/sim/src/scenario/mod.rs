//! Scenarios: the file format, a builder, and their expansion into external events.

mod action;
mod behaviour;
mod builder;
mod churn;
pub mod deed;
mod defaults;
pub mod dist;
pub(crate) mod error;
mod expand;
mod explain;
mod fault;
mod files;
mod fleet;
mod format;
pub mod graph;
mod hunt;
mod hybrid;
pub(crate) mod line;
pub mod model;
pub mod names;
pub(crate) mod parse;
mod path;
mod plan;
mod readers;
mod request_name;
mod table;
mod times;
mod traces;
mod traffic;
pub(crate) mod units;
mod valid;
pub(crate) mod vary;
mod warnings;

#[cfg(test)]
pub(crate) mod tests;

pub use action::Action;
pub use behaviour::Behaviour;
pub use builder::Builder;
pub use deed::{Deed, External};
pub use error::ScenarioError;
pub use expand::{Schedule, expand};
pub use explain::explain;
pub use files::Files;
pub(crate) use files::decode;
pub(crate) use fleet::Fleet;
pub(crate) use hunt::HuntOptions;
pub(crate) use hybrid::HybridOptions;
pub use line::{LineError, read_externals};
pub use model::Scenario;
pub use parse::parse;
pub(crate) use path::{CapacityModel, PathEntry};
pub use plan::{EngineOptions, Event, Plan};
pub use readers::{Contact, Matrix, Point, UpDown, Write};
pub use request_name::RequestName;
pub(crate) use warnings::warnings;
