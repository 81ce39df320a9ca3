//! One suite that stands for all three, so that the world and the core are compiled once.
//!
//! A suite's functions take no `self`, so the choice belongs to the thread.

use std::cell::Cell;

use tom_core::crypto::{BadTag, Sealed, Suite, TAG_LEN};
use tom_core::identity::{PublicKey, SharedSecret, Signature, SoftKeys, WeakKey, XPublic};

use super::{Fast, Memo, Real, SimKeys, SimSuite, SuiteKind};

/// The suite of the enclosing [`SuiteKind::choose`]. Outside one it is [`Fast`], as in a scenario that names none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Chosen;

thread_local! {
    static CHOICE: Cell<SuiteKind> = const { Cell::new(Chosen::KIND) };
}

/// Puts the earlier choice back, also after a panic: a crashed run is followed by others on its thread.
struct Earlier(SuiteKind);

impl Drop for Earlier {
    fn drop(&mut self) {
        CHOICE.set(self.0);
    }
}

impl SuiteKind {
    /// Does `work` with [`Chosen`] standing for this suite. A thread that it starts must choose again.
    pub(crate) fn choose<T>(self, work: impl FnOnce() -> T) -> T {
        let _earlier = Earlier(CHOICE.replace(self));
        work()
    }
}

/// Calls a function of the chosen suite.
macro_rules! chosen {
    ($function:ident($($argument:expr),*)) => {
        match CHOICE.get() {
            SuiteKind::Real => Real::$function($($argument),*),
            SuiteKind::RealMemo => Memo::$function($($argument),*),
            SuiteKind::SimFast => Fast::$function($($argument),*),
        }
    };
}

impl Sealed for Chosen {}

impl Suite for Chosen {
    fn x25519(secret: &[u8; 32], public: &[u8; 32]) -> [u8; 32] {
        chosen!(x25519(secret, public))
    }

    fn x25519_base(secret: &[u8; 32]) -> [u8; 32] {
        chosen!(x25519_base(secret))
    }

    fn aead_seal(key: &[u8; 32], n: u64, ad: &[u8], buf: &mut [u8]) -> [u8; TAG_LEN] {
        chosen!(aead_seal(key, n, ad, buf))
    }

    fn aead_open(
        key: &[u8; 32],
        n: u64,
        ad: &[u8],
        buf: &mut [u8],
        tag: &[u8; TAG_LEN],
    ) -> Result<(), BadTag> {
        chosen!(aead_open(key, n, ad, buf, tag))
    }

    fn sha256(parts: &[&[u8]]) -> [u8; 32] {
        chosen!(sha256(parts))
    }

    fn hmac(key: &[u8; 32], parts: &[&[u8]]) -> [u8; 32] {
        chosen!(hmac(key, parts))
    }

    fn is_signed(key: &PublicKey, message: &[u8], signature: &Signature) -> bool {
        chosen!(is_signed(key, message, signature))
    }
}

impl SimSuite for Chosen {
    type Keys = SimKeys<Self>;

    const KIND: SuiteKind = SuiteKind::SimFast;

    fn kind() -> SuiteKind {
        CHOICE.get()
    }

    fn keys(seed: [u8; 32]) -> Self::Keys {
        SimKeys::from_seed(seed)
    }

    fn agree(keys: &SoftKeys, own: &XPublic, their: &XPublic) -> Result<SharedSecret, WeakKey> {
        chosen!(agree(keys, own, their))
    }

    fn sign(keys: &SoftKeys, message: &[u8]) -> Signature {
        chosen!(sign(keys, message))
    }

    fn begin() {
        chosen!(begin());
    }
}
