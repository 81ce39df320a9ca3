//! The option `--profile` of `run` and `watch`.

use std::time::Duration;

use crate::process::{Fault, Process};
use crate::profile::Profile;
use crate::run::Hello;

const REMEDY: &str = "put what it does, such as \"client\", into `profiles` of its reply to `hello`, \
    or choose with --profile";

/// With the alias, clap reads one value and not one for each profile.
type Profiles = Vec<Profile>;

#[derive(Debug, clap::Args)]
pub(super) struct ProfileOption {
    /// Run only these profiles and add-ons, instead of all that the port claims: `client`, `sensor+stream`
    #[arg(long, value_parser = Profile::list)]
    profile: Option<Profiles>,
}

impl ProfileOption {
    /// The profiles to run. There is at least one.
    pub(super) fn asked_of(&self, port: &str, patience: Duration) -> Result<Profiles, Fault> {
        if let Some(profiles) = &self.profile {
            return Ok(profiles.clone());
        }
        let hello = Hello::of(&mut Process::start(port, patience)?)?;
        let refusal = |claim: &str| Fault::Claim(format!("{claim}: {REMEDY}"));
        if hello.profiles.is_empty() {
            return Err(refusal("no profile"));
        }
        Profile::named(hello.profiles.iter().map(String::as_str)).map_err(|it| refusal(&it))
    }
}
