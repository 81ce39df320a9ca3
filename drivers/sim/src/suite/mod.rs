//! Three cryptographic suites. [`Real`] is the production suite. [`Memo`] gives the same bytes but
//! shares work between both ends. [`Fast`] keeps lengths and identities but has no secrecy.
//!
//! A run takes the same course under all three, as `tests/suites_agree.rs` checks. The one exception is
//! a corrupted length that makes the core parse sealed bytes.

#[cfg(unix)]
mod bench;
mod chosen;
mod fast;
mod keys;
mod memo;

use tom_core::crypto::{Suite, Tom1};
use tom_core::identity::{Keys, SharedSecret, Signature, SoftKeys, WeakKey, XPublic};

#[cfg(unix)]
pub use bench::{Row, bench, cpu_ns};
pub(crate) use chosen::Chosen;
pub use fast::Fast;
pub use keys::SimKeys;
pub use memo::{Memo, MemoUse};

pub use crate::scenario::model::SuiteKind;

/// The production suite.
pub type Real = Tom1;

/// A suite that simulated nodes can run.
pub trait SimSuite: Suite + Send + Sync {
    /// The type that holds a node's identity. A clone is the same identity, and only increments a reference count.
    type Keys: Keys + Clone + std::fmt::Debug + Send + Sync + 'static;

    /// The suite's name in scenarios.
    const KIND: SuiteKind;

    /// [`Self::KIND`], unless the suite is chosen at run time.
    #[doc(hidden)]
    fn kind() -> SuiteKind {
        Self::KIND
    }

    /// The identity of a seed. All suites give one seed the same public key.
    fn keys(seed: [u8; 32]) -> Self::Keys;

    /// The key agreement between an identity and `their` key; `own` is the identity's own X25519 form.
    ///
    /// # Errors
    /// [`WeakKey`] when `their` key is of small order.
    fn agree(keys: &SoftKeys, own: &XPublic, their: &XPublic) -> Result<SharedSecret, WeakKey>;

    /// Signs a message, in the form that [`Suite::is_signed`] accepts.
    fn sign(keys: &SoftKeys, message: &[u8]) -> Signature {
        keys.sign(message)
    }

    /// Forgets what earlier runs of this thread left behind. Changes no result, only speed.
    fn begin() {}
}

impl SimSuite for Real {
    type Keys = SimKeys<Self>;

    const KIND: SuiteKind = SuiteKind::Real;

    fn keys(seed: [u8; 32]) -> Self::Keys {
        SimKeys::from_seed(seed)
    }

    fn agree(keys: &SoftKeys, _own: &XPublic, their: &XPublic) -> Result<SharedSecret, WeakKey> {
        keys.agree(their)
    }
}

/// Something to be done under a suite that is known only at run time.
pub trait UnderSuite {
    /// The result of the work.
    type Out;

    /// Does the work under the suite `C`.
    fn run<C: SimSuite>(self) -> Self::Out;
}

impl SuiteKind {
    /// Does `work` under this suite.
    pub fn run<W: UnderSuite>(self, work: W) -> W::Out {
        match self {
            Self::Real => work.run::<Real>(),
            Self::RealMemo => work.run::<Memo>(),
            Self::SimFast => work.run::<Fast>(),
        }
    }
}

#[cfg(test)]
mod tests;
