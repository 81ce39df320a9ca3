//! Declares and allocates the tables of concerns that exist only on the heap.

use crate::bounded::{HeapPool, HeapTable, HeapTimers, Seed2};
use crate::entropy::{Drbg, Seed};
use crate::error::TableName;
use crate::report::TableUsage;

impl<T> HeapTable<T> {
    pub(crate) fn usage(&self, name: TableName) -> TableUsage {
        TableUsage::of(name, self.meta(), self.capacity())
    }
}

/// Makes the tables of one concern.
pub(crate) struct Maker {
    /// The concern's random stream, which its state takes over.
    pub(crate) rng: Drbg,
    /// Whether to allocate on first use.
    lazy: bool,
    compact: bool,
}

impl Maker {
    pub(crate) fn new(seed: &Seed, label: &str, lazy: bool) -> Self {
        let rng = Drbg::new(seed, label);
        Self {
            rng,
            lazy,
            compact: false,
        }
    }

    pub(crate) fn sized_for(self, settings: &crate::config::Settings) -> Self {
        let compact = settings.open.is_some_and(|open| open.compact);
        Self { compact, ..self }
    }

    /// A table whose capacity follows from no setting of its own.
    pub(crate) fn scaled_table<T>(&mut self, capacity: u32) -> HeapTable<T> {
        self.table(if self.compact { capacity / 8 } else { capacity })
    }

    /// The tables that it makes from now on are large and mostly empty.
    pub(crate) const fn lazily(&mut self) -> &mut Self {
        self.lazy = true;
        self
    }

    /// The same, except on a microcontroller, whose arena has to suffice from the start.
    pub(crate) const fn seldom_used(&mut self) -> &mut Self {
        self.lazy |= !self.compact;
        self
    }

    pub(crate) const fn is_compact(&self) -> bool {
        self.compact
    }

    /// An empty table with a hash seed of its own.
    pub(crate) fn table<T>(&mut self, capacity: u32) -> HeapTable<T> {
        let mut table = if self.lazy {
            HeapTable::lazy(capacity)
        } else {
            HeapTable::new(capacity)
        };
        table.set_seed(Seed2([self.rng.next_u64(), self.rng.next_u64()]));
        table
    }

    pub(crate) fn timers(&self, capacity: u32) -> HeapTimers {
        if self.lazy {
            HeapTimers::lazy(capacity)
        } else {
            HeapTimers::new(capacity)
        }
    }

    pub(crate) fn pool(&self, blocks: u32) -> HeapPool {
        if self.lazy {
            HeapPool::lazy(blocks)
        } else {
            HeapPool::new(blocks)
        }
    }
}

/// Declares a concern's `Store`, which owns its tables and its `State`, and the named type that borrows them for
/// one input. What it `borrows` belongs to lower concerns, and is passed to `Store::view`.
macro_rules! store {
    (@heap Table<$entry:ty>) => { $crate::bounded::HeapTable<$entry> };
    (@heap Timers) => { $crate::bounded::HeapTimers };
    (@heap Pool) => { $crate::bounded::HeapPool };
    (
        struct $view:ident { $($(#[$doc:meta])* $vis:vis $table:ident: $kind:ident $(<$entry:ty>)?),* $(,)? }
        $state_vis:vis state: $state:ty;
        $(borrows { $($lent:ident: $lent_type:ty),* $(,)? })?
    ) => {
        /// The memory of this concern.
        #[derive(Debug)]
        #[cfg_attr(feature = "sim-suites", derive(Clone))]
        pub(crate) struct Store {
            $($table: store!(@heap $kind $(<$entry>)?),)*
            state: $state,
        }

        /// The concern's tables, lent for one input.
        pub(crate) struct $view<'a> {
            $($(#[$doc])* $vis $table: $crate::bounded::$kind<'a $(, $entry)?>,)*
            $state_vis state: &'a mut $state,
            $($(pub(crate) $lent: $lent_type,)*)?
        }

        impl Store {
            #[inline]
            pub(crate) fn view<'a>(&'a mut self $($(, $lent: $lent_type)*)?) -> $view<'a> {
                $view { $($table: self.$table.view(),)* state: &mut self.state, $($($lent,)*)? }
            }

            pub(crate) fn give_back(&mut self) {
                $(self.$table.give_back();)*
            }
        }
    };
}
