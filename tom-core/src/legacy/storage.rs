//! The capacities of release 0.1.

use crate::error::TableName;
use crate::storage::Capacities;

/// Declares `Limits`, with conversions that work in constants.
macro_rules! limits {
    ($($field:ident),*; $($preset:ident),*) => {
        closed_struct! {
            #[derive(Clone, Copy, Debug, PartialEq, Eq)]
            Limits => storage::Capacities { $($field: u32,)* }
        }

        impl Limits {
            $(
                #[doc = concat!("See [`Capacities::", stringify!($preset), "`].")]
                #[must_use]
                pub const fn $preset() -> Self {
                    Self::of(Capacities::$preset())
                }
            )*

            pub(crate) const fn of(new: Capacities) -> Self {
                Self { $($field: new.$field),* }
            }

            const fn upgrade(self) -> Capacities {
                Capacities::minimum()$(.$field(self.$field))*
            }
        }
    };
}
limits! {
    links, contacts, sessions, pending, outbox, proofs, inbox, opened, delivered, forwards, returns,
    routes, asks, jobs, blocks, scratch;
    desktop, server, phone, sim_full, sim_light, minimum
}

impl Limits {
    /// See [`Capacities::max_output`].
    #[must_use]
    pub const fn max_output(&self) -> usize {
        self.upgrade().max_output()
    }

    /// See [`Capacities::broken`].
    #[must_use]
    pub const fn broken(&self) -> Option<TableName> {
        self.upgrade().broken()
    }
}

impl From<Limits> for Capacities {
    fn from(old: Limits) -> Self {
        old.upgrade()
    }
}

impl From<Capacities> for Limits {
    fn from(new: Capacities) -> Self {
        Self::of(new)
    }
}

#[cfg(feature = "heap")]
impl crate::storage::Heap {
    /// See [`Self::with_capacities`].
    #[deprecated = "use `with_capacities`"]
    #[must_use]
    pub fn new(limits: Limits) -> Self {
        Self::with_capacities(limits.into())
    }

    /// See [`Self::on_demand`].
    #[deprecated = "use `on_demand`"]
    #[must_use]
    pub fn lazy(limits: Limits) -> Self {
        Self::on_demand(limits.into())
    }
}
