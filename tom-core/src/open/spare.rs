//! Spare links: those over a carrier, which are used only where nothing better leads. Spec: carriers, "Spare links".

use crate::policy::FixedBucket;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Standing {
    #[default]
    Ordinary,
    Spare,
    Metered,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct LinkState {
    pub(crate) standing: Standing,
    /// The budget of the SLOW frames that come over this link, and are passed on.
    pub(crate) reports: FixedBucket<64>,
}
