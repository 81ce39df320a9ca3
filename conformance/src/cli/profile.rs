//! The option `--profile` of `run` and `watch`.

use std::time::Duration;

use anyhow::{Result, anyhow};

use crate::process::{Fault, Process};
use crate::profile::Profile;
use crate::run::Hello;

const REMEDY: &str = "put only what it does, such as \"client\", into `profiles` of its reply to `hello`, \
    or choose with --profile";

#[derive(Debug, clap::Args)]
pub(super) struct ProfileOption {
    /// Run only these profiles and add-ons, instead of all that the port claims: `client`, `sensor+stream`
    // It is parsed late, so that a wrong name leaves no earlier verdict in `--out`.
    #[arg(long)]
    profile: Option<String>,
}

impl ProfileOption {
    /// The profiles to run. There is at least one.
    pub(super) fn asked_of(&self, port: &str, patience: Duration) -> Result<Vec<Profile>> {
        if let Some(names) = &self.profile {
            return Profile::list(names)
                .map_err(|why| anyhow!("--profile: {why}; join several with `+`"));
        }
        let hello = Hello::of(&mut Process::start(port, patience)?)?;
        let refusal = |claim: &str| Fault::Claim(format!("{claim}: {REMEDY}"));
        if hello.profiles.is_empty() {
            return Err(refusal("no profile").into());
        }
        Profile::named(hello.profiles.iter().map(String::as_str)).map_err(|it| refusal(&it).into())
    }
}
