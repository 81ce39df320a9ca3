//! `tom-conformance new-port`: writes a skeleton that answers `unsupported`.

use std::path::PathBuf;

use anyhow::{Result, ensure};

use crate::files;
use crate::output::{remark, say};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The language
    language: Language,
    /// The file to create; an existing one is never overwritten
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum Language {
    Python,
    Javascript,
    /// Needs Node 22.18 or later
    Typescript,
    C,
    Go,
}

pub(super) fn run(args: &Args) -> Result<u8> {
    let (name, text) = match args.language {
        Language::Python => ("port.py", include_str!("../../skeletons/port.py")),
        Language::Javascript => ("port.js", include_str!("../../skeletons/port.js")),
        Language::Typescript => ("port.ts", include_str!("../../skeletons/port.ts")),
        Language::C => ("port.c", include_str!("../../skeletons/port.c")),
        Language::Go => ("port.go", include_str!("../../skeletons/port.go")),
    };
    let path = args.out.clone().unwrap_or_else(|| PathBuf::from(name));
    ensure!(!path.exists(), "{}: is there already", path.display());
    files::write(&path, text)?;
    say!("{}", path.display());
    remark!("Its first lines say how to run it with `--profile client`.");
    Ok(0)
}
