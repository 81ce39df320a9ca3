//! `tom-conformance generate`: checks or rewrites the vectors.

use crate::generate::{census, generate};
use crate::output::{remark, to_stdout};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    #[command(flatten)]
    sources: super::Sources,
    /// Write what differs
    #[arg(long)]
    bless: bool,
}

pub(super) fn run(args: &Args) -> anyhow::Result<u8> {
    let different = generate(&args.sources.directory(), args.bless)?;
    to_stdout(census(&args.sources.files()?)?);
    if different > 0 && !args.bless {
        remark!("tom-conformance: {different} files differ; --bless writes them");
        return Ok(1);
    }
    Ok(0)
}
