//! One queue that stands for both, so that what runs on it is compiled once.

use super::{Heap, Key, Queue, Wheel};
use crate::time::Time;

/// Which queue orders the events. Both give the same run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum QueueKind {
    /// The timing wheel.
    #[default]
    Wheel,
    /// The binary heap, which is the reference.
    Heap,
}

/// The wheel or the heap, chosen at run time.
#[derive(Clone)]
#[expect(
    clippy::large_enum_variant,
    reason = "a run has one queue, and it is almost always the large one"
)]
pub(crate) enum EitherQueue<T> {
    Wheel(Wheel<T>),
    Heap(Heap<T>),
}

impl<T> EitherQueue<T> {
    pub(crate) fn new(kind: QueueKind) -> Self {
        match kind {
            QueueKind::Wheel => Self::Wheel(Wheel::default()),
            QueueKind::Heap => Self::Heap(Heap::default()),
        }
    }
}

impl<T> Default for EitherQueue<T> {
    fn default() -> Self {
        Self::new(QueueKind::default())
    }
}

impl<T: Copy> Queue<T> for EitherQueue<T> {
    fn push(&mut self, key: Key, item: T) {
        match self {
            Self::Wheel(wheel) => wheel.push(key, item),
            Self::Heap(heap) => heap.push(key, item),
        }
    }

    fn pop_before(&mut self, until: Time) -> Option<(Key, T)> {
        match self {
            Self::Wheel(wheel) => wheel.pop_before(until),
            Self::Heap(heap) => heap.pop_before(until),
        }
    }

    fn next_time(&self) -> Option<Time> {
        match self {
            Self::Wheel(wheel) => wheel.next_time(),
            Self::Heap(heap) => heap.next_time(),
        }
    }

    fn len(&self) -> usize {
        match self {
            Self::Wheel(wheel) => wheel.len(),
            Self::Heap(heap) => heap.len(),
        }
    }

    fn memory(&self) -> usize {
        match self {
            Self::Wheel(wheel) => wheel.memory(),
            Self::Heap(heap) => heap.memory(),
        }
    }

    fn glance(&self, ahead: usize) -> Option<&T> {
        match self {
            Self::Wheel(wheel) => wheel.glance(ahead),
            Self::Heap(heap) => heap.glance(ahead),
        }
    }
}
