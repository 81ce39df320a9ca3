//! Stands in for `generate` in a build without it, and says how to get it.

use std::ffi::OsString;

const ADVICE: &str = "this command needs the feature `generators`, which this build leaves out; \
    write `cargo run -p tom-conformance --` in place of `cargo suite`";

#[derive(Debug, clap::Args)]
#[command(after_help = ADVICE)]
pub(super) struct Args {
    // Any option is accepted, so that no error about it hides the advice.
    #[arg(hide = true, trailing_var_arg = true, allow_hyphen_values = true)]
    ignored: Vec<OsString>,
}

pub(super) fn run(_args: &Args) -> anyhow::Result<u8> {
    anyhow::bail!(ADVICE)
}
