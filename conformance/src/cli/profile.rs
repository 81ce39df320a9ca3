//! The option `--profile` of `run` and `watch`.

use std::time::Duration;

use crate::process::{Fault, Process};
use crate::profile::Asked;
use crate::run::Hello;

#[derive(Debug, clap::Args)]
pub(super) struct ProfileOption {
    /// Run only this profile, instead of each that the port claims: `sensor`, `client` or `member`, in the version
    /// that the port claims or as in `client@0.2`, or one of version 0.1, as in `relay+stream`
    #[arg(long)]
    profile: Option<Asked>,
}

impl ProfileOption {
    /// The profiles to run. There is at least one.
    pub(super) fn asked_of(&self, port: &str, patience: Duration) -> Result<Vec<Asked>, Fault> {
        if let Some(profile) = &self.profile {
            return Ok(vec![profile.clone()]);
        }
        let hello = Hello::of(&mut Process::start(port, patience)?)?;
        Asked::claimed(&hello.profiles).map_err(Fault::Claim)
    }
}
