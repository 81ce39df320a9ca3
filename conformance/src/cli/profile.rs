//! The option `--profile` of `run` and `watch`.

use crate::output::remark;
use crate::profile::{Asked, Profile, Selection};

#[derive(Debug, clap::Args)]
pub(super) struct ProfileOption {
    /// The profile to ask for: `sensor`, `client` or `member`, in the version that the port claims, or as in
    /// `client@0.2`. For older ports, one of version 0.1, as in `relay+stream`; without this option, its `codec`
    #[arg(long)]
    profile: Option<Asked>,
}

impl ProfileOption {
    /// Command lines of earlier releases rely on this default.
    pub(super) fn asked(&self) -> Asked {
        self.profile.clone().unwrap_or_else(|| {
            Asked::V1(Selection {
                wanted: Profile::Codec.into(),
                extensions: [].into(),
            })
        })
    }

    pub(super) fn advise_if_absent(&self) {
        if self.profile.is_none() {
            remark!(
                "Without --profile, the suite tests only `codec` of the frozen version 0.1. \
                 For a new port, add `--profile client`, or `sensor` or `member`."
            );
        }
    }
}
