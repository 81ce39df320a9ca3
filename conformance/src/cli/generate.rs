//! `tom-conformance generate`: checks or rewrites the vectors, and checks the frozen transcripts.

use crate::cases;
use crate::generate::{census, generate};
use crate::output::{remark, say, to_stdout};
use crate::record::record;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    #[command(flatten)]
    sources: super::Sources,
    /// Write what differs
    #[arg(long)]
    bless: bool,
}

pub(super) fn run(args: &Args) -> anyhow::Result<u8> {
    let (directory, transcripts) = args.sources.directories();
    let different = generate(&directory, args.bless)? + record(&transcripts, args.bless)?;
    let mut files = Vec::new();
    for path in cases::files(&directory)? {
        files.push((path.display().to_string(), cases::read(&path)?));
    }
    to_stdout(census(&files)?);
    say!("{} transcripts", cases::files(&transcripts)?.len());
    if different > 0 && !args.bless {
        remark!("tom-conformance: {different} files differ; --bless writes them");
        return Ok(1);
    }
    Ok(0)
}
